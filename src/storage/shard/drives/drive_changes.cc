// The part of DriveSet that takes drives in and lets them go while the node works.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "shard/drives/drive_set_parts.h"
#include "telemetry/log.h"

namespace predastore::shard {

DriveSet::Drive* DriveSet::find_in(const std::string& directory) const {
  const auto found = std::ranges::find_if(
      drives_, [&directory](const auto& drive) { return drive->part.at.directory == directory; });
  return found == drives_.end() ? nullptr : found->get();
}

Task<Result<void>> DriveSet::change_to(std::vector<DrivePart> wanted, std::string replaced) {
  SetInFlight in_flight{in_flight_, idle_};
  (void)co_await changes_.acquire(1, kNever);
  const SemaphoreHold one_at_a_time{changes_, 1};
  while (std::ranges::any_of(drives_, &Drive::is_retrying)) co_await changed_.wait();
  Drive* const to_replace = find_in(replaced);
  // The disk may have been exchanged since the last periodic check.
  if (to_replace != nullptr && takes_part(*to_replace)) co_await verify_identity(to_replace);
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  if (wanted.empty() || wanted.size() > kDrivesMax)
    co_return make_error(ErrorCode::InvalidArgument,
                         fmt::format("a node must have 1 to {} drives", kDrivesMax));
  std::vector<Drive*> leavers;
  for (const auto& drive : drives_) {
    const bool is_wanted = std::ranges::any_of(wanted, [&drive](const DrivePart& part) {
      return part.at.directory == drive->part.at.directory;
    });
    if (!is_wanted) leavers.push_back(drive.get());
  }
  PREDA_CO_CHECK(check_leavers(leavers));
  if (to_replace != nullptr && (takes_part(*to_replace) || to_replace->is_opening))
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format("cannot replace the drive at {}: it is in service on this node. If the failed "
                    "drive is on another node, name that one with --node",
                    replaced));
  // What can be refused comes first.
  for (const DrivePart& part : wanted) {
    Drive* const there = find_in(part.at.directory);
    if (there != nullptr && there != to_replace) continue;
    PREDA_CO_CHECK(co_await take_in(part, there));
  }
  for (const DrivePart& part : wanted) {
    Drive* const there = find_in(part.at.directory);
    if (there == nullptr) continue;
    there->part.is_leaving = part.is_leaving;
    there->part.at.place = part.at.place;  // it may be written in another way now
  }
  for (Drive* const drive : leavers) {
    PREDA_CO_CHECK(co_await let_go(drive));
  }
  changed_.notify_all();
  if (on_change) on_change();
  co_return Result<void>{};
}

// What a drive that is out of order held counts as lost, as after a restart without it.
Result<void> DriveSet::check_leavers(const std::vector<Drive*>& leavers) const {
  for (const Drive* const drive : leavers) {
    if (drive->is_opening)
      return make_error(ErrorCode::Conflict,
                        fmt::format("the drive at {} is being opened", drive->part.at.place));
    if (!takes_part(*drive)) continue;
    const bool is_empty = drive->part.is_leaving && !sent_.is_any_sent_to(drive->id) &&
                          drive->store->status().live_bytes == 0;
    if (!is_empty)
      return make_error(ErrorCode::Conflict,
                        fmt::format("cannot remove the drive at {}: it is not drained. Set drain = "
                                    "true in its section and wait until it is empty",
                                    drive->part.at.place));
  }
  return {};
}

// `replaced`: a drive at this place that is out of order, or null. Order of writes: the identity of
// the new drive, then the list, in which the replaced one is lost; only then it is opened.
Task<Result<void>> DriveSet::take_in(DrivePart part, Drive* replaced) {
  part.at.files = nullptr;
  if (replaced != nullptr) {
    replaced->is_taken_out = true;  // its store is not opened again
    // The new one has to be locked, and the old one may be the same.
    if (replaced->access) replaced->access->give_up();
    replaced->is_access_spent = replaced->access != nullptr;
    if (replaced->store != nullptr) (void)co_await replaced->store->close();
    replaced->lock.reset();
  }
  std::unique_ptr<Drive> drive = make_drive(part);
  if (replaced == nullptr) {
    PREDA_CO_CHECK(co_await relabel(drive.get()));
  }
  (void)co_await list_lock_.acquire(1, kNever);
  SemaphoreHold lock{list_lock_, 1};
  std::vector<KnownDrive> in_use = list_.drives;
  if (replaced != nullptr)
    std::erase_if(in_use, [replaced](const KnownDrive& known) { return known.id == replaced->id; });
  std::vector<DrivePlace> places{drive->part.at};
  PREDA_CO_TRY(
      DriveClaim claim,
      co_await claim_drives(env_, options_.store.cluster, options_.store.node, options_.list_path,
                            std::move(places), std::move(in_use), options_.has_metadata_copies));
  list_ = std::move(claim.list);
  lock = {};
  take_claim(*drive, std::move(claim.drives.front()));
  if (drive->open_error && replaced != nullptr) {
    co_return make_error(
        drive->open_error->code,
        drive->problem +
            ". Unmount the failed disk, and mount an empty one that the server's user owns");
  }
  if (drive->open_error) co_return *drive->open_error;
  Drive* const added = drive.get();
  added->is_opening = true;
  if (replaced != nullptr) {
    const auto at = std::ranges::find_if(
        drives_, [replaced](const auto& one) { return one.get() == replaced; });
    replaced->is_former = true;
    former_.push_back(std::exchange(*at, std::move(drive)));
  } else {
    drives_.push_back(std::move(drive));
  }
  pool_reads_.set_pool_count(pools().size());
  telemetry::log_info("added a drive",
                      {{"drive", to_hex(added->id.span())}, {"place", added->part.at.place}});
  tasks_.spawn(open_drive(added));
  tasks_.spawn(watch_space(added));
  // Whose its files are has been checked before its index is made again.
  while (added->is_opening && added->rebuild.files_total == 0) co_await changed_.wait();
  if (added->open_error) {
    if (replaced == nullptr && !added->is_silent) {
      added->is_taken_out = true;  // a rejected addition must not take effect later
      added->problem = added->open_error->to_string();
    }
    note_failure(*added);
    co_return *added->open_error;
  }
  co_return Result<void>{};
}

// Gives the configured pool to an empty drive that the node has released. A listed drive keeps its
// pool: it may only have changed paths with another one, and its pool may need it. Runs before the
// claim, which reports the problems of the identity.
Task<Result<void>> DriveSet::relabel(Drive* drive) {
  constexpr std::size_t kTextMaxBytes = 1 << 20;
  const DrivePlace& at = drive->part.at;
  if (!at.pool) co_return Result<void>{};
  const Pool wanted = *at.pool;
  const Environment env = env_of(*drive);
  const std::string path = at.directory + "/drive.id";
  const auto text = co_await read_file(env.files, path, kTextMaxBytes);
  if (!text) co_return Result<void>{};
  auto identity = decode_drive_identity(text->text());
  if (!identity || identity->pool == wanted || identity->cluster != options_.store.cluster ||
      identity->node != options_.store.node)
    co_return Result<void>{};
  PREDA_CO_TRY(const Buffer listed,
               co_await read_file(env_.files, options_.list_path, kTextMaxBytes));
  PREDA_CO_TRY(const DriveList list, decode_drive_list(listed.text()));
  if (std::ranges::count(list.drives, identity->drive, &KnownDrive::id) > 0)
    co_return Result<void>{};

  drive->id = identity->drive;
  PREDA_CO_TRY(const auto store, co_await ShardStore::open(env, store_options(*drive)));
  const auto shards = co_await store->inventory(std::nullopt, 1);
  PREDA_CO_CHECK(co_await store->close());
  drive->rebuild = {};
  if (!shards) co_return shards.error();
  if (!shards->empty())
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("cannot add {} to pool {}: it has shards of pool {}. Add it "
                                     "without a pool, and remove it to empty it",
                                     at.place, wanted.name(), identity->pool.name()));
  identity->pool = wanted;
  Buffer bytes = Buffer::take(encode_drive_identity(*identity));
  co_return co_await write_file_durably(env.files, path, std::move(bytes));
}

// Order of writes: the list says that the others are to be reconciled, if the drive may have had
// shards; in the same write it is lost.
Task<Result<void>> DriveSet::let_go(Drive* drive) {
  (void)co_await list_lock_.acquire(1, kNever);
  const SemaphoreHold lock{list_lock_, 1};
  const bool is_accounted_for =
      takes_part(*drive) || (drive->is_given_up && !drive->is_unreconciled);
  DriveList list = list_;
  const auto known = std::ranges::find(list.drives, drive->id, &KnownDrive::id);
  if (known != list.drives.end()) {
    list.lost.push_back({known->id, known->place, false});
    list.drives.erase(known);
  }
  if (!is_accounted_for) {
    for (KnownDrive& other : list.drives) other.is_unreconciled = true;
  }
  std::string text = encode_drive_list(list);
  PREDA_CO_CHECK(
      co_await write_file_durably(env_.files, options_.list_path, Buffer::take(std::move(text))));
  list_ = std::move(list);
  for (const auto& other : drives_)
    other->is_unreconciled = other->is_unreconciled || !is_accounted_for;
  telemetry::log_info("removed a drive",
                      {{"drive", to_hex(drive->id.span())}, {"place", drive->part.at.place}});
  const auto at =
      std::ranges::find_if(drives_, [drive](const auto& one) { return one.get() == drive; });
  drive->is_former = true;
  former_.push_back(std::move(*at));
  drives_.erase(at);
  pool_reads_.set_pool_count(pools().size());
  if (drive->store != nullptr) (void)co_await drive->store->close();
  drive->lock.reset();
  co_return Result<void>{};
}

}  // namespace predastore::shard
