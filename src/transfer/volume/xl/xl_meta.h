#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "volume/volume.h"

namespace predastore::volume {

struct Layout {
  std::string directory{};  // of the part files, beside xl.meta
  std::uint64_t data_shards = 0;
  std::uint64_t parity_shards = 0;
  std::uint64_t block_bytes = 0;
  friend bool operator==(const Layout&, const Layout&) = default;
};

struct Extent {
  std::uint64_t offset_bytes = 0;
  std::uint64_t size_bytes = 0;
};

// One drive's record of a version. The layout of an object without an obstacle is valid.
struct XlRecord {
  Version version{};
  Layout layout{};
  bool is_deleted = false;               // it only awaits its removal from a tier or a replica
  std::uint64_t shard = 0;               // from 0
  std::optional<Extent> inline_shard{};  // within xl.meta
};

// Reads the file in pieces, because the shards of small objects can make it very large.
using ExtentReader = std::function<Result<std::string>(Extent extent)>;

// Newest first. With an id, only that version. Corruption, or Unsupported for an unknown format.
Result<std::vector<XlRecord>> parse_xl_meta(const ExtentReader& read, std::uint64_t file_bytes,
                                            std::string_view id = {});
// The part of the file that its checksum covers.
Result<std::vector<XlRecord>> parse_xl_records(std::string_view bytes, std::string_view id = {});

// Adds the headers of a stored checksum, or kUnknownChecksumHeader.
inline constexpr const char* kUnknownChecksumHeader = "x-amz-checksum-unknown";
void set_checksum(Version& version, std::string_view bytes);

}  // namespace predastore::volume
