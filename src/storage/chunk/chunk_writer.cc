#include <algorithm>
#include <utility>

#include "chunk/chunk_service.h"
#include "chunk/pool_state.h"
#include "chunk/write_attempt.h"

namespace predastore::chunk {
namespace {

// The first rewrite may only find out which nodes work.
constexpr int kRewritesMax = 2;
constexpr std::uint64_t kRewriteWindowStripes = 4;
constexpr Duration kRewriteTimeout = 30s;  // of the wait for a slot, and of each read

}  // namespace

std::size_t stripe_size_bytes(RsConfig rs) { return rs.data_shards * kSegmentSizeBytes; }

std::size_t write_quorum(RsConfig rs) {
  return std::size_t{rs.data_shards} + (rs.parity_shards >= 2 ? 1 : 0);
}

ChunkWriter::~ChunkWriter() {
  if (!attempt_->is_settled()) attempt_->abandon();
}

Task<Result<void>> ChunkWriter::write(Buffer bytes, Hold hold) {
  return WriteAttempt::write(attempt_, std::move(bytes), std::move(hold));
}

void ChunkWriter::abandon() { attempt_->abandon(); }

// The body cannot be read twice, so a chunk that lost too many shards on its way is read back from
// the others. Nothing refers to it yet: if the rewrite fails, so does the write.
Task<Result<ChunkLayout>> ChunkWriter::finish() {
  PREDA_CO_TRY(ChunkLayout layout, co_await WriteAttempt::finish(attempt_));
  for (int count = 0; count < kRewritesMax; ++count) {
    std::shared_ptr<WriteAttempt> next = attempt_->successor();
    if (next == nullptr) break;
    const std::shared_ptr<WriteAttempt> previous = std::exchange(attempt_, std::move(next));
    auto rewritten = co_await rewrite(std::move(layout));
    previous->abandon();
    if (!rewritten) {
      attempt_->abandon();
      co_return rewritten;
    }
    layout = *std::move(rewritten);
  }
  if (const Result<void> accepted = attempt_->check_result(); !accepted) {
    attempt_->abandon();
    co_return accepted.error();
  }
  co_return layout;
}

// A new shard replaces an old one of the same role at its commit, which follows the last read.
Task<Result<ChunkLayout>> ChunkWriter::rewrite(ChunkLayout source) {
  PREDA_CO_CHECK(attempt_->still_possible());
  ChunkService& service = attempt_->service;
  Clock& clock = service.env_.clock;
  Semaphore& slots = service.state_of(source.pool).rewrite_slots;
  const auto admitted = co_await slots.acquire(1, clock.now() + kRewriteTimeout);
  if (!admitted)
    co_return make_error(ErrorCode::Unavailable, "too many chunks are being rewritten");
  const SemaphoreHold slot{slots, 1};
  const std::uint64_t window = kRewriteWindowStripes * stripe_size_bytes(source.rs);
  for (std::uint64_t offset = 0; offset < source.size_bytes; offset += window) {
    const std::uint64_t size = std::min(window, source.size_bytes - offset);
    auto pieces = co_await service.read(source, offset, size, clock.now() + kRewriteTimeout);
    if (!pieces)
      co_return make_error(ErrorCode::Unavailable,
                           "failed to read back a chunk: " + pieces.error().to_string());
    for (Buffer& piece : *pieces) {
      PREDA_CO_CHECK(co_await write(std::move(piece), Hold{}));
    }
  }
  PREDA_CO_TRY(ChunkLayout layout, co_await WriteAttempt::finish(attempt_));
  if (layout.crc64nvme != source.crc64nvme)
    co_return make_error(ErrorCode::Unavailable, "a chunk was damaged before it was acknowledged");
  co_return layout;
}

}  // namespace predastore::chunk
