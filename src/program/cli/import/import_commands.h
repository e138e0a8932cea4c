#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

struct ImportArguments;

// URL, BUCKET and the options that load_import_source() reads.
void add_source_options(CLI::App& app, ImportArguments& arguments, const char* bucket_help);

// `import` and its subcommands. The chosen one is stored in `command`.
void add_import_commands(CLI::App& root, std::function<int()>* command);

}  // namespace predastore::cli
