#include "cli/cli.h"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "base/build_name.h"
#include "cli/commands.h"
#include "cli/guidance.h"
#include "cli/json_output.h"
#include "cli/server/cluster_secret.h"
#include "cli/terminal.h"

namespace predastore::cli {
namespace {

// The sections of the program's help. packaging/manual.py recognizes a title by its last word.
constexpr std::array kHelpSections = {
    std::pair{"Server commands", "server run demo env config version"},
    std::pair{"Monitoring commands", "health status du trace debug bench"},
    std::pair{"Access commands", "key user group role policy account apply sso"},
    std::pair{"Data commands",
              "bucket trash class lifecycle target watch kms import replication standby"},
    std::pair{"Cluster commands", "cluster secret cert node ring meta drive pool"},
    std::pair{"Maintenance commands", "job rs heal scrub recover fsck inspect"}};

void group_by_task(const Command& root) {
  for (Command command : root.subcommands()) {
    for (const auto& [title, names] : kHelpSections) {
      if (fmt::format(" {} ", names).find(" " + command.name() + " ") != std::string::npos)
        command.list_under(title);
    }
  }
}

constexpr std::array kReleasedNames = {std::pair{"drive rm", "remove"},
                                       std::pair{"group rm-user", "remove-user"},
                                       std::pair{"import rm-minio-files", "remove-minio-files"},
                                       std::pair{"import set", "limit"},
                                       std::pair{"job wait", "watch"},
                                       std::pair{"lifecycle resume", "enable"},
                                       std::pair{"meta rm", "remove"},
                                       std::pair{"node rm", "remove"},
                                       std::pair{"replication set", "limit"},
                                       std::pair{"target create", "add"}};

void add_released_names(const Command& group) {
  for (Command command : group.subcommands()) {
    for (const auto& [words, released] : kReleasedNames) {
      if (group.name() + " " + command.name() == words) command.released_as(released);
    }
    add_released_names(command);
  }
}

std::string version_text() {
  const std::string_view build = build_name();
  const std::size_t plus = build.find('+');
  if (plus == std::string_view::npos) return fmt::format("predastore {}", build);
  return fmt::format("predastore {}\ncommit {}", build.substr(0, plus), build.substr(plus + 1));
}

int print_version(bool is_json) {
  const std::string_view build = build_name();
  const std::size_t plus = build.find('+');
  const std::string_view commit = plus == std::string_view::npos ? "" : build.substr(plus + 1);
  if (is_json)
    print_json_result({{"version", build.substr(0, plus)}, {"commit", commit}});
  else
    fmt::print("{}\n", version_text());
  return kExitOk;
}

}  // namespace

CommandLine program_commands() {
  CommandLine root{"predastore", "Predastore: an S3-compatible, erasure-coded object store.",
                   version_text()};
  add_server_commands(root);
  add_run_command(root);
  add_demo_commands(root);
  add_env_command(root);
  add_status_command(root);
  add_du_command(root);
  add_trace_command(root);
  add_watch_command(root);
  add_access_commands(root);
  add_sso_commands(root);
  add_bucket_commands(root);
  add_trash_commands(root);
  add_class_commands(root);
  add_pool_commands(root);
  add_cluster_commands(root);
  add_config_commands(root);
  add_cert_commands(root);
  add_drive_tools(root);
  add_debug_commands(root);
  add_bench_command(root);
  add_growth_commands(root);
  add_heal_commands(root);
  add_scrub_commands(root);
  add_lifecycle_commands(root);
  add_target_commands(root);
  add_replication_commands(root);
  add_kms_commands(root);
  add_import_commands(root);
  add_standby_commands(root);
  add_topology_commands(root);
  add_meta_commands(root);
  add_recover_command(root);
  add_drive_commands(root);
  Command version = root.command("version", "Print the version");
  version.runs(print_version, version.flag("--json", "Print JSON"));
  root.footer(
      "EXAMPLES\n"
      "    predastore server ./s3    # run a single node\n"
      "    predastore demo           # run a local cluster of three nodes\n"
      "    predastore status         # show cluster health\n"
      "    predastore version\n\n"
      "Commands select their cluster by --config, --dir, PREDASTORE_DEMO_DIR, PREDASTORE_CONFIG,\n"
      "PREDASTORE_DIR, ./predastore-demo, the installed node, or your only running server.\n"
      "PREDASTORE_OPERATOR names the certificate to use. In sizes, GB is 10^9 bytes, and G and\n"
      "GiB are 2^30, except in `drive add --capacity`. Use --json in scripts, because tables can\n"
      "change.\n\n"
      "Run `predastore help COMMAND` for the options and examples of a command.\n\n"
      "Exit codes: 0 ok, 1 failed, 2 usage, 3 configuration, 4 not found, 6 unreachable,\n"
      "  10 degraded, 11 unavailable, 130 interrupted.");
  group_by_task(root);
  add_released_names(root);
  add_guidance(root);
  root.finish();
  return root;
}

int run(std::vector<std::string> words) {
  try {
    // The server reads the variables itself, and a _FILE variable may name a pipe.
    if (std::ranges::count(words, "server") == 0) add_bundle_keys_of_environment();
    return program_commands().run(std::move(words));
  } catch (const std::system_error& error) {
    // EPIPE is of fmt::print: nobody reads the output any more.
    if (error.code().value() == EPIPE) return kExitFailed;
    return fail(kExitFailed, fmt::format("a system call failed: {}", error.what()));
  }
}

int fail(int code, const std::string& message) {
  std::string text = message;
  while (!text.empty() && text.back() == '\n') text.pop_back();
  fmt::print(stderr, "predastore: {}\n", printable_lines(text));
  return code;
}

}  // namespace predastore::cli
