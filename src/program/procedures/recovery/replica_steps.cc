#include "procedures/recovery/replica_steps.h"

#include "cluster/identity/group_memory.h"
#include "drives/copies/metadata_copies.h"
#include "journal/compare/replica_position.h"
#include "node/local_node.h"

namespace predastore::procedures {
namespace {

// A recovery does not repair the disk. A failure loses only the warning.
Task<void> keep_disk_warning(FileSystem* files, std::vector<std::string> moved,
                             std::string data_dir) {
  constexpr std::size_t kFaultMaxBytes = 64U << 10;
  for (const std::string& directory : moved) {
    auto bytes = co_await read_file(*files, directory + "/state.fault", kFaultMaxBytes);
    if (!bytes) continue;
    (void)co_await files->create_directories(data_dir + "/meta");
    (void)co_await write_file_durably(*files, data_dir + "/meta/state.fault", *std::move(bytes));
  }
}

}  // namespace

Task<Result<void>> inspect_replica(Environment env, node::Config config, cluster::OpenKv open_kv,
                                   journal::Sources* sources) {
  PREDA_CO_TRY(const auto directories, co_await drives::find_metadata_directories(env, config));
  const journal::JournalEnd end = journal::end_of(sources->scan.catalog);
  const auto rank = [](const journal::ReplicaPosition& replica) {
    return std::pair{!replica.state_damage, replica.index};
  };
  std::optional<journal::ReplicaPosition>& newest = sources->local.replica;
  std::string newest_directory = config.data_dir;
  bool has_damaged_state = false;
  for (const std::string& directory : directories) {
    const auto found = co_await journal::verify_replica(env, directory, open_kv, end);
    if (found && found->state_damage) has_damaged_state = true;
    if (found && (!newest || rank(*found) > rank(*newest))) {
      newest = *found;
      newest_directory = directory;
    }
    if (found || found.error().code == ErrorCode::NotFound) continue;
    // A replica that is merely inaccessible may be the newest.
    if (found.error().code != ErrorCode::Corruption) co_return found.error();
    sources->local_damage = found.error().detail;
  }
  if (newest) sources->local_damage.clear();
  sources->needs_failover = has_damaged_state && !newest->state_damage;
  co_await journal::load_replaced_groups(&env.files, newest_directory, config.cluster_id,
                                         &sources->local);
  const drives::MakeDrive plain_access;
  const auto can_start = co_await drives::check_metadata_exists(env, config, plain_access);
  if (!can_start) sources->start_obstacle = can_start.error().detail;
  co_return Result<void>{};
}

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
  PREDA_CO_CHECK(co_await drives::confirm_recovered(env, local.data_dir));
  co_return recovered;
}

// The records of passive copies must name the empty directory, or the node would not start.
Task<Result<void>> replace_by_empty(Environment env, node::Config config, ReportMoved report) {
  PREDA_CO_TRY(const auto moved, co_await drives::set_metadata_aside(env, config));
  report(moved);
  PREDA_CO_TRY(const auto copies, co_await drives::ReplacedCopies::open(env, config));
  const Result<void> taken = co_await copies->take_as_newest(config.data_dir);
  co_await copies->close();
  PREDA_CO_CHECK(taken);
  co_await keep_disk_warning(&env.files, moved, config.data_dir);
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
  co_await keep_disk_warning(&env.files, moved, config.data_dir);
  co_return state->object_count;
}

}  // namespace predastore::procedures
