#include "s3/throttling/paced_exchange.h"

#include <algorithm>

namespace predastore::s3 {

Task<Result<void>> PacedExchange::write(BufferChain chain) {
  if (bandwidth_ != nullptr && !chain.empty()) return write_slices(std::move(chain));
  count(chain.size());
  return inner_.write(std::move(chain));
}

Task<Result<Buffer>> PacedExchange::read(std::size_t max_bytes) {
  const std::size_t size_bytes =
      bandwidth_ == nullptr ? max_bytes : std::min(max_bytes, slice_bytes());
  Result<Buffer> piece = co_await inner_.body().read(size_bytes);
  if (!piece || piece->empty()) co_return piece;
  count(piece->size());
  if (bandwidth_ != nullptr) co_await wait_for(piece->size());
  co_return piece;
}

Task<Result<void>> PacedExchange::write_slices(BufferChain chain) {
  for (const Buffer& buffer : chain.buffers()) {
    for (std::size_t offset = 0; offset < buffer.size();) {
      BufferChain slice{buffer.slice(offset, std::min(buffer.size() - offset, slice_bytes()))};
      offset += slice.size();
      co_await wait_for(slice.size());
      count(slice.size());
      PREDA_CO_CHECK(co_await inner_.write(std::move(slice)));
    }
  }
  co_return Result<void>{};
}

Task<void> PacedExchange::wait_for(std::size_t size_bytes) {
  const Instant now = clock_.now();
  return delay_until(bandwidth_ == nullptr ? now : bandwidth_->reserve(size_bytes, now));
}

Task<void> PacedExchange::delay_until(Instant due) {
  if (due <= clock_.now()) co_return;
  if (on_delay_) std::exchange(on_delay_, nullptr)();
  co_await sleep_until(clock_, due);
}

// Small requests stay below the step, and are counted once, when they finish.
void PacedExchange::count(std::size_t size_bytes) {
  constexpr std::uint64_t kStepBytes = 64 * 1024;
  unreported_bytes_ += size_bytes;
  if (on_bytes_ && unreported_bytes_ >= kStepBytes) on_bytes_(std::exchange(unreported_bytes_, 0));
}

// Slices of 20 ms keep all transfers of a user moving, so that none of them times out.
std::size_t PacedExchange::slice_bytes() const {
  return std::clamp<std::size_t>(bandwidth_->rate() / 50, 1, std::size_t{1} << 20);
}

}  // namespace predastore::s3
