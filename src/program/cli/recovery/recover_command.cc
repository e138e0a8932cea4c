// `predastore recover` only decides. `node adopt`, `meta recover` and `meta restore` do the work.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/cluster/cluster_lookup.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"
#include "cli/recovery/adopt_command.h"
#include "cli/recovery/key_search.h"
#include "cli/recovery/offline_node.h"
#include "cli/recovery/replica_commands.h"
#include "cli/recovery/source_output.h"

namespace predastore::cli {
namespace {

using journal::RecoveryPlan;
using journal::RecoveryStep;

std::string describe_step(const RecoveryPlan& plan) {
  switch (plan.step) {
    case RecoveryStep::start:
      if (!plan.repair.empty()) return "start this node. " + plan.repair;
      return "start this node; the metadata needs no recovery";
    case RecoveryStep::rejoin:
      return "move the metadata of this node aside, so that it fetches the current one";
    case RecoveryStep::recover: return "create a new Raft group from this replica (`meta recover`)";
    case RecoveryStep::restore: return "restore the journal (`meta restore --from-drives`)";
    case RecoveryStep::elsewhere: break;
  }
  return fmt::format("start this node, stop node {}, and run `predastore recover` there",
                     plan.node);
}

// The keys of the replica with which the cluster continues. Null if they are unknown.
const std::vector<backup::NeededKey>* needed_keys_of(const journal::Sources& sources,
                                                     RecoveryStep step) {
  const std::vector<backup::NeededKey>* keys = nullptr;
  std::pair<bool, std::uint64_t> best;
  const auto consider = [&](const journal::NodeMetadata& node) {
    if (!node.replica || !node.replica->needed_keys) return;
    const std::pair rank{node.is_serving, node.replica->index};
    if (rank < best) return;
    best = rank;
    keys = &*node.replica->needed_keys;
  };
  if (step != RecoveryStep::rejoin) consider(sources.local);
  if (step != RecoveryStep::recover) std::ranges::for_each(sources.scan.peers, consider);
  return keys;
}

// A restore counts the keys later, when it has read the journal.
Result<std::string> count_keys_and_loss(const RecoveryPlan& plan, const journal::Sources& sources,
                                        const node::Config& config,
                                        const RecoveryOptions& options) {
  if (plan.step == RecoveryStep::restore) return plan.loss;
  const auto* const needed = needed_keys_of(sources, plan.step);
  if (needed == nullptr) {
    print_field("keys", "not counted; after the start, `predastore status` names missing ones");
    return "of the metadata, " + plan.loss;
  }
  PREDA_TRY(const bool loses_data, print_key_count(*needed, sources.scan, config, options));
  if (!loses_data) return plan.loss;
  return "the data that the missing keys encrypt; of the metadata, " + plan.loss;
}

Result<RecoveryPlan> inspect_metadata(const node::Config& config, const RecoveryOptions& options) {
  ProductionHost host{2};
  PREDA_TRY(const journal::Sources sources, inspect_sources(host, config, options));
  print_sources(sources);
  Result<RecoveryPlan> plan = journal::plan_recovery(sources, options.accepts_loss);
  // An older release reports neither its replica nor whether it serves requests.
  const auto is_unknown = [](const auto& peer) { return peer.has_metadata && !peer.replica; };
  if (!plan && !options.accepts_loss && std::ranges::any_of(sources.scan.peers, is_unknown))
    return make_error(ErrorCode::Unavailable,
                      "if the other nodes serve requests, just start this node. Otherwise: " +
                          plan.error().detail);
  if (!plan) {
    if (const auto* const needed = needed_keys_of(sources, RecoveryStep::start))
      (void)print_key_count(*needed, sources.scan, config, options);
    return plan;
  }
  print_field("finding", plan->finding);
  print_field("newest source", plan->newest);
  PREDA_TRY(const std::string loss, count_keys_and_loss(*plan, sources, config, options));
  print_field("would be lost", loss);
  print_field("step", describe_step(*plan));
  // The step itself reports this with its result.
  const bool founds_group =
      plan->step == RecoveryStep::recover || plan->step == RecoveryStep::restore;
  if (founds_group && !options.is_confirmed) print_voter_change(config);
  return plan;
}

int take_step(const RecoveryPlan& plan, const node::Config& config,
              const RecoveryOptions& options) {
  switch (plan.step) {
    case RecoveryStep::rejoin: return discard_replica(config);
    case RecoveryStep::recover: return recover_replica(config, options);
    case RecoveryStep::restore: return restore_from_drives(config, options);
    case RecoveryStep::start:
    case RecoveryStep::elsewhere: break;
  }
  fmt::print("next: {}\n", describe_step(plan));
  return kExitOk;
}

Result<node::Config> adopt_and_load(const procedures::Adoption& adoption) {
  if (!adoption.is_needed) return adoption.config;
  PREDA_CHECK(procedures::adopt(adoption));
  print_field("adopted", adoption.config_file);
  for (const std::string& step : adoption.next_steps) print_field("to do", step);
  PREDA_TRY(const std::string text, node::load_text(adoption.config_file));
  const node::ConfigCheck check = node::check_config(text, adoption.config_file);
  if (check.config) return *check.config;
  return make_error(ErrorCode::InvalidArgument, check.report(adoption.config_file));
}

int run_recover(procedures::AdoptionOptions machine, RecoveryOptions options,
                const std::string& directory) {
  if (!directory.empty()) {
    const Result<std::string> file = locate_node(directory);
    if (!file && file.error().code != ErrorCode::NotFound)
      return fail(kExitUsage, file.error().detail);
    if (file) {
      machine.config_file = *file;
    } else {  // the drives have a copy of a lost configuration
      machine.drives.insert(machine.drives.begin(), directory);
    }
  }
  options.keyring_file = machine.keyring_file;
  options.are_sources_shown = true;
  const Result<procedures::Adoption> adoption = plan_adoption_here(machine);
  if (!adoption) return fail(exit_code_for(adoption.error().code), adoption.error().detail);
  for (const std::string& line : adoption->lines) print_field("configuration", line);

  options.waits_for_nodes = adoption->can_reach_peers;
  const Result<RecoveryPlan> plan = inspect_metadata(adoption->config, options);
  // If several machines were reinstalled, each needs its configuration before any can be reached.
  const bool only_adopts =
      !plan && adoption->is_needed && plan.error().code == ErrorCode::Unavailable;
  if (!plan && !only_adopts) return fail(exit_code_for(plan.error().code), plan.error().detail);
  if (only_adopts)
    print_field("step", "adopt the drives; the metadata of the other nodes cannot be compared yet");

  const RecoveryStep step = plan ? plan->step : RecoveryStep::start;
  if (step == RecoveryStep::restore && (!options.is_confirmed || adoption->is_needed)) {
    RecoveryOptions verification = options;
    verification.is_dry_run = true;
    const int exit_code = restore_from_drives(adoption->config, verification);
    if (exit_code != kExitOk) return exit_code;
  }
  if (const auto& obstacle = adoption->obstacle) return fail(kExitFailed, obstacle->detail);
  const bool has_work =
      adoption->is_needed || (step != RecoveryStep::start && step != RecoveryStep::elsewhere);
  if (!options.is_confirmed || !has_work) {
    fmt::print("nothing was changed{}\n", has_work ? ". To proceed, add --yes" : "");
    return kExitOk;
  }
  PREDA_TRY_EXIT(kExitFailed, const node::Config config, adopt_and_load(*adoption));
  if (plan) return take_step(*plan, config, options);
  fmt::print(
      "next: start all nodes. If `predastore status` stays UNAVAILABLE, stop one of them and run\n"
      "`predastore recover` there.\n");
  return kExitOk;
}

}  // namespace

void add_recover_command(Command& root) {
  Command recover =
      root.command("recover", "Diagnose and recover lost or outdated metadata on a stopped node");
  auto& machine = recover.state<procedures::AdoptionOptions>();
  auto& options = recover.state<RecoveryOptions>();
  auto& directory = recover.state<std::string>();
  recover.runs(run_recover, machine, options, directory);
  recover.flag("--yes", options.is_confirmed, "Do this machine's part; otherwise change nothing");
  recover.flag("--accept-loss", options.accepts_loss,
               "Continue with the running cluster's metadata, or else with this node's, and lose "
               "all other changes");
  recover
      .option("--without-node", options.lost_nodes,
              "Proceed although this node is permanently lost")
      .comma_separated();
  add_adoption_options(recover, machine);
  recover.option("--dir", directory, "Recover the node in this directory").excludes("--config");
  recover.footer(
      "Keep the other nodes running. The command compares their replicas, this node's and the "
      "journal on all drives.\n\n"
      "EXAMPLES\n"
      "    predastore recover\n"
      "    predastore recover /mnt/a /mnt/b --secret-file secret --yes\n"
      "    predastore recover --without-node n2,n3 --yes\n\n"
      "SEE ALSO\n"
      "  predastore node adopt, predastore meta recover, predastore meta restore");
}

}  // namespace predastore::cli
