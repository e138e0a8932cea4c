#pragma once

#include <memory>
#include <vector>

#include "chunk/chunk_service.h"

namespace predastore::chunk {

// Writes one chunk entirely to the first of several pools that has space for it. A pool can turn
// out to be full after it has received data, so the writer keeps the bytes if it has memory for
// them. Otherwise it avoids a pool that is nearly full. The calls are those of ChunkWriter.
class OverflowWriter {
 public:
  struct Overflow {
    std::vector<ChunkTarget> targets;  // the same chunk in other pools, in order
    Hold memory;                       // for all bytes of the chunk; may be null
  };

  // `service` outlives this.
  OverflowWriter(ChunkService& service, Overflow overflow)
      : service_(service), overflow_(std::move(overflow)) {}

  Result<void> open(ChunkTarget target);  // must succeed before the other calls
  Task<Result<void>> write(Buffer bytes, Hold hold);
  Task<Result<ChunkLayout>> finish();
  void abandon() { writer_->abandon(); }

 private:
  bool should_skip(const ChunkTarget& target) const;
  bool has_usable_overflow() const;
  ChunkTarget pop_target();
  Task<Result<void>> write_or_overflow(Buffer bytes, Hold hold);
  Task<Result<ChunkLayout>> finish_or_overflow();
  Task<Result<void>> recover(Error error);

  ChunkService& service_;
  Overflow overflow_;  // with the targets that were not tried yet
  Pool pool_;
  std::size_t caller_stripe_bytes_ = 0;  // of the first target
  std::size_t stripe_bytes_ = 0;         // of the current one
  std::uint64_t size_bytes_ = 0;
  std::unique_ptr<ChunkWriter> writer_;
  std::vector<Buffer> kept_;
};

}  // namespace predastore::chunk
