#include "repair/jobs/copy_workers.h"

#include <algorithm>
#include <span>
#include <utility>

#include "repair/healing/repair_settings.h"
#include "repair/jobs/chunk_copy.h"
#include "telemetry/node_names.h"

namespace predastore::repair {
namespace {

constexpr Duration kWorkersRefreshInterval = 1s;
constexpr Duration kWorkersCallTimeout = 10s;
constexpr Duration kCopyOrderTimeout = 150s;
constexpr Duration kFailedWorkerPause = 30s;
constexpr std::uint64_t kCopyRateStepBytes = 1U << 20;

std::span<const NodeId> destinations_of(const chunk::ChunkTarget& target) {
  const std::span<const NodeId> candidates{target.candidates};
  return candidates.first(std::min<std::size_t>(candidates.size(), target.rs.width()));
}

std::vector<DriveUse> drive_uses_of(const ChunkLayout& source, const chunk::ChunkTarget& target) {
  const auto size_bytes = static_cast<double>(source.size_bytes);
  std::vector<DriveUse> uses;
  for (std::size_t role = 0; role < source.rs.data_shards; ++role)
    uses.push_back({source.places[role].node, size_bytes / source.rs.data_shards, 0, source.pool});
  for (const NodeId node : destinations_of(target))
    uses.push_back({node, 0, size_bytes / target.rs.data_shards, target.pool});
  return uses;
}

}  // namespace

CopyWorkers::CopyWorkers(Environment env, meta::MetaService& meta, HealNodes& nodes,
                         jobs::Throttle::Load load)
    : env_(env),
      meta_(meta),
      nodes_(nodes),
      load_(std::move(load)),
      budget_(env.clock, load_),
      pool_(env.clock, {std::bind_front(&CopyWorkers::slots_of, this), kFailedWorkerPause}) {}

Task<Result<void>> CopyWorkers::refresh() {
  const Instant now = env_.clock.now();
  if (refreshed_at_ && now - *refreshed_at_ < kWorkersRefreshInterval) co_return Result<void>{};
  const Instant deadline = now + kWorkersCallTimeout;
  PREDA_CO_TRY(const auto settings, co_await fetch_repair_settings(&meta_, deadline));
  PREDA_CO_TRY(const auto rate, co_await meta::settings::kJobRate.get(meta_, deadline));
  const std::set<NodeId> up = co_await nodes_.up(deadline);
  has_rate_limit_ = rate.value_or(0) > 0;
  budget_.configure(nodes_.capacities(), settings.drive_bytes_per_second,
                    settings.pool_drive_speeds);
  pool_.set_nodes(up);
  refreshed_at_ = now;
  co_return Result<void>{};
}

std::size_t CopyWorkers::slots_of(NodeId node) const {
  const bool has_clients = load_ && load_().in_flight > 0;
  return budget_.rebuilds_max(node, has_clients ? 1 : 2);
}

std::size_t CopyWorkers::slot_count() const {
  std::size_t count = 0;
  for (const NodeId node : pool_.usable_nodes()) count += slots_of(node);
  return count;
}

Task<Result<CopiedChunk>> CopyWorkers::copy(jobs::JobControl* control, ChunkLayout source,
                                            CopyOrder order) {
  // The shard of a destination does not cross the network.
  jobs::WorkerPool::Request request{.preferred = destinations_of(order.target)};
  request.prepare = [&] { return charge(control, source, order.target); };
  request.poll = [&] { return poll(control); };
  PREDA_CO_TRY(const NodeId worker, co_await pool_.reserve(request));
  const Instant deadline = env_.clock.now() + kCopyOrderTimeout;
  const Pool target_pool = order.target.pool;
  Result<CopiedChunk> copied = co_await nodes_.copy_chunk(worker, std::move(order), deadline);
  if (copied) {
    copied->layout.pool = target_pool;
    pool_.release(worker, false);
    co_return copied;
  }
  ErrorCode code = copied.error().code;
  // A worker that is stopping does not cancel the job.
  if (code == ErrorCode::Cancelled) code = ErrorCode::Unavailable;
  const bool is_down = code == ErrorCode::Unavailable || code == ErrorCode::TimedOut;
  pool_.release(worker, is_down);
  if (is_down) refreshed_at_.reset();
  co_return make_error(
      code, copied.error().detail + " (worker: node " + telemetry::node_name(worker) + ")");
}

// Waits for the rate limit and the drive budget. The references are the caller's.
Task<Result<void>> CopyWorkers::charge(jobs::JobControl* control, const ChunkLayout& source,
                                       const chunk::ChunkTarget& target) {
  PREDA_CO_CHECK(co_await refresh());
  // In steps, so that a low rate does not delay progress reports and cancellation.
  std::uint64_t unpaid = bytes_with_parity(source.size_bytes, target.rs);
  while (has_rate_limit_ && unpaid > 0) {
    const std::uint64_t bytes = std::min(unpaid, kCopyRateStepBytes);
    PREDA_CO_CHECK(co_await control->step(bytes));
    unpaid -= bytes;
  }
  const std::vector<DriveUse> uses = drive_uses_of(source, target);
  for (;;) {
    const Duration wait = budget_.try_charge(uses, false);
    if (wait == Duration{}) co_return Result<void>{};
    PREDA_CO_CHECK(co_await control->wait(wait));
  }
}

Task<Result<void>> CopyWorkers::poll(jobs::JobControl* control) {
  PREDA_CO_CHECK(co_await control->step(0));
  PREDA_CO_CHECK(co_await refresh());
  if (pool_.usable_nodes().empty())
    co_return make_error(ErrorCode::Unavailable, "no node is reachable");
  co_return Result<void>{};
}

}  // namespace predastore::repair
