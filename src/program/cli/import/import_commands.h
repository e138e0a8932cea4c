#pragma once

#include <string>
#include <vector>

#include "cli/cluster/cluster_command.h"
#include "cli/import/import_client.h"

namespace predastore::cli {

// A subcommand of `import` or `standby`.
class ImportCommand : public ClusterCommand {
 public:
  using ClusterCommand::ClusterCommand;

  // As Command::runs(), but `run` takes an ImportClient first, and returns a CommandResult.
  void runs(auto run, auto&... fields) {
    ClusterCommand::runs([run, &fields...](const ClusterChoice& cluster) {
      ImportClient client{cluster};
      return exit_code_for(run(client, fields...));
    });
  }

  const std::vector<std::string>& buckets(Text help) {
    auto& names = state<std::vector<std::string>>();
    option("BUCKET", names, help);
    return names;
  }
};

void add_import_plan(Command& group);
void add_import_start(Command& group);
void add_import_finish(Command& group);
void add_import_deletes(Command& group);
void add_import_iam(Command& group);

void add_import_limits(Command& command, api::ImportLimits& limits);
void add_import_wait(Command& command, bool& waits);
// Prints the imports of `buckets` when each has completed a pass that started after `before`.
CommandResult<void> wait_for_import_pass(ImportClient& client, const api::ImportList& before,
                                         const std::vector<std::string>& buckets);

}  // namespace predastore::cli
