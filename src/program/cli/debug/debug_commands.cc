#include "cli/debug/debug_commands.h"

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <memory>

#include "cli/cluster/cluster_options.h"
#include "cli/debug/bundle.h"
#include "cli/examples.h"
#include "cli/exit_codes.h"
#include "cli/json_output.h"
#include "config/config_schema.h"

namespace predastore::cli {
namespace {

// CLI11 hides the options and commands whose group is empty.
boost::json::object describe_command(const CLI::App& command) {
  boost::json::array options;
  for (const CLI::Option* const option : command.get_options()) {
    if (option->get_group().empty() || option == command.get_help_ptr()) continue;
    const bool is_flag = option->get_items_expected_max() == 0;
    options.push_back(boost::json::object{{"name", option->get_name()},
                                          {"description", option->get_description()},
                                          {"type", is_flag ? "" : option->get_type_name()},
                                          {"default", is_flag ? "" : option->get_default_str()},
                                          {"variable", option->get_envname()},
                                          {"required", option->get_required()},
                                          {"repeatable", option->get_expected_max() > 1}});
  }
  boost::json::array commands;
  for (const CLI::App* const child : command.get_subcommands(nullptr)) {
    if (!child->get_group().empty()) commands.push_back(describe_command(*child));
  }
  return {{"name", command_path(command)},
          {"description", command.get_description()},
          {"footer", command.get_footer()},
          {"options", options},
          {"commands", commands}};
}

int print_schema(const CLI::App& root) {
  boost::json::object keys;
  for (const auto& [name, key] : node::config_schema()) {
    boost::json::object& entry = keys[name].emplace_object();
    entry["required"] = key.is_required;
    entry["choices"] = boost::json::array(key.choices.begin(), key.choices.end());
    if (key.number) entry["number"] = {key.number->fallback, key.number->min, key.number->max};
  }
  print_json_result({{"program", describe_command(root)}, {"configuration", keys}});
  return kExitOk;
}

}  // namespace

void add_debug_commands(CLI::App& root, std::function<int()>* command) {
  CLI::App* debug = add_family(root, "debug", "Collect diagnostic information");
  const auto options = std::make_shared<BundleOptions>();
  CLI::App* bundle = debug->add_subcommand(
      "bundle", "Write status, metrics, configuration and logs to a tar file, without secrets");
  add_lookup_options(*bundle, options->config_file, options->directory);
  bundle->add_option("--out", options->out,
                     "Create this file (default: predastore-debug-TIME.tar)");
  bundle->add_option("--log-file", options->log_files, "Also include this log; can be repeated");
  bundle->footer(
      "Collects status and metrics from all reachable nodes, and configuration and logs from\n"
      "this machine. Also works while the cluster is down.");
  bundle->callback(
      [options, command] { *command = [options] { return write_debug_bundle(*options); }; });
  // The input of tools/generate_reference.py. It is hidden because its format is not stable.
  debug->add_subcommand("schema", "Print all commands and configuration keys as JSON")
      ->group("")
      ->footer("EXAMPLES\n    predastore debug schema")
      ->callback([&root, command] { *command = [&root] { return print_schema(root); }; });
  debug->footer(
      "EXAMPLES\n"
      "    predastore debug bundle\n"
      "    predastore debug bundle --dir ./s3 --log-file server.log --out report.tar");
}

}  // namespace predastore::cli
