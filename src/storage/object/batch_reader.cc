#include "object/batch_reader.h"

#include <algorithm>
#include <utility>

#include "object/client_pace.h"

namespace predastore::object {

Task<Result<Buffer>> BatchReader::read(std::size_t max_bytes, Position position) {
  if (buffered_.empty()) {
    std::size_t wanted_bytes = max_bytes;
    if (keeps_up_ && position == Position::stripe_start) wanted_bytes = reserve_batch(max_bytes);
    const Instant started = clock_.now();
    PREDA_CO_TRY(buffered_, co_await body_.read(wanted_bytes));
    received_bytes_ += buffered_.size();
    keeps_up_ = keeps_up(buffered_.size(), clock_.now() - started);
    // The stripes of an incomplete batch would keep its whole buffer alive, which is not charged.
    if (!keeps_up_ && wanted_bytes > std::max(max_bytes, buffered_.size()))
      buffered_ = Buffer::copy_of(buffered_.bytes());
  }
  Buffer piece = std::exchange(buffered_, {});
  if (piece.size() > max_bytes) {
    buffered_ = piece.slice(max_bytes);
    co_return piece.slice(0, max_bytes);
  }
  budget_hold_.release();
  quota_hold_.release();
  co_return piece;
}

// Returns the size of the next read: complete stripes, which need no copy, or the rest of the body.
std::size_t BatchReader::reserve_batch(std::size_t stripe_bytes) {
  const std::uint64_t announced = body_.size_bytes().value_or(0);
  const std::uint64_t remaining = announced - std::min(announced, received_bytes_);
  const std::size_t size_bytes =
      std::min<std::uint64_t>(kBatchBytes / stripe_bytes * stripe_bytes, remaining);
  if (size_bytes <= stripe_bytes) return stripe_bytes;
  auto quota = quota_.try_acquire(size_bytes);
  if (!quota) return stripe_bytes;
  auto memory = budget_.try_acquire(size_bytes);
  if (!memory) return stripe_bytes;
  quota_hold_ = std::move(*quota);
  budget_hold_ = std::move(*memory);
  return size_bytes;
}

}  // namespace predastore::object
