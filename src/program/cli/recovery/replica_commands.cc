#include "cli/recovery/replica_commands.h"

#include <fmt/format.h>

#include <utility>

#include "backup/notes.h"
#include "cli/exit_codes.h"
#include "cli/recovery/offline_node.h"
#include "cli/recovery/server_user.h"
#include "cli/recovery/source_output.h"
#include "env/run_task.h"
#include "kv/kv.h"
#include "procedures/recovery/replica_steps.h"

namespace predastore::cli {

// The other nodes may be stopped. The leader then makes the comparison when they return.
int recover_replica(const node::Config& config, RecoveryOptions options) {
  options.waits_for_nodes = false;
  ProductionHost host{2};
  PREDA_TRY_EXIT(kExitFailed, const auto sources, inspect_sources(host, config, options));
  if (!options.are_sources_shown) print_sources(sources);
  if ((!sources.local.replica || sources.local.replica->state_damage) && !options.accepts_loss)
    return fail(kExitFailed,
                "this node has no intact metadata replica. `predastore recover` finds the newest "
                "source, which may be the journal (`meta restore --from-drives`)");
  const std::string newer =
      options.accepts_loss ? "" : journal::find_newer(sources, *sources.local.replica);
  if (!newer.empty())
    return fail(kExitFailed,
                fmt::format("nothing was changed, because this replica is older than {}. "
                            "`predastore recover` uses the newest source, and `meta restore "
                            "--from-drives` the journal. To lose the newer changes instead, add "
                            "--accept-loss",
                            newer));
  print_voter_change(config);
  if (!options.is_confirmed)
    return fail(kExitUsage,
                "recovery creates a new Raft group from this node's replica. Changes that this "
                "replica lacks are lost, and the other replicas become permanently unusable. To "
                "proceed, repeat the command with --yes");
  PREDA_CHECK_EXIT(kExitFailed, become_server_user(config));
  const Environment env = host.environment();
  const meta::JournalCutoff cutoff =
      journal::cutoff_for_recovery(sources, env.clock.wall_now(), options.accepts_loss);
  PREDA_TRY_EXIT(
      kExitFailed, const auto recovered,
      run_until_done(host.loop, procedures::create_group(env, config, kv::open_rocks, cutoff,
                                                         journal::groups_of(sources))));
  fmt::print(
      "replica {:016x} is the only voter of the new group {:016x}; its log ends at {}\n{}"
      "All temporary credentials are invalid.\n{}{}",
      recovered.identity.id.value(), recovered.identity.group, recovered.last_index, kAfterRecovery,
      backup::kPausedWork, backup::kRevertedProtections);
  return kExitOk;
}

int discard_replica(const node::Config& config) {
  PREDA_CHECK_EXIT(kExitFailed, become_server_user(config));
  ProductionHost host{2};
  PREDA_CHECK_EXIT(kExitFailed,
                   run_until_done(host.loop, procedures::replace_by_empty(
                                                 host.environment(), config, print_set_aside)));
  fmt::print("next: start this node. It fetches the metadata, and keeps its shards.\n");
  return kExitOk;
}

}  // namespace predastore::cli
