#include "repair/drives/new_shard_check.h"

#include <utility>
#include <vector>

#include "meta/client/requests.h"

namespace predastore::repair {
namespace {

constexpr Duration kNewShardsTimeout = 10s;
constexpr Duration kNewShardBatchTime = 1s;  // bounds the delay of a shutdown
constexpr std::size_t kStoredHashesMax = 200'000;
constexpr std::size_t kMissingPerBatchMax = 256;

std::size_t hash_of_entry(std::string_view entry) { return std::hash<std::string_view>{}(entry); }

}  // namespace

void NewShardCheck::note_stored(const NewShard& shard) {
  // Shards that never get a layout accumulate.
  if (stored_.size() >= kStoredHashesMax) stored_.clear();
  stored_.insert(hash_of_entry(shard.encode()));
}

Task<bool> NewShardCheck::detect_gap(NewShardCounts log) {
  has_backlog_ = false;
  if (path_.empty()) co_return false;
  if (!saved_) {
    const auto file = co_await read_file(env_.files, path_, sizeof(checked_));
    if (file) checked_ = Decoder{file->bytes()}.le<std::uint64_t>();
    saved_ = checked_;
  }
  // A metadata recovery restarts the log. If that goes unnoticed here, the recovery's full check
  // covers the skipped entries.
  if (checked_ > log.logged) checked_ = 0;
  if (checked_ >= log.confirmed) co_return false;
  checked_ = log.confirmed;
  co_return true;
}

Task<Result<void>> NewShardCheck::advance(NewShardCounts log) {
  if (path_.empty()) co_return Result<void>{};
  if (checked_ < log.logged) {
    PREDA_CO_CHECK(co_await check_batch());
  }
  has_backlog_ = checked_ < log.logged;
  if (saved_ != checked_) {
    Buffer count = Buffer::copy_of(Encoder{}.le(checked_).str());
    const auto written = co_await write_file_durably(env_.files, path_, std::move(count));
    // On a full disk the log must still shrink. The next start then checks all shards.
    if (written) saved_ = checked_;
  }
  if (checked_ == log.confirmed) co_return Result<void>{};
  meta::pb::ConfirmShards command;
  command.set_node(self_.value());
  command.set_count(checked_);
  auto submitting = meta_.submit(std::move(command), env_.clock.now() + kNewShardsTimeout);
  (void)co_await std::move(submitting);  // after a failure, the next call repeats it
  co_return Result<void>{};
}

Task<Result<void>> NewShardCheck::check_batch() {
  meta::pb::GetDriveMarks query;
  query.set_node(self_.value());
  query.set_first_new_shard(checked_ + 1);
  PREDA_CO_TRY(const meta::pb::DriveMarks marks,
               co_await meta_.fetch(std::move(query), env_.clock.now() + kNewShardsTimeout));
  const std::string_view entries = marks.new_shards();
  const std::size_t total = entries.size() / NewShard::kSizeBytes;
  if (total == 0) co_return make_error(ErrorCode::Unavailable, "the log of new shards has changed");
  const Instant until = env_.clock.now() + kNewShardBatchTime;
  std::vector<ShardKey> missing;
  std::size_t count = 0;
  while (count < total && missing.size() < kMissingPerBatchMax) {
    const std::string_view entry =
        entries.substr(count++ * NewShard::kSizeBytes, NewShard::kSizeBytes);
    if (stored_.erase(hash_of_entry(entry)) > 0) continue;
    const NewShard shard = NewShard::decode(entry);
    PREDA_CO_TRY(const bool is_lost, co_await is_missing(shard));
    if (is_lost) missing.push_back(shard.key);
    if (env_.clock.now() >= until) break;
  }
  if (!missing.empty()) {
    PREDA_CO_CHECK(
        co_await meta_.report_damage(std::move(missing), env_.clock.now() + kNewShardsTimeout));
  }
  checked_ += count;
  co_return Result<void>{};
}

// A shard that was deleted, replaced or moved to another node is not missing. One whose lookup
// fails counts as missing, which at worst causes a needless repair.
Task<Result<bool>> NewShardCheck::is_missing(NewShard shard) {
  const Instant deadline = env_.clock.now() + kNewShardsTimeout;
  const std::vector<DriveId> holders =
      co_await drives_.holders_of(shard.key, shard.write_id, deadline);
  if (!holders.empty()) co_return false;
  if (!drives_.is_whole())
    co_return make_error(ErrorCode::Unavailable, "a drive is offline or being opened");
  const auto item =
      co_await meta_.repair_item(shard.key.object_id, shard.key.chunk_index, deadline);
  if (!item && item.error().code == ErrorCode::NotFound) co_return false;
  if (!item) co_return item.error();
  if (shard.key.role.value() >= item->layout.places.size()) co_return false;
  const ShardPlace& place = item->layout.places[shard.key.role.value()];
  co_return place.node == self_&& place.write_id == shard.write_id;
}

}  // namespace predastore::repair
