#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/buffer.h"
#include "base/result.h"

namespace predastore::volume {

// Returns at least one byte from this offset on.
using BlockReader = std::function<Result<Buffer>(std::uint64_t offset_bytes)>;

// Reads exact ranges of a stream that arrives in blocks, and keeps the last block.
class ByteWindow {
 public:
  ByteWindow(BlockReader read, std::uint64_t size_bytes)
      : read_(std::move(read)), size_bytes_(size_bytes) {}
  explicit ByteWindow(const Buffer& all)
      : ByteWindow([all](std::uint64_t offset) { return all.slice(offset); }, all.size()) {}

  std::uint64_t size_bytes() const { return size_bytes_; }

  Result<std::string> read(std::uint64_t offset_bytes, std::size_t count) {
    if (offset_bytes > size_bytes_ || count > size_bytes_ - offset_bytes)
      return make_error(ErrorCode::Corruption, "the stored data is truncated");
    std::string bytes;
    bytes.reserve(count);
    while (bytes.size() < count) {
      const std::uint64_t at = offset_bytes + bytes.size();
      if (at < block_offset_ || at - block_offset_ >= block_.size()) {
        PREDA_TRY(block_, read_(at));
        PREDA_ASSERT(!block_.empty());
        block_offset_ = at;
      }
      bytes += block_.text().substr(at - block_offset_, count - bytes.size());
    }
    return bytes;
  }

 private:
  BlockReader read_;
  std::uint64_t size_bytes_;
  Buffer block_;
  std::uint64_t block_offset_ = 0;
};

// Of at most four bytes.
inline std::uint32_t from_little_endian(std::string_view bytes) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    value |= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  return value;
}

inline std::string to_little_endian(std::uint32_t value) {
  std::string bytes;
  for (unsigned shift = 0; shift < 32; shift += 8) bytes += static_cast<char>(value >> shift);
  return bytes;
}

}  // namespace predastore::volume
