#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "env/file.h"
#include "segment/checksum.h"
#include "segment/record.h"
#include "shard/index/shard_index.h"
#include "shard/local_shards.h"
#include "shard/store/read_lease.h"
#include "shard/store/shard_file.h"

namespace predastore::shard {

// Reads adjacent extents with one request and verifies their records, on any loop. The caller
// waits, and keeps the arguments alive.
class CheckedPiece {
 public:
  CheckedPiece(File& file, const ShardKey& key, const IndexEntry& entry,
               std::span<const Extent> extents, bool is_checked_whole)
      : file_(file),
        key_(key),
        entry_(entry),
        extents_(extents),
        is_checked_whole_(is_checked_whole) {}

  // Appends to `records`, which the caller must discard after a failure or damage.
  Task<void> read(ReadHints hints, LocalShards::Records& records) {
    const std::uint64_t begin = extents_.front().offset_bytes / kDiskBlockBytes * kDiskBlockBytes;
    const std::uint64_t end = round_up_to_block(end_of(extents_.back()));
    auto blocks = co_await file_.read_hinted(begin, static_cast<std::size_t>(end - begin), hints);
    if (!blocks) {
      failure = blocks.error();
      co_return;
    }
    for (const Extent& extent : extents_) {
      if (begin + blocks->size() < end_of(extent)) {
        damage = "a shard file is truncated";
        damaged_at = extent.offset_bytes / kDiskBlockBytes * kDiskBlockBytes;
        co_return;
      }
      Buffer bytes =
          blocks->slice(extent.offset_bytes - begin, end_of(extent) - extent.offset_bytes);
      if (!check(extent, bytes, records.crc32)) co_return;
      records.bytes.append(std::move(bytes));
    }
  }

  std::optional<Error> failure;  // of the call
  const char* damage = nullptr;  // of what was read
  std::uint64_t damaged_at = 0;

 private:
  bool check(const Extent& extent, ByteSpan bytes, std::uint32_t& headers_crc32) {
    for (std::uint32_t i = 0; i < extent.count; ++i) {
      const std::size_t at = static_cast<std::size_t>(i * extent.record_size_bytes());
      const ByteSpan record = bytes.subspan(at);
      const auto header = segment::decode_record_header(record);
      if (!header || !is_expected(*header, extent, i) || !is_good(*header, record)) {
        damage = "damaged segment";
        damaged_at = extent.offset_bytes + at;
        return false;
      }
      headers_crc32 = segment::crc32(record.first(segment::kRecordHeaderSizeBytes), headers_crc32);
    }
    return true;
  }
  // An intact record of another shard or position is damage too.
  bool is_expected(const segment::RecordHeader& header, const Extent& extent,
                   std::uint32_t i) const {
    return header.kind == segment::RecordKind::segment && header.key == key_ &&
           header.write_id == entry_.stamp.write_id &&
           header.generation == entry_.stamp.generation &&
           header.segment_index.value() == extent.first + i && header.file_id == extent.file_id &&
           header.own_offset_bytes == extent.offset_bytes + i * extent.record_size_bytes() &&
           header.stored_size_bytes == extent.stored_size_bytes &&
           header.logical_size_bytes == extent.logical_size_bytes;
  }
  bool is_good(const segment::RecordHeader& header, ByteSpan record) const {
    return !is_checked_whole_ ||
           segment::is_payload_good(
               header, record.subspan(segment::kRecordHeaderSizeBytes, header.stored_size_bytes));
  }

  File& file_;
  const ShardKey& key_;
  const IndexEntry& entry_;
  const std::span<const Extent> extents_;
  const bool is_checked_whole_;
};

}  // namespace predastore::shard
