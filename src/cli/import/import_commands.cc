#include "cli/import/import_commands.h"

#include <CLI/CLI.hpp>

#include "cli/cluster/cluster_options.h"

namespace predastore::cli {

void add_json_flag(CLI::App& app, ClusterChoice& cluster) {
  app.add_flag_callback(
      "--json", [&cluster] { cluster.output = "json"; }, "Print JSON, as --output json");
}

void add_import_commands(CLI::App& root, [[maybe_unused]] std::function<int()>* command) {
  CLI::App* group =
      root.add_subcommand("import", "Import buckets and identities from MinIO or another S3 store");
  group->require_subcommand(1);
}

}  // namespace predastore::cli
