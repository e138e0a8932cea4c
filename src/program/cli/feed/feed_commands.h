#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace predastore::cli {

struct OptionsCommand;

void add_watch_command(CLI::App& root, std::function<int()>* command);
// The options of `bucket set` for the change feed.
void add_feed_options(CLI::App& set, OptionsCommand& options);

}  // namespace predastore::cli
