#include "copy/orders/order_scope.h"

#include <algorithm>
#include <utility>

#include "base/reason.h"

namespace predastore::copy {
namespace {

constexpr Duration kOrderCallTimeout = 30s;
constexpr Duration kHeldOrderPollInterval = 100ms;
constexpr std::uint64_t kLargeTransferWeight = 2;
constexpr std::uint64_t kPacedReadMinBytes = 1024;

}  // namespace

OrderScope::OrderScope(LocalStore store, WorkerLimits& limits, std::shared_ptr<Source> source,
                       OrderContext context)
    : local_(std::move(store)),
      limits_(limits),
      source_(std::move(source)),
      context_(std::move(context)),
      lease_end_(local_.env.clock.now() + kOrderLease) {}

Instant OrderScope::deadline() const { return local_.env.clock.now() + kOrderCallTimeout; }

meta::WriteDeadline OrderScope::write_deadline() const {
  meta::WriteDeadline write{deadline()};
  write.incarnation = Incarnation{context_.incarnation};
  write.import_epoch = ImportEpoch{context_.import_epoch};
  return write;
}

Task<Result<SemaphoreHold>> OrderScope::admit(std::uint64_t size_bytes) {
  PREDA_CO_CHECK(check_wanted());
  const TransferSize size = transfer_size_of(size_bytes);
  const std::uint64_t weight = size == TransferSize::large ? kLargeTransferWeight : 1;
  std::uint64_t count =
      std::min(WorkerLimits::kShares, weight * (WorkerLimits::kShares / limits_.requests_max));
  if (context_.is_urgent && size == TransferSize::small) count /= WorkerLimits::kSmallPerRequest;
  Semaphore& shares = limits_.shares[context_.lane()];
  PREDA_CO_CHECK(co_await shares.acquire(count, kNever));
  SemaphoreHold hold{shares, count};
  PREDA_CO_CHECK(check_wanted());
  co_return std::move(hold);
}

// Under a limit the pieces are small, so that every transfer advances about once a second and
// neither the source nor a shard store times out.
Task<Result<Buffer>> OrderScope::read(SourceBody& body, std::size_t max_bytes) {
  PREDA_CO_CHECK(check_wanted());
  if (!body.is_transferred()) co_return co_await body.read(max_bytes);
  if (const std::uint64_t rate = limits_.rate.rate(); rate > 0)
    max_bytes = std::min(max_bytes, std::max(kPacedReadMinBytes, rate / limits_.requests_max));
  PREDA_CO_TRY(Buffer piece, from_source(co_await body.read(max_bytes)));
  bytes_read_ += piece.size();
  if (limits_.rate.rate() > 0 && !piece.empty()) co_await limits_.rate.pass(piece.size());
  co_return piece;
}

void OrderScope::renew_lease() {
  if (check_wanted()) lease_end_ = local_.env.clock.now() + kOrderLease;
}

Result<void> OrderScope::check_wanted() const {
  if (local_.env.clock.now() < lease_end_) return {};
  return make_error(ErrorCode::Cancelled, "the order was cancelled");
}

Task<Result<void>> OrderScope::wait_while_held() const {
  while (held_from_ <= local_.env.clock.now() && check_wanted())
    co_await sleep_for(local_.env.clock, kHeldOrderPollInterval);
  co_return check_wanted();
}

Task<Result<void>> OrderScope::probe_source() {
  if (std::exchange(is_probing_, true)) co_return Result<void>{};
  const std::string subresource = "versioning";
  const auto probe = co_await source_->fetch_setting(context_.source_bucket.name, subresource);
  is_probing_ = false;
  if (!probe) co_return probe.error();
  co_return Result<void>{};
}

Error source_error(Error error) {
  error.detail = make_error(Reason::source_failed, error.detail).detail;
  return error;
}

std::optional<Error> as_source_error(const Error& error) {
  if (reason_of(error) != Reason::source_failed) return std::nullopt;
  return make_error(error.code, std::string{argument_of(error)});
}

}  // namespace predastore::copy
