#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

// `import iam`. If it is chosen, it is stored in `command`.
void add_import_iam_command(CLI::App& group, std::function<int()>* command);

}  // namespace predastore::cli
