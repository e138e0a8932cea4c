#include "procedures/recovery/replica_steps.h"

#include "cluster/identity/group_memory.h"
#include "drives/copies/metadata_copies.h"
#include "node/local_node.h"

namespace predastore::procedures {

// The other copies belong to the previous replica, and are dropped.
Task<Result<cluster::Recovered>> create_group(Environment env, node::Config config,
                                              cluster::OpenKv open_kv, meta::JournalCutoff cutoff,
                                              std::vector<std::uint64_t> old_groups) {
  PREDA_CO_TRY(const drives::MetadataPlace place, co_await drives::find_what_is_left(env, config));
  const cluster::LocalNode local = node::local_node(place.config);
  auto recovered = co_await cluster::recover_metadata(env, local, open_kv, cutoff);
  if (place.copies) co_await place.copies->close();
  if (!recovered) co_return recovered;
  PREDA_CO_CHECK(
      co_await cluster::note_replaced(env.files, local.data_dir, local.cluster_id, old_groups));
  co_return recovered;
}

// The records of passive copies must name the empty directory, or the node would not start.
Task<Result<void>> replace_by_empty(Environment env, node::Config config, ReportMoved report) {
  PREDA_CO_TRY(const auto moved, co_await drives::set_metadata_aside(env, config));
  report(moved);
  PREDA_CO_TRY(const auto copies, co_await drives::ReplacedCopies::open(env, config));
  const Result<void> taken = co_await copies->take_as_newest(config.data_dir);
  co_await copies->close();
  co_return taken;
}

Task<Result<std::uint64_t>> replace_by_journal(
    Environment env, node::Config config, cluster::OpenKv open_kv, journal::DriveRestore* restore,
    journal::VerifiedPlan verified, std::vector<std::uint64_t> old_groups, ReportMoved report) {
  PREDA_CO_TRY(const auto moved, co_await drives::set_metadata_aside(env, config));
  report(moved);
  PREDA_CO_TRY(const auto copies, co_await drives::ReplacedCopies::open(env, config));
  const cluster::LocalNode local = node::local_node(config);
  auto state = co_await restore->restore(verified, local, open_kv);
  if (state) {
    const Result<void> taken = co_await copies->take_as_newest(config.data_dir);
    if (!taken) state = taken.error();
  }
  co_await copies->close();
  if (!state) co_return state.error();
  PREDA_CO_CHECK(
      co_await cluster::note_replaced(env.files, config.data_dir, config.cluster_id, old_groups));
  co_return state->object_count;
}

}  // namespace predastore::procedures
