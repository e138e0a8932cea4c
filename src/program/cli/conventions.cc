#include "cli/conventions.h"

#include <CLI/CLI.hpp>
#include <array>
#include <sstream>
#include <string>
#include <utility>

namespace predastore::cli {

void add_json_flag(CLI::App& command, bool& is_json) {
  command.add_flag("--json", is_json, "Print JSON");
}

void add_common_spellings(CLI::App& parent) {
  for (CLI::App* const command : parent.get_subcommands(nullptr)) {
    if (command->get_name() == "ls") command->alias("list");
    CLI::Option* const output = command->get_option_no_throw("--output");
    if (output != nullptr && command->get_option_no_throw("--json") == nullptr) {
      const auto select_json = [output] {
        output->clear();
        output->add_result(std::string{"json"})->run_callback();
      };
      command->add_flag_callback("--json", select_json, "Print JSON, as --output json");
    }
    add_common_spellings(*command);
  }
}

void group_by_task(CLI::App& root) {
  // packaging/manual.py recognizes a title by its last word.
  constexpr std::array kGroups = {
      std::pair{"Server commands", "server demo config version"},
      std::pair{"Monitoring commands", "health status trace debug bench"},
      std::pair{"Access commands", "key user group role policy account apply"},
      std::pair{"Data commands",
                "bucket class lifecycle target watch kms import replication standby"},
      std::pair{"Cluster commands", "cluster cert node ring meta drive"},
      std::pair{"Maintenance commands", "job rs heal fsck inspect"}};
  for (const auto& [title, names] : kGroups) {
    std::istringstream words{names};
    for (std::string name; words >> name;) root.get_subcommand(name)->group(title);
  }
}

}  // namespace predastore::cli
