#pragma once

namespace CLI {
class App;
}

// Rules that hold for all commands. They are applied to the complete tree of commands.
namespace predastore::cli {

// For a local command. `is_json` outlives it.
void add_json_flag(CLI::App& command, bool& is_json);
// Adds --json to every command that has --output, and the alias `list` to every `ls`.
void add_common_spellings(CLI::App& parent);
// Divides the commands in the program's help by task.
void group_by_task(CLI::App& root);

}  // namespace predastore::cli
