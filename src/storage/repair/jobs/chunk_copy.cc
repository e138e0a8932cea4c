#include "repair/jobs/chunk_copy.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "digest/crc.h"

namespace predastore::repair {
namespace {

constexpr std::uint64_t kCopyWindowBytes = 256U << 10;  // read at a time, and paced
constexpr Duration kCopyWindowTimeout = 30s;
constexpr Duration kCopyLookupTimeout = 10s;

}  // namespace

Task<Result<CopiedChunk>> execute_copy_order(Environment env, meta::MetaService* meta,
                                             chunk::ChunkService* chunks, CopyOrder order) {
  PREDA_CO_TRY(ChunkLayout source, co_await meta->get_layout(order.source, order.target.chunk_index,
                                                             env.clock.now() + kCopyLookupTimeout));
  order.target.pool = source.pool;
  if (order.target.ring_epoch != source.ring_epoch) {
    PREDA_CO_TRY(const RingRecord ring, co_await meta->ring(order.target.ring_epoch,
                                                            env.clock.now() + kCopyLookupTimeout));
    order.target.pool = ring.pool;
  }
  ChunkCopy copy{env, *chunks, nullptr, std::move(order)};
  co_return co_await copy.run(std::move(source));
}

Task<Result<CopiedChunk>> ChunkCopy::run(ChunkLayout source) {
  PREDA_CO_TRY(const std::unique_ptr<chunk::ChunkWriter> writer, chunks_.create(order_.target));
  Result<void> written = co_await copy_bytes(source, *writer);
  co_return co_await finish(std::move(written), *writer);
}

Task<Result<CopiedChunk>> ChunkCopy::run_inline(Buffer bytes) {
  const std::uint64_t size = bytes.size();
  std::vector<Buffer> pieces{bytes};
  co_await hash(std::move(pieces));
  PREDA_CO_TRY(const std::unique_ptr<chunk::ChunkWriter> writer, chunks_.create(order_.target));
  Result<void> written = co_await writer->write(std::move(bytes), chunk::Hold{});
  if (written) written = co_await pace(size);
  co_return co_await finish(std::move(written), *writer);
}

Task<Result<CopiedChunk>> ChunkCopy::finish(Result<void> written, chunk::ChunkWriter& writer) {
  if (!written) {
    writer.abandon();
    co_return written.error();
  }
  CopiedChunk copied;
  PREDA_CO_TRY(copied.layout, co_await writer.finish());
  copied.md5 = order_.md5;
  co_return copied;
}

Task<Result<void>> ChunkCopy::copy_bytes(const ChunkLayout& source, chunk::ChunkWriter& writer) {
  std::uint64_t crc64nvme = 0;
  // Whole stripes of the old scheme, so that no segment is read twice.
  const std::uint64_t old_stripe = chunk::stripe_size_bytes(source.rs);
  const std::uint64_t window =
      std::max<std::uint64_t>(1, kCopyWindowBytes / old_stripe) * old_stripe;
  for (std::uint64_t offset = 0; offset < source.size_bytes; offset += window) {
    const std::uint64_t size = std::min(window, source.size_bytes - offset);
    const Instant deadline = env_.clock.now() + kCopyWindowTimeout;
    PREDA_CO_TRY(std::vector<Buffer> pieces, co_await chunks_.read(source, offset, size, deadline));
    co_await hash(pieces);
    std::uint64_t left = source.size_bytes - offset;
    for (Buffer& piece : pieces) {
      const std::size_t piece_size = piece.size();
      crc64nvme = digest::crc64nvme(piece, crc64nvme);
      // Verify before the last bytes are handed over.
      if (piece_size == left && crc64nvme != source.crc64nvme)
        co_return make_error(ErrorCode::Corruption, "chunk checksum mismatch");
      PREDA_CO_CHECK(co_await writer.write(std::move(piece), chunk::Hold{}));
      left -= piece_size;
    }
    PREDA_CO_CHECK(co_await pace(size));
  }
  co_return Result<void>{};
}

Task<Result<void>> ChunkCopy::pace(std::uint64_t size_bytes) {
  if (control_ == nullptr) co_return Result<void>{};
  co_return co_await control_->step(bytes_with_parity(size_bytes, order_.target.rs));
}

// Runs in the thread pool, which keeps the pieces alive.
Task<void> ChunkCopy::hash(std::vector<Buffer> pieces) {
  std::function<void()> work = [this, held = std::move(pieces)] {
    for (const Buffer& piece : held) order_.md5.update(ByteSpan{piece});
  };
  co_await run_blocking_void(env_.blocking, std::move(work));
}

}  // namespace predastore::repair
