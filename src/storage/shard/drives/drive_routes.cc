// The part of DriveSet that finds shards and changes them.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "env/disk_rest.h"
#include "shard/drives/move_room.h"
#include "shard/drives/placed_writer.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr std::uint8_t kWidthMax = kDataShardsMax + kParityShardsMax;

std::uint64_t mix(std::uint64_t value) {
  value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9ULL;
  value = (value ^ (value >> 27)) * 0x94D049BB133111EBULL;
  return value ^ (value >> 31);
}

std::uint64_t absorb(std::uint64_t state, ByteSpan bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += 8) {
    std::uint64_t word = 0;
    const std::size_t size = std::min<std::size_t>(8, bytes.size() - at);
    for (std::size_t i = 0; i < size; ++i)
      word |= std::to_integer<std::uint64_t>(bytes[at + i]) << (8 * i);
    state = mix(state + 0x9E3779B97F4A7C15ULL + word);
  }
  return state;
}

// Higher comes first: each drive is first for a share of the keys that is its share of the weight.
double score(const ShardKey& key, const DriveId& drive, double weight) {
  std::uint64_t hash = absorb(0, key.object_id.span());
  hash = mix(hash + (std::uint64_t{key.chunk_index.value()} << 8 | key.role.value()));
  hash = absorb(hash, drive.span());
  const double unit = (static_cast<double>(hash >> 11) + 0.5) / 9007199254740992.0;  // in (0, 1)
  return -weight / std::log(unit);
}

// A shard that moves between two looks at drives can be missed: on the new one it was not there
// yet, and on the old one not any more. So nothing is absent until a look in which no shard has
// left.
class MoveWatch {
 public:
  explicit MoveWatch(const std::uint64_t& drop_count) : drop_count_(drop_count) {}
  bool looks() {
    const bool is_again = look_count_ > 0 && seen_ == drop_count_;
    seen_ = drop_count_;
    return !is_again && look_count_++ < kLooksMax;
  }

 private:
  // The same shard does not move so often within one read.
  static constexpr int kLooksMax = 3;
  const std::uint64_t& drop_count_;
  std::uint64_t seen_ = 0;
  int look_count_ = 0;
};

}  // namespace

// ---- where a shard is

std::vector<DriveSet::Drive*> DriveSet::order_of(const PooledKey& key) const {
  std::vector<Drive*> order;
  if (drives_.size() == 1 && drives_.front()->pool == key.pool) return {drives_.front().get()};
  std::vector<std::pair<double, Drive*>> scored;
  for (const auto& drive : drives_) {
    if (drive->pool == key.pool)
      scored.emplace_back(score(key, drive->id, drive->weight), drive.get());
  }
  std::stable_sort(scored.begin(), scored.end(),
                   [](const auto& left, const auto& right) { return left.first > right.first; });
  for (const auto& [points, drive] : scored) order.push_back(drive);
  // Whoever is asked may answer before one is asked that would be waited for.
  std::stable_partition(order.begin(), order.end(),
                        [this](Drive* drive) { return !is_stalled(*drive); });
  return order;
}

bool DriveSet::is_stalled(const Drive& drive) const {
  return drive.access != nullptr && drive.access->waiting() > kStalledAfter;
}

bool is_unresponsive(const DriveAccess& access, const DriveStatus& status) {
  return access.waiting() > kHangsAfter + (status.may_sleep ? kSpinUpAllowance : Duration{});
}

bool DriveSet::is_hanging(const Drive& drive) const {
  return is_stalled(drive) && is_unresponsive(*drive.access, drive.store->status());
}

// Of a drive that is out of order.
Task<bool> DriveSet::may_hold(Drive* drive, ShardKey key) {
  if (drive->store == nullptr || drive->is_silent) co_return true;
  const auto is_indexed = co_await drive->store->is_indexed(key);
  co_return !is_indexed || *is_indexed;
}

// The answer when no drive that takes part has what was asked for. Without any working drive, a
// pool is like a node that is down, even after its drives are given up.
Task<Error> DriveSet::not_found(PooledKey key, std::string detail) {
  const std::vector<Drive*> order = order_of(key);
  const bool is_up =
      std::ranges::any_of(order, [this](Drive* drive) { return takes_part(*drive); });
  for (Drive* const drive : order) {
    if (takes_part(*drive) || (drive->is_given_up && is_up)) continue;
    const bool is_possible = co_await may_hold(drive, key);
    if (is_possible)
      co_return make_error(ErrorCode::Unavailable,
                           fmt::format("the drive at {} is offline", drive->part.at.place));
  }
  co_return make_error(ErrorCode::NotFound, std::move(detail));
}

Task<Result<ShardInfo>> DriveSet::stat(PooledKey key, Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  std::optional<ShardInfo> newest;
  std::optional<Error> problem;
  for (MoveWatch watch{drop_count_}; !newest && watch.looks();) {
    problem.reset();
    for (Drive* const drive : order_of(key)) {
      if (!takes_part(*drive)) continue;
      auto info = co_await drive->store->stat(key, deadline);
      if (!info) {
        if (info.error().code != ErrorCode::NotFound) problem = info.error();
        continue;
      }
      info->pool = drive->pool;
      if (!newest || info->stamp.generation > newest->stamp.generation) newest = *info;
    }
  }
  if (newest) co_return *newest;
  if (problem) co_return *problem;
  co_return co_await not_found(key, "no such shard");
}

// The try of the highest generation; zero when there is but one drive, which knows it best.
Task<Result<WriteId>> DriveSet::newest_of(PooledKey key, Instant deadline) {
  if (drives_.size() == 1) co_return WriteId{};
  PREDA_CO_TRY(const ShardInfo info, co_await stat(key, deadline));
  co_return info.stamp.write_id;
}

template <class T>
Task<Result<T>> DriveSet::read_from_holder(StoreRead<T> read, PooledKey key, WriteId write_id,
                                           SegmentIndex first, std::uint16_t count,
                                           Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  if (write_id == WriteId{}) {
    PREDA_CO_TRY(write_id, co_await newest_of(key, deadline));
  }
  std::optional<Error> problem;  // a dying drive also fails for shards that another one holds
  for (MoveWatch watch{drop_count_}; watch.looks();) {
    for (Drive* const drive : order_of(key)) {
      if (!takes_part(*drive)) continue;
      Task<Result<T>> reading =
          std::invoke(read, *drive->store, key, write_id, first, count, deadline);
      Result<T> result = co_await std::move(reading);
      if (result) co_return result;
      const ErrorCode code = result.error().code;
      if (code != ErrorCode::NotFound && code != ErrorCode::Unavailable) problem = result.error();
    }
    if (problem) co_return *problem;
  }
  co_return co_await not_found(key, "no such shard with this write id");
}

Task<Result<std::vector<Segment>>> DriveSet::fetch(PooledKey key, WriteId write_id,
                                                   SegmentIndex first, std::uint16_t count,
                                                   Instant deadline) {
  return read_from_holder<std::vector<Segment>>(&ShardStore::fetch, key, write_id, first, count,
                                                deadline);
}

Task<Result<LocalShards::Records>> DriveSet::fetch_records(PooledKey key, WriteId write_id,
                                                           SegmentIndex first, std::uint16_t count,
                                                           Instant deadline) {
  return read_from_holder<Records>(&ShardStore::fetch_records, key, write_id, first, count,
                                   deadline);
}

Task<Result<LocalShards::Lease>> DriveSet::lease(PooledKey key, WriteId write_id,
                                                 SegmentIndex first, std::uint16_t count,
                                                 Instant deadline) {
  return read_from_holder<Lease>(&ShardStore::lease, key, write_id, first, count, deadline);
}

Task<Result<void>> DriveSet::verify(PooledKey key, Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  PREDA_CO_TRY(const ShardInfo newest, co_await stat(key, deadline));
  for (Drive* const drive : order_of(key)) {
    if (!takes_part(*drive)) continue;
    const auto info = co_await drive->store->stat(key, deadline);
    if (!info || info->stamp.write_id != newest.stamp.write_id || !takes_part(*drive)) continue;
    co_return co_await drive->store->verify(key, deadline);
  }
  co_return co_await not_found(key, "no such shard");
}

Task<Result<std::vector<ShardInfo>>> DriveSet::inventory(std::optional<ShardKey> after,
                                                         std::size_t count_max) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  std::vector<ShardInfo> all;
  std::optional<Error> problem;
  bool is_any = false;
  std::vector<Drive*> asked;  // drives may come and go meanwhile
  for (const auto& drive : drives_) asked.push_back(drive.get());
  for (Drive* const drive : asked) {
    if (!takes_part(*drive)) continue;
    auto infos = co_await drive->store->inventory(after, count_max);
    if (!infos) {
      problem = infos.error();
      continue;
    }
    is_any = true;
    for (ShardInfo& info : *infos) info.pool = drive->pool;
    all.insert(all.end(), infos->begin(), infos->end());
  }
  if (!is_any) {
    if (problem) co_return *problem;
    co_return make_error(ErrorCode::Unavailable, "no drive is online");
  }
  std::stable_sort(all.begin(), all.end(), [](const ShardInfo& left, const ShardInfo& right) {
    return left.key < right.key;
  });
  // All of one key come in one answer, so that the next one can begin after it.
  std::size_t count = std::min(count_max, all.size());
  while (count > 0 && count < all.size() && all[count].key == all[count - 1].key) ++count;
  all.resize(count);
  co_return all;
}

// ---- changes

Task<Result<std::unique_ptr<ShardWriter>>> DriveSet::begin(PooledKey key, ShardStamp stamp,
                                                           RoleSet apart, Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  std::vector<Drive*> order = order_of(key);
  std::stable_partition(order.begin(), order.end(),
                        [](Drive* drive) { return !drive->probe.is_slow(); });
  const auto others = std::stable_partition(order.begin(), order.end(), [this](Drive* drive) {
    return state_of(*drive) == DriveState::ok && !is_stalled(*drive);
  });
  // A rebuild relies on this to leave each drive its reserve.
  std::stable_partition(others, order.end(), [this](Drive* drive) {
    if (!takes_part(*drive) || is_stalled(*drive)) return false;
    DriveInfo info;
    info.state = state_of(*drive);
    info.status = drive->store->status();
    return room_for_moves(info, options_.store.near_full_share, options_.store.full_share) > 0;
  });
  Error reason = make_error(ErrorCode::Unavailable, "no drive is online");
  for (Drive* const drive : order) {
    if (!takes_part(*drive) || drive->part.is_leaving) continue;
    if (!apart.empty() && is_hanging(*drive)) continue;
    auto begun = co_await begin_on(drive, key, stamp, apart, deadline);
    if (begun && drives_.size() == 1 && apart.empty()) co_return std::move(begun->writer);
    if (begun) {
      std::unique_ptr<ShardWriter> placed =
          std::make_unique<PlacedWriter>(self_, drive, key, stamp, apart, *std::move(begun));
      co_return std::move(placed);
    }
    // Not because of the drive: the next one would say the same.
    if (begun.error().code == ErrorCode::InvalidArgument) co_return begun.error();
    if (reason.code != ErrorCode::NoSpace) reason = begun.error();
  }
  co_return reason;
}

// Refuses when the drive has a shard that has to be apart from this one, or is being sent one.
Task<Result<DriveSet::Begun>> DriveSet::begin_on(Drive* drive, ShardKey key, ShardStamp stamp,
                                                 RoleSet apart, Instant deadline) {
  Begun begun;
  begun.hold = sent_.take(key, apart, drive->id);
  bool is_free = begun.hold != nullptr;
  if (is_free && !apart.empty()) is_free = co_await is_free_of(drive, key, apart, deadline);
  if (!is_free)
    co_return make_error(
        ErrorCode::Unavailable,
        "no drive is available for the shard: each is offline or holds another shard of the chunk");
  if (!takes_part(*drive)) co_return make_error(ErrorCode::Unavailable, "the drive has failed");
  PREDA_CO_TRY(begun.writer, co_await drive->store->begin(key, stamp, RoleSet{}, deadline));
  co_return std::move(begun);
}

// An older copy, which a crash has left, does not count.
Task<bool> DriveSet::is_free_of(Drive* drive, ShardKey key, RoleSet apart, Instant deadline) {
  for (key.role = ShardRole{0}; key.role.value() < kWidthMax; key.role = next(key.role)) {
    if (!apart.contains(key.role)) continue;
    if (!takes_part(*drive)) co_return false;
    const auto held = co_await drive->store->stat(key, deadline);
    if (!held && held.error().code == ErrorCode::NotFound) continue;
    if (!held) co_return false;
    const PooledKey pooled{key, drive->pool};
    const auto newest = co_await stat(pooled, deadline);
    if (!newest || newest->stamp.generation <= held->stamp.generation) co_return false;
  }
  co_return true;
}

// The drive with the newest copy, or one that does not answer and may have it. Null: none.
Task<DriveSet::Drive*> DriveSet::holder_of(PooledKey key, Instant deadline) {
  Drive* holder = nullptr;
  Generation newest;
  for (Drive* const drive : order_of(key)) {
    if (!takes_part(*drive) || is_stalled(*drive)) continue;
    const auto info = co_await drive->store->stat(key, deadline);
    if (!info || (holder != nullptr && info->stamp.generation <= newest)) continue;
    holder = drive;
    newest = info->stamp.generation;
  }
  if (holder != nullptr) co_return holder;
  for (Drive* const drive : order_of(key)) {
    if (is_stalled(*drive)) co_return drive;
    if (takes_part(*drive) || drive->is_given_up) continue;
    const bool is_possible = co_await may_hold(drive, key);
    if (is_possible) co_return drive;
  }
  co_return nullptr;
}

Task<std::vector<ShardDrive>> DriveSet::drives_of(PooledKey key, RoleSet roles, Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  std::vector<ShardDrive> drives;
  for (key.role = ShardRole{0}; key.role.value() < kWidthMax; key.role = next(key.role)) {
    if (!roles.contains(key.role)) continue;
    const Drive* const holder = co_await holder_of(key, deadline);
    if (holder != nullptr) drives.push_back({key.role, short_id(holder->id)});
  }
  co_return drives;
}

// One change of a shard at a time, so that each sees what the other has made. Whoever holds it has
// ended before the set is closed (SetInFlight).
Task<Result<DriveSet::KeyHold>> DriveSet::hold(ShardKey key, Instant deadline) {
  while (committing_.contains(key)) {
    const bool was_notified = co_await committed_.wait_until(deadline);
    if (!was_notified && committing_.contains(key))
      co_return make_error(ErrorCode::TimedOut, "another commit of the shard is in progress");
  }
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  committing_.insert(key);
  const auto let_go = [this, key](void*) {
    committing_.erase(key);
    committed_.notify_all();
  };
  co_return KeyHold{this, let_go};
}

// `writer` is of the caller, who waits for this. Answers with the try that is stored: another one
// only if this one yields to it.
Task<Result<WriteId>> DriveSet::commit(PlacedWriter& writer, bool yields, Instant deadline) {
  const PooledKey key = writer.key();
  const ShardStamp stamp = writer.stamp();
  SetInFlight in_flight{in_flight_, idle_};
  PREDA_CO_TRY(const KeyHold hold_of_key, co_await hold(key, deadline));
  std::vector<std::pair<Drive*, ShardRemoval>> replaced;
  for (Drive* const other : order_of(key)) {
    // One that does not answer at the moment is like one that is out of order: what it holds is
    // found by the sweep.
    if (writer.is_on(other) || !takes_part(*other) || is_stalled(*other)) continue;
    const auto held = co_await other->store->stat(key, deadline);
    if (!held) continue;
    if (held->stamp.generation > stamp.generation)
      co_return make_error(ErrorCode::Conflict, "a higher generation is stored");
    if (yields && held->stamp.generation == stamp.generation) {
      writer.note_stored_on(other);
      co_return held->stamp.write_id;
    }
    replaced.emplace_back(other, ShardRemoval{key, held->stamp.generation, held->stamp.write_id});
  }
  PREDA_CO_TRY(const WriteId stored, co_await writer.store(yields, deadline));
  for (auto& [other, removal] : replaced) {
    if (!takes_part(*other)) continue;  // it failed meanwhile
    std::vector<ShardRemoval> removals{removal};
    const auto removed = co_await other->store->remove(std::move(removals), deadline);
    if (!removed)
      telemetry::log_warn(
          "failed to delete a replaced shard from another drive",
          {{"place", other->part.at.place}, {"error", removed.error().to_string()}});
  }
  co_return stored;
}

// `outcome` is of remove(), which waits for this.
Task<void> DriveSet::remove_from(Drive* drive, std::vector<ShardRemoval> removals, Instant deadline,
                                 Result<void>* outcome) {
  std::erase_if(removals, [drive](const ShardRemoval& each) { return each.pool != drive->pool; });
  if (removals.empty()) co_return;
  if (takes_part(*drive)) {
    *outcome = co_await drive->store->remove(std::move(removals), deadline);
    co_return;
  }
  if (drive->is_given_up) co_return;  // should it come back, the sweep finds what is there
  for (const ShardRemoval& removal : removals) {
    const bool is_possible = co_await may_hold(drive, removal.key);
    if (!is_possible) continue;
    *outcome = make_error(ErrorCode::Unavailable,
                          fmt::format("the drive at {} is offline", drive->part.at.place));
    co_return;
  }
}

Task<Result<void>> DriveSet::remove(std::vector<ShardRemoval> removals, Instant deadline) {
  SetInFlight in_flight{in_flight_, idle_};
  if (closed_) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  std::vector<Result<void>> outcomes(drives_.size());
  TaskGroup removing{env_.executor, env_.clock};
  for (std::size_t i = 0; i < drives_.size(); ++i)
    removing.spawn(remove_from(drives_[i].get(), removals, deadline, &outcomes[i]));
  (void)co_await removing.join();
  for (Result<void>& outcome : outcomes) {
    if (!outcome) co_return outcome;
  }
  co_return Result<void>{};
}

}  // namespace predastore::shard
