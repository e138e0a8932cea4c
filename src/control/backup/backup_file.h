#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "model/feature_level.h"
#include "model/ids.h"

// A backup of the metadata as one file (docs/internals/formats/metadata_backup.md). Little-endian:
//
//   file   := "PSMB" version:u32 (1) block*            the first block is the head, the last the
//   end block  := kind:u8 codec:u8 logicalLength:u32 storedLength:u32 crc32:u32 payload head   :=
//   level:u32 cluster:16 index:u64 term:u64 madeMs:u64 levelBuild:string build:string records:=
//   family:string (key:string value:string)*   family by name; keys in order end    :=
//   recordCount:u64 kind   := 1 head, 2 records, 3 end codec  := as of segments: 0 raw, 3 zstd
//
// The CRC covers the stored payload and goes on from the one of the block before, so that a block
// that is missing, doubled, moved or of another file is found.
namespace predastore::backup {

struct BackupHead {
  ClusterId cluster;
  FeatureLevel level = FeatureLevel::first;
  std::string level_build;  // that brought the level; empty at the first
  std::uint64_t index = 0;  // of the last entry of the metadata log that is in it
  std::uint64_t term = 0;
  std::uint64_t made_ms = 0;  // since 1970
  std::string build;          // that made it
  friend bool operator==(const BackupHead&, const BackupHead&) = default;
};

// Makes the bytes of a file, piece by piece.
class BackupEncoder {
 public:
  // What later blocks need to know about the earlier ones.
  struct Totals {
    std::uint64_t record_count = 0;
    std::uint32_t crc32 = 0;
  };
  explicit BackupEncoder(const BackupHead& head);
  // Continues a file after end_block().
  explicit BackupEncoder(Totals totals)
      : record_count_(totals.record_count), crc32_(totals.crc32) {}
  Totals end_block();
  void add(std::string_view family, std::string_view key, std::string_view value);
  void finish();                                    // nothing is added any more
  std::size_t size() const { return out_.size(); }  // of what take() would give
  std::string take();

 private:
  void add_block(std::uint8_t kind, std::string payload);
  void end_records();

  std::string out_;
  std::string family_;   // of `records_`
  std::string records_;  // of the block that is being filled; empty: none
  std::uint64_t record_count_ = 0;
  std::uint32_t crc32_ = 0;
};

// What a file holds, block by block, believing none of it: Corruption for what no encoder made,
// Unsupported for a later version. A file is whole only when is_at_end().
class BackupDecoder {
 public:
  struct Record {
    std::string key;
    std::string value;
  };
  struct Block {
    std::string family;  // empty: of the head, or the end
    std::vector<Record> records;
  };
  static constexpr std::size_t kFileHeadBytes = 8;
  static constexpr std::size_t kBlockHeadBytes = 14;

  Result<void> begin(ByteSpan file_head);
  // How long the payload is that follows a block's head.
  Result<std::size_t> begin_block(ByteSpan block_head);
  Result<Block> end_block(Buffer payload);

  const std::optional<BackupHead>& head() const { return head_; }  // after the first block
  std::uint64_t record_count() const { return record_count_; }
  bool is_at_end() const { return is_at_end_; }

 private:
  Result<void> read_head(ByteSpan payload);
  Result<Block> read_records(ByteSpan payload);

  std::optional<BackupHead> head_;
  std::uint8_t kind_ = 0;
  std::uint8_t codec_ = 0;
  std::uint32_t logical_size_bytes_ = 0;
  std::uint32_t stored_size_bytes_ = 0;
  std::uint32_t expected_crc32_ = 0;
  std::uint32_t crc32_ = 0;
  std::uint64_t record_count_ = 0;
  bool is_at_end_ = false;
};

}  // namespace predastore::backup
