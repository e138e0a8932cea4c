#include <fmt/format.h>

#include "backup/notes.h"
#include "features/features.h"

namespace predastore::features {
namespace {

constexpr cluster::Advice kJournalAdvice{
    "metadata_journal",
    "Correct the cause that the message names. Until then, keep a recent metadata backup.",
    "meta backup FILE"};

std::vector<journal::LocalDrive> journal_drives(shard::DriveSet* drives) {
  std::vector<journal::LocalDrive> all;
  for (const shard::DriveInfo& drive : drives->drives()) {
    const std::shared_ptr<DriveAccess> access = drives->access_of(drive.id);
    const bool hangs = access && shard::is_unresponsive(*access, drive.status);
    journal::DriveReport report{.id = shard::short_id(drive.id).value(),
                                .place = drive.place,
                                .capacity_bytes = drive.status.capacity_bytes,
                                .is_leaving = drive.is_leaving,
                                .is_near_full = drive.state == shard::DriveState::near_full,
                                .is_full = drive.state == shard::DriveState::full};
    if (!drive.pool.is_default()) report.pool = drive.pool.name();
    all.push_back(
        {report, drive.directory, access, drive.state != shard::DriveState::failed && !hangs});
  }
  return all;
}

api::JournalStatus journal_status(const cluster::JournalHealth& health) {
  api::JournalStatus body{.index = health.index,
                          .lag_seconds = health.lag_seconds,
                          .stored_bytes = health.stored_bytes,
                          .encrypted = !health.key_versions.empty()};
  if (health.recovery_point_ms != 0) body.recovery_point_ms = health.recovery_point_ms;
  if (health.checkpoint_ms != 0) body.checkpoint_ms = health.checkpoint_ms;
  return body;
}

Task<Result<FeatureHealth>> check_journal(journal::Journal* source, Instant deadline) {
  FeatureHealth health;
  const auto fetched = co_await source->fetch_health(deadline);
  // NotFound: a new leader has no problem to report, and no recovery point yet.
  if (!fetched && fetched.error().code != ErrorCode::NotFound) co_return fetched.error();
  if (!fetched) co_return health;
  const cluster::JournalHealth& journal = *fetched;
  if (!journal.problem.empty()) health.add(kJournalAdvice, !journal.is_overdue, journal.problem);
  health.describe = [journal](api::Status& status) { status.journal = journal_status(journal); };
  health.metrics.gauge("predastore_journal_lag_seconds",
                       "Age of the oldest metadata change that the data drives could not restore.",
                       journal.lag_seconds);
  health.metrics.gauge(
      "predastore_journal_failing",
      "1 if the metadata journal has stalled or its checkpoints fail, otherwise 0.",
      journal.problem.empty() ? 0.0 : 1.0);
  health.metrics.gauge(
      "predastore_journal_stored_bytes",
      "Size of the metadata checkpoints and journal on all drives, including parity.",
      journal.stored_bytes);
  co_return health;
}

}  // namespace

void attach_journal(Registry& registry, const Host& host, Shared& shared) {
  using Type = rpc::MessageType;
  const journal::Journal::Parts parts{
      .cluster = host.options.config.cluster_id,
      .self = host.options.config.node_id,
      .data_dir = host.options.config.data_dir,
      .meta = host.meta,
      .state = host.state,
      .replica = host.replica,
      .backups = *shared.backups,
      .keys = *shared.keys,
      .client = host.client,
      .store = registry.create<journal::FragmentStore>(
          host.env, std::bind_front(journal_drives, &host.drives)),
      .default_scheme = host.bucket_rs,
      .has_metadata = host.has_metadata,
      .has_clients = [&host] { return host.peers.load().in_flight > 0; },
      .checkpoint_interval = host.options.checkpoint_interval,
      .config_path = host.options.config.path};
  auto& journal = registry.create<journal::Journal>(host.env, parts);
  shared.journal = &journal;
  registry.read_task(journal.guard());
  registry.tasks([&journal](TaskList& list) { journal.start(list); });
  registry.messages({Type::survey_drives, Type::list_fragments, Type::fetch_fragment,
                     Type::store_fragment, Type::remove_fragments, Type::journal_health},
                    journal);
  if (host.options.config.read_only_reason.empty())
    registry.health({"the journal", std::bind_front(check_journal, &journal)});
  registry.on(Event::stopping, [&journal] { journal.stop(); });
  registry.on_close([&journal] { return journal.close(); });
}

Task<Result<void>> check_sweep(journal::Journal* journal, meta::MetaService* meta,
                               Instant deadline) {
  PREDA_CO_TRY(const auto unconfirmed, co_await meta::settings::kIsRecovered.get(*meta, deadline));
  if (!unconfirmed) co_return Result<void>{};
  PREDA_CO_TRY(const std::uint64_t bytes, co_await backup::fetch_orphaned_bytes(meta, deadline));
  PREDA_CO_TRY(const auto abandoned, co_await journal->guard().fetch_abandoned(deadline));
  if (!abandoned) co_return Result<void>{};
  co_return make_error(
      ErrorCode::Conflict,
      fmt::format("history {0} of the journal has changes up to {1} that the metadata lacks. The "
                  "sweep would permanently delete their shards{2}. To see whether they can be "
                  "restored, run `predastore meta restore --from-drives --config FILE --history "
                  "{0} --dry-run`. "
                  "To accept the loss, repeat this command with --accept-loss",
                  abandoned->history.value(), journal::describe_entry(*abandoned),
                  bytes == 0 ? "" : fmt::format(" ({} orphaned bytes found so far)", bytes)));
}

Task<bool> has_journal_files(Environment env, shard::DriveSet* drives) {
  journal::FragmentStore store{env, std::bind_front(journal_drives, drives)};
  co_return co_await store.has_fragments();
}

}  // namespace predastore::features
