#include "replication/push/content.h"

#include <algorithm>
#include <utility>

#include "copy/versions/local_range.h"
#include "digest/hash.h"

namespace predastore::push {
namespace {

constexpr std::uint64_t kLocalReadBytes = std::uint64_t{2} << 20;

// Applies the rate limit, and aborts the request once the order is cancelled.
class PartBody final : public outbound::Body {
 public:
  PartBody(copy::OrderScope& scope, object::ObjectReader& reader, std::uint64_t first_byte,
           std::uint64_t size_bytes)
      : scope_(scope), range_(reader, first_byte, size_bytes) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    PREDA_CO_TRY(Buffer piece, co_await scope_.read(range_, max_bytes));
    PREDA_CO_CHECK(scope_.check_wanted());
    co_return piece;
  }

 private:
  copy::OrderScope& scope_;
  copy::LocalRange range_;
};

}  // namespace

std::unique_ptr<outbound::Body> LocalContent::open(copy::SourcePart range) {
  return std::make_unique<PartBody>(scope_, reader_, range.first_byte, range.size_bytes);
}

Task<Result<std::string>> LocalContent::compute_md5(copy::SourcePart range) {
  copy::LocalRange bytes{reader_, range.first_byte, range.size_bytes};
  digest::Md5 md5;
  for (;;) {
    PREDA_CO_CHECK(scope_.check_wanted());
    PREDA_CO_TRY(const Buffer piece, copy::from_source(co_await bytes.read(kLocalReadBytes)));
    if (piece.empty()) break;
    const auto hash = [&md5, &piece] { md5.update(piece.text()); };
    co_await run_blocking(scope_.local().env.blocking, hash);
  }
  co_return md5.finish();
}

}  // namespace predastore::push
