// The part of DriveSet that opens a drive whose disk appears while the node runs.
#include <utility>

#include "shard/drives/drive_set_parts.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr std::size_t kReturningIdMaxBytes = 8192;
constexpr Duration kFailedReturnDelay = 30s;

}  // namespace

// A drive that failed with I/O errors is opened again only after its disk was unmounted, so a
// dying disk stays offline. An empty or foreign disk needs `drive replace`.
Task<void> DriveSet::retry_if_absent(Drive* drive) {
  const auto may_retry = [this, drive] {
    return !closed_ && !drive->is_former && !drive->is_opening && !drive->is_silent &&
           changes_.available() > 0;
  };
  const bool has_failed_in_use = drive->store != nullptr && drive->is_taken_out;
  // A full drive has its own retries, and a rejected addition is taken out.
  const bool has_failed_to_open =
      drive->open_error && drive->open_error->code != ErrorCode::NoSpace && !drive->is_taken_out;
  if (!drive->is_absent && !has_failed_in_use && !has_failed_to_open) co_return;
  if (!may_retry() || env_.clock.now() < drive->next_attempt) co_return;
  if (std::exchange(drive->is_access_spent, false)) {
    if (!drive->first_access) drive->first_access = drive->access;
    drive->access = options_.make_access(drive->part.at.directory);
    drive->part.at.files = &drive->access->files();
  }
  FileSystem& files = env_of(*drive).files;
  const std::string path = drive->part.at.directory + "/drive.id";
  const auto bytes = co_await read_file(files, path, kReturningIdMaxBytes);
  if (!bytes && bytes.error().code == ErrorCode::NotFound) drive->is_absent = true;
  // Each read of a dying disk can reset its bus.
  if (!bytes && !drive->is_absent) drive->next_attempt = env_.clock.now() + kFailedReturnDelay;
  if (!bytes || !drive->is_absent || !may_retry()) co_return;
  const auto found = decode_drive_identity(bytes->text());
  if (!found) co_return;
  // After a metadata failover, the list may not know the drive of this path.
  const bool is_unlisted = !drive->is_claimed && find(found->drive) == nullptr &&
                           found->cluster == options_.store.cluster &&
                           found->node == options_.store.node;
  if (found->drive != drive->id && !is_unlisted) co_return;

  const std::string place = drive->part.at.place;
  const Result<void> opened = co_await open_returned(drive);
  if (opened) {
    telemetry::log_info("brought a drive online", {{"place", place}});
    co_return;
  }
  drive->next_attempt = env_.clock.now() + kFailedReturnDelay;
  telemetry::log_warn("failed to open a drive that has returned",
                      {{"place", place}, {"error", opened.error().to_string()}});
}

// A disk that left while in use may lack its last writes. Order of writes: the list requires a
// reconcile, then the drive opens.
Task<Result<void>> DriveSet::open_returned(Drive* drive) {
  (void)co_await changes_.acquire(1, kNever);
  const SemaphoreHold one_at_a_time{changes_, 1};
  PREDA_ASSERT(!drive->is_former && !takes_part(*drive));
  if (drive->store != nullptr) {
    std::vector<DriveId> ids{drive->id};
    PREDA_CO_CHECK(co_await set_listed(std::move(ids), true));
  }
  DrivePart part = drive->part;
  part.at.needs_identity = true;
  co_return co_await take_in(std::move(part), drive);
}

}  // namespace predastore::shard
