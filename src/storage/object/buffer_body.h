#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "object/object_store.h"

namespace predastore::object {

// A body that is already in memory.
class BufferBody final : public BodySource {
 public:
  explicit BufferBody(Buffer bytes, ObjectChecksum verified = {})
      : rest_(std::move(bytes)), size_bytes_(rest_.size()), checksum_(std::move(verified)) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    Buffer piece = rest_.slice(0, std::min(max_bytes, rest_.size()));
    rest_ = rest_.slice(piece.size());
    co_return piece;
  }
  std::optional<std::uint64_t> size_bytes() const override { return size_bytes_; }
  ObjectChecksum checksum() const override { return checksum_; }

 private:
  Buffer rest_;
  std::uint64_t size_bytes_;
  ObjectChecksum checksum_;
};

}  // namespace predastore::object
