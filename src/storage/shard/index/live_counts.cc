#include "shard/index/live_counts.h"

#include <utility>

#include "base/codec.h"

namespace predastore::shard {
namespace {

constexpr std::string_view kLiveMarkKey = "live";
constexpr std::string_view kLiveCountPrefix = "live/";
constexpr std::size_t kLiveCountsPerBatch = 1000;

struct LiveCount {
  std::uint64_t bytes = 0;
  std::uint64_t records = 0;
};

std::string live_count_key(ShardFileId id) {
  Encoder encoder;
  encoder.raw(as_bytes(kLiveCountPrefix)).be(id.value());
  return std::move(encoder).take();
}

// None: the count is damaged, or has become negative.
std::optional<LiveCount> decode_live_count(std::string_view value) {
  const auto numbers = decode_numbers(value);
  if (!numbers || numbers->size() != 2) return std::nullopt;
  const LiveCount count{numbers->front(), numbers->back()};
  if (!std::in_range<std::int64_t>(count.bytes | count.records)) return std::nullopt;
  return count;
}

}  // namespace

void LiveChanges::count(const IndexEntry& entry, std::int64_t sign) {
  const auto add_to = [&](ShardFileId id, std::uint32_t records, std::uint64_t bytes) {
    Change& change = changes_[id];
    change.bytes += sign * static_cast<std::int64_t>(bytes);
    change.records += sign * records;
  };
  for (const Extent& extent : entry.extents)
    add_to(extent.file_id, extent.count, extent.count * extent.record_size_bytes());
  add_to(entry.commit_file_id, 1, segment::kRecordHeaderSizeBytes);
}

Result<void> LiveChanges::move_to(kv::KeyValueStore& index, kv::Batch& batch) {
  for (const auto& [id, change] : std::exchange(changes_, {})) {
    std::string key = live_count_key(id);
    PREDA_TRY(const auto value, index.get(kStateFamily, key));
    if (value && change.bytes == 0 && change.records == 0) continue;
    const std::optional<LiveCount> stored = value ? decode_live_count(*value) : LiveCount{};
    if (!stored) continue;  // it stays invalid, so the next opening counts the entries
    batch.put(kStateFamily, std::move(key),
              encode_numbers({stored->bytes + static_cast<std::uint64_t>(change.bytes),
                              stored->records + static_cast<std::uint64_t>(change.records)}));
  }
  return {};
}

Result<void> LiveChanges::write_with(kv::KeyValueStore& index, kv::Batch& batch) {
  PREDA_CHECK(move_to(index, batch));
  return index.write(std::exchange(batch, kv::Batch{}));
}

void erase_live_count(kv::Batch& batch, ShardFileId id) {
  batch.erase(kStateFamily, live_count_key(id));
}

void put_live_mark(kv::Batch& batch, Sequence last_decision) {
  batch.put(kStateFamily, std::string{kLiveMarkKey}, encode_numbers({last_decision.value()}));
}

Result<bool> has_live_mark(kv::KeyValueStore& index, Sequence last_decision) {
  PREDA_TRY(const auto value, index.get(kStateFamily, kLiveMarkKey));
  return value == encode_numbers({last_decision.value()});
}

Result<std::optional<FileUsage>> load_live_counts(kv::KeyValueStore& index, Sequence last_decision,
                                                  FileUsage sizes,
                                                  const std::set<ShardFileId>& unlisted) {
  using Loaded = std::optional<FileUsage>;
  PREDA_TRY(const bool is_current, has_live_mark(index, last_decision));
  if (!is_current) return Loaded{};
  std::size_t covered_count = 0;
  for (const ShardFileId id : unlisted) covered_count += sizes.contains(id) ? 1 : 0;
  const auto rows = index.iterate(kStateFamily);
  for (rows->seek(kLiveCountPrefix); rows->valid(); rows->next()) {
    if (!rows->key().starts_with(kLiveCountPrefix)) break;
    Decoder decoder{as_bytes(rows->key().substr(kLiveCountPrefix.size()))};
    const ShardFileId id{decoder.be<std::uint64_t>()};
    const auto count = decode_live_count(rows->value());
    if (!decoder.finished() || !count || !sizes.contains(id)) return Loaded{};
    sizes.set_live(id, {.live_bytes = count->bytes, .live_record_count = count->records});
    if (!unlisted.contains(id)) ++covered_count;
  }
  PREDA_CHECK(rows->status());
  return covered_count == sizes.file_count() ? Loaded{std::move(sizes)} : Loaded{};
}

Result<void> store_live_counts(kv::KeyValueStore& index, Sequence last_decision,
                               const FileUsage& usage) {
  kv::Batch batch;
  const auto write_if_full = [&]() -> Result<void> {
    if (batch.operations().size() < kLiveCountsPerBatch) return {};
    return index.write(std::exchange(batch, kv::Batch{}));
  };
  batch.erase(kStateFamily, std::string{kLiveMarkKey});
  const auto rows = index.iterate(kStateFamily);
  for (rows->seek(kLiveCountPrefix); rows->valid(); rows->next()) {
    if (!rows->key().starts_with(kLiveCountPrefix)) break;
    batch.erase(kStateFamily, std::string{rows->key()});
    PREDA_CHECK(write_if_full());
  }
  PREDA_CHECK(rows->status());
  for (auto id = usage.next_file({}); id; id = usage.next_file(id)) {
    const FileUsage::File file = usage.get(*id);
    batch.put(kStateFamily, live_count_key(*id),
              encode_numbers({file.live_bytes, file.live_record_count}));
    PREDA_CHECK(write_if_full());
  }
  put_live_mark(batch, last_decision);
  return index.write(batch);
}

}  // namespace predastore::shard
