#pragma once

#include <cstdint>
#include <optional>

#include "env/file.h"
#include "segment/checksum.h"
#include "segment/record.h"
#include "shard/index/shard_index.h"
#include "shard/store/shard_file.h"

namespace predastore::shard {

// Reads a run of records and checks them, on whichever loop is to have their bytes. What it refers
// to is of the caller, who waits.
class CheckedPiece {
 public:
  CheckedPiece(File& file, const ShardKey& key, const IndexEntry& entry, const Extent& extent,
               bool is_checked_whole, std::uint32_t headers_before)
      : headers_crc32(headers_before),
        file_(file),
        key_(key),
        entry_(entry),
        extent_(extent),
        is_checked_whole_(is_checked_whole) {}

  Task<void> read(ReadHints hints) {
    const std::uint64_t size_bytes = extent_.count * extent_.record_size_bytes();
    const std::uint64_t begin = extent_.offset_bytes / kDiskBlockBytes * kDiskBlockBytes;
    const std::uint64_t end = round_up_to_block(extent_.offset_bytes + size_bytes);
    auto blocks = co_await file_.read_hinted(begin, static_cast<std::size_t>(end - begin), hints);
    const std::size_t skip = static_cast<std::size_t>(extent_.offset_bytes - begin);
    if (!blocks) {
      failure = blocks.error();
    } else if (blocks->size() < skip + size_bytes) {
      damage = "a shard file is truncated";
      damaged_at = begin;
    } else {
      bytes = blocks->slice(skip, static_cast<std::size_t>(size_bytes));
      check();
    }
  }

  Buffer bytes;
  std::uint32_t headers_crc32;   // with those before
  std::optional<Error> failure;  // of the call
  const char* damage = nullptr;  // of what was read
  std::uint64_t damaged_at = 0;

 private:
  void check() {
    for (std::uint32_t i = 0; i < extent_.count; ++i) {
      const std::size_t at = static_cast<std::size_t>(i * extent_.record_size_bytes());
      const ByteSpan record = bytes.bytes().subspan(at);
      const auto header = segment::decode_record_header(record);
      if (!header || !is_expected(*header, i) || !is_good(*header, record)) {
        damage = "damaged segment";
        damaged_at = extent_.offset_bytes + at;
        return;
      }
      headers_crc32 = segment::crc32(record.first(segment::kRecordHeaderSizeBytes), headers_crc32);
    }
  }
  // A read never believes the disk: a good record of something else in this place is damage as
  // well.
  bool is_expected(const segment::RecordHeader& header, std::uint32_t i) const {
    return header.kind == segment::RecordKind::segment && header.key == key_ &&
           header.write_id == entry_.stamp.write_id &&
           header.generation == entry_.stamp.generation &&
           header.segment_index.value() == extent_.first + i && header.file_id == extent_.file_id &&
           header.own_offset_bytes == extent_.offset_bytes + i * extent_.record_size_bytes() &&
           header.stored_size_bytes == extent_.stored_size_bytes &&
           header.logical_size_bytes == extent_.logical_size_bytes;
  }
  bool is_good(const segment::RecordHeader& header, ByteSpan record) const {
    return !is_checked_whole_ ||
           segment::is_payload_good(
               header, record.subspan(segment::kRecordHeaderSizeBytes, extent_.stored_size_bytes));
  }

  File& file_;
  const ShardKey& key_;
  const IndexEntry& entry_;
  const Extent& extent_;
  const bool is_checked_whole_;
};

}  // namespace predastore::shard
