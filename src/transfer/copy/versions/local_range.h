#pragma once

#include <algorithm>
#include <utility>

#include "copy/source/source.h"
#include "object/object_store.h"

namespace predastore::copy {

// Reads a range of a local version on demand.
class LocalRange : public SourceBody, private object::BodySink {
 public:
  LocalRange(object::ObjectReader& reader, std::uint64_t first_byte, std::uint64_t size_bytes)
      : reader_(reader), next_(first_byte), end_(first_byte + size_bytes) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    if (unread_.empty() && next_ < end_) {
      const ByteRange range{next_, std::min(end_, next_ + kWindowBytes) - 1};
      PREDA_CO_CHECK(co_await reader_.send(range, *this));
      next_ = range.last + 1;
      unread_ = std::exchange(received_, {}).flatten();
    }
    const std::size_t size_bytes = std::min(max_bytes, unread_.size());
    co_return std::exchange(unread_, unread_.slice(size_bytes)).slice(0, size_bytes);
  }

 private:
  static constexpr std::uint64_t kWindowBytes = std::uint64_t{2} << 20;

  Task<Result<void>> write(Buffer bytes) override {
    received_.append(std::move(bytes));
    co_return Result<void>{};
  }

  object::ObjectReader& reader_;
  std::uint64_t next_;
  std::uint64_t end_;
  BufferChain received_;
  Buffer unread_;
};

// Local data in place of the source's.
class ReusedRange final : public LocalRange {
 public:
  using LocalRange::LocalRange;
  bool is_transferred() const override { return false; }
};

}  // namespace predastore::copy
