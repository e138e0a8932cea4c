#pragma once

#include "volume/encoding/byte_window.h"

// S2 extends Snappy's block and framing formats by larger blocks and repeated offsets, which
// libsnappy rejects.
namespace predastore::volume {

inline constexpr std::size_t kS2BlockMaxBytes = 4U << 20;

// Corruption if the block is invalid, or yields more than kS2BlockMaxBytes.
Result<std::string> decompress_s2_block(std::string_view block);

// A framed stream that must yield exactly `size_bytes`. Reading backwards restarts it.
class S2Stream {
 public:
  S2Stream(ByteWindow stored, std::uint64_t size_bytes)
      : stored_(std::move(stored)), size_bytes_(size_bytes) {}

  // From an offset below `size_bytes` to the end of its block.
  Result<Buffer> read(std::uint64_t offset_bytes);

 private:
  Result<std::string> next_chunk();  // empty for a chunk without data

  ByteWindow stored_;
  std::uint64_t size_bytes_;
  std::uint64_t stored_offset_ = 0;  // both are of the next chunk
  std::uint64_t plain_offset_ = 0;
};

}  // namespace predastore::volume
