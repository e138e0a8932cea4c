#include "shard/drives/placed_writer.h"

#include <algorithm>

#include "base/reason.h"

namespace predastore::shard {
namespace {

// Of one shard, and of all shards of a pool, that are kept to be written again. A node receives
// them in blocks of which they keep a part more.
constexpr std::uint64_t kKeptOfOneMaxBytes = 4 * 1024 * 1024;
constexpr std::uint64_t kKeptMaxBytes = 24 * 1024 * 1024;
// How often it is looked whether the drive still owes its answer.
constexpr Duration kLookInterval = 100ms;

// The drive is the reason, and another one may take the shard.
bool is_of_drive(const Error& error) {
  return error.code == ErrorCode::Io || error.code == ErrorCode::Unavailable ||
         error.code == ErrorCode::NoSpace;
}

}  // namespace

DriveSet::PlacedWriter::PlacedWriter(std::shared_ptr<DriveSet*> set, Drive* drive, PooledKey key,
                                     ShardStamp stamp, RoleSet apart, Begun begun)
    : shard_(std::make_shared<Shard>((*set)->env_.clock)) {
  shard_->kept_in_pool_bytes = &(*set)->kept_bytes_[key.pool];
  shard_->set = std::move(set);
  shard_->key = key;
  shard_->stamp = stamp;
  shard_->apart = apart;
  auto copy = std::make_shared<Copy>();
  copy->drive = drive;
  copy->writer = std::move(begun.writer);
  copy->hold = std::move(begun.hold);
  shard_->copies.push_back(std::move(copy));
}

DriveSet::PlacedWriter::~PlacedWriter() { shard_->finish(); }

PooledKey DriveSet::PlacedWriter::key() const { return shard_->key; }
ShardStamp DriveSet::PlacedWriter::stamp() const { return shard_->stamp; }

bool DriveSet::PlacedWriter::is_on(const Drive* drive) const {
  return std::ranges::any_of(shard_->copies,
                             [drive](const auto& copy) { return copy->drive == drive; });
}

// ---- what is kept

bool DriveSet::PlacedWriter::Shard::can_keep(const Segment& segment) const {
  return kept_bytes + segment.stored.size() <= kKeptOfOneMaxBytes &&
         *kept_in_pool_bytes + segment.stored.size() <= kKeptMaxBytes;
}

void DriveSet::PlacedWriter::Shard::add(Segment segment) {
  is_whole = is_whole && can_keep(segment);
  kept_bytes += segment.stored.size();
  *kept_in_pool_bytes += segment.stored.size();
  segments.push_back(std::move(segment));
}

void DriveSet::PlacedWriter::Shard::let_go(std::size_t end) {
  for (; first < end && !segments.empty(); ++first) {
    kept_bytes -= segments.front().stored.size();
    if (*set != nullptr) *kept_in_pool_bytes -= segments.front().stored.size();
    segments.pop_front();
  }
}

// Copies that are idle go now, and those that wait for their drive when it answers.
void DriveSet::PlacedWriter::Shard::finish() {
  if (std::exchange(is_over, true)) return;
  let_go(end());
  std::erase_if(copies, [](const auto& copy) { return !copy->is_running; });
}

// ---- one copy

void DriveSet::PlacedWriter::start(const std::shared_ptr<Shard>& shard,
                                   const std::shared_ptr<Copy>& copy) {
  if (copy->is_running || copy->outcome) return;
  copy->is_running = true;
  (*shard->set)->tasks_.spawn(hand_on(shard, copy));
}

void DriveSet::PlacedWriter::start_all(const std::shared_ptr<Shard>& shard) {
  for (const auto& copy : shard->copies) start(shard, copy);
}

// The set waits for this before it is closed.
Task<void> DriveSet::PlacedWriter::hand_on(std::shared_ptr<Shard> shard,
                                           std::shared_ptr<Copy> copy) {
  while (!shard->is_over && !copy->outcome && copy->next < shard->end()) {
    std::vector<Segment> segments{shard->segments[copy->next - shard->first]};
    const auto appended = co_await copy->writer->append(std::move(segments), shard->deadline);
    ++copy->next;
    if (!appended && !copy->outcome) copy->outcome = appended.error();
    if (!shard->is_whole && !copy->outcome) shard->let_go(copy->next);
    shard->progress.notify_all();
  }
  if (!shard->is_over && !copy->outcome && shard->is_complete) co_await finish_copy(shard, copy);
  copy->is_running = false;
}

Task<void> DriveSet::PlacedWriter::finish_copy(std::shared_ptr<Shard> shard,
                                               std::shared_ptr<Copy> copy) {
  Result<WriteId> stored = shard->stamp.write_id;
  if (shard->yields) {
    stored = co_await copy->writer->commit_unless_stored(shard->deadline);
  } else {
    const auto committed = co_await copy->writer->commit(shard->deadline);
    if (!committed) stored = committed.error();
  }
  copy->outcome = stored;
  shard->progress.notify_all();
  if (!shard->is_over || !stored) co_return;
  // Another drive was faster, and has the same shard.
  std::vector<ShardRemoval> removals{
      {static_cast<const ShardKey&>(shard->key), shard->stamp.generation, shard->stamp.write_id}};
  DriveSet& set = **shard->set;
  if (!set.takes_part(*copy->drive)) co_return;
  (void)co_await copy->drive->store->remove(std::move(removals), set.env_.clock.now() + 10s);
}

// ---- all of them

bool DriveSet::PlacedWriter::needs_another(const Shard& shard) {
  if (!shard.is_whole) return false;
  const DriveSet& set = **shard.set;
  return std::ranges::all_of(shard.copies, [&set](const auto& copy) {
    if (copy->outcome) return !*copy->outcome && is_of_drive(copy->outcome->error());
    return set.is_stalled(*copy->drive);
  });
}

// False: there is no other drive for it.
Task<bool> DriveSet::PlacedWriter::start_elsewhere(std::shared_ptr<Shard> shard) {
  DriveSet& set = **shard->set;
  SetInFlight in_flight{set.in_flight_, set.idle_};
  for (Drive* const drive : set.order_of(shard->key)) {
    const bool is_tried = std::ranges::any_of(
        shard->copies, [drive](const auto& copy) { return copy->drive == drive; });
    if (is_tried || !set.takes_part(*drive) || set.is_stalled(*drive)) continue;
    if (drive->part.is_leaving) continue;
    auto begun = co_await set.begin_on(drive, static_cast<const ShardKey&>(shard->key),
                                       shard->stamp, shard->apart, shard->deadline);
    if (!begun) continue;
    if (shard->is_over || !shard->is_whole || set.closed_) co_return false;
    // As long as more is to come, the first drive is not waited for.
    for (const auto& left : shard->copies) {
      if (!shard->is_complete && !left->outcome)
        left->outcome = make_error(ErrorCode::Unavailable, "timed out waiting for the drive");
    }
    auto copy = std::make_shared<Copy>();
    copy->drive = drive;
    copy->writer = std::move(begun->writer);
    copy->hold = std::move(begun->hold);
    shard->copies.push_back(copy);
    start(shard, copy);
    co_return true;
  }
  co_return false;
}

// `is_done` looks at one copy.
template <class Done>
Task<Result<void>> DriveSet::PlacedWriter::wait_until(std::shared_ptr<Shard> shard, Done is_done) {
  bool may_go_elsewhere = true;
  for (;;) {
    DriveSet* const set = *shard->set;
    if (set == nullptr) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
    if (std::ranges::any_of(shard->copies, is_done)) co_return Result<void>{};
    if (may_go_elsewhere && !set->closed_ && needs_another(*shard)) {
      may_go_elsewhere = co_await start_elsewhere(shard);
      continue;
    }
    const auto has_failed = [](const auto& copy) { return copy->outcome && !*copy->outcome; };
    if (std::ranges::all_of(shard->copies, has_failed)) {
      const auto retryable = std::ranges::find_if(shard->copies, [](const auto& copy) {
        return reason_of(*copy->outcome) == Reason::compaction_pending;
      });
      const auto& failed = retryable != shard->copies.end() ? *retryable : shard->copies.front();
      co_return failed->outcome->error();
    }
    const Instant now = set->env_.clock.now();
    if (now >= shard->deadline)
      co_return make_error(ErrorCode::TimedOut,
                           "timed out waiting for a drive to accept the shard");
    (void)co_await shard->progress.wait_until(std::min(shard->deadline, now + kLookInterval));
  }
}

Task<Result<void>> DriveSet::PlacedWriter::append(std::vector<Segment> segments, Instant deadline) {
  auto shard = shard_;
  shard->deadline = deadline;
  const auto has_taken_all = [shard](const std::shared_ptr<Copy>& copy) {
    return !copy->outcome && copy->next == shard->end();
  };
  for (auto next = segments.begin(); next != segments.end();) {
    const DriveSet* const set = *shard->set;
    if (set == nullptr || set->closed_)
      co_return make_error(ErrorCode::Unavailable, "the drives are closed");
    // Wait for the drive before exceeding the limit, while the shard can still move to another one.
    do {
      shard->add(std::move(*next++));
    } while (next != segments.end() && (!shard->is_whole || shard->can_keep(*next)));
    start_all(shard);
    PREDA_CO_CHECK(co_await wait_until(shard, has_taken_all));
  }
  co_return Result<void>{};
}

Task<Result<void>> DriveSet::PlacedWriter::commit(Instant deadline) {
  PREDA_CO_CHECK(co_await commit_as(this, false, deadline));
  co_return Result<void>{};
}

Task<Result<WriteId>> DriveSet::PlacedWriter::commit_unless_stored(Instant deadline) {
  co_return co_await commit_as(this, true, deadline);
}

// `writer` is of the caller, who waits for this.
Task<Result<WriteId>> DriveSet::PlacedWriter::commit_as(PlacedWriter* writer, bool yields,
                                                        Instant deadline) {
  auto shard = writer->shard_;
  DriveSet* const set = *shard->set;
  if (set == nullptr) co_return make_error(ErrorCode::Unavailable, "the drives are closed");
  PREDA_CO_TRY(const WriteId stored, co_await set->commit(*writer, yields, deadline));
  if (shard->apart.empty() || *shard->set == nullptr) co_return stored;
  // Of a chunk that is just being written, each shard tells its own.
  if (shard->stamp.generation.value() > 1)
    shard->drives = co_await set->drives_of(shard->key, shard->apart, deadline);
  shard->drives.push_back({shard->key.role, short_id(shard->stored_on->id)});
  co_return stored;
}

Task<Result<WriteId>> DriveSet::PlacedWriter::store(bool yields, Instant deadline) {
  auto shard = shard_;
  shard->deadline = deadline;
  shard->is_complete = true;
  shard->yields = yields;
  start_all(shard);
  const auto is_stored = [](const std::shared_ptr<Copy>& copy) {
    return copy->outcome && copy->outcome->has_value();
  };
  Result<WriteId> stored = shard->stamp.write_id;
  if (const auto waited = co_await wait_until(shard, is_stored); waited) {
    const auto& copy = *std::ranges::find_if(shard->copies, is_stored);
    shard->stored_on = copy->drive;
    shard->receipt = copy->writer->receipt();
    stored = *copy->outcome;
  } else {
    stored = waited.error();
  }
  shard->finish();
  co_return stored;
}

}  // namespace predastore::shard
