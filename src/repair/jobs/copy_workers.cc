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
// A node that fails immediately always has free slots, and would otherwise attract most orders.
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
    uses.push_back({source.places[role].node, size_bytes / source.rs.data_shards, 0});
  for (const NodeId node : destinations_of(target))
    uses.push_back({node, 0, size_bytes / target.rs.data_shards});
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
      admission_(env.clock, 1),
      copy_ended_(env.clock) {}

Task<Result<void>> CopyWorkers::refresh() {
  const Instant now = env_.clock.now();
  if (refreshed_at_ && now - *refreshed_at_ < kWorkersRefreshInterval) co_return Result<void>{};
  const Instant deadline = now + kWorkersCallTimeout;
  PREDA_CO_TRY(const bool is_distributed,
               co_await meta_.has_reached(feature::kDistributedMigration, deadline));
  if (!is_distributed) co_return Result<void>{};
  PREDA_CO_TRY(const auto settings, co_await fetch_repair_settings(&meta_, deadline));
  PREDA_CO_TRY(const auto rate, co_await meta::settings::kJobRate.get(meta_, deadline));
  const std::set<NodeId> up = co_await nodes_.up(deadline);
  has_rate_limit_ = rate.value_or(0) > 0;
  budget_.configure(nodes_.capacities(), settings.drive_bytes_per_second);
  std::erase_if(failed_at_,
                [now](const auto& failed) { return now - failed.second > kFailedWorkerPause; });
  workers_ = up;
  for (const auto& [node, time] : failed_at_) workers_.erase(node);
  if (workers_.empty()) workers_ = up;
  refreshed_at_ = now;
  co_return Result<void>{};
}

std::size_t CopyWorkers::slots_of(NodeId node) const {
  const bool has_clients = load_ && load_().in_flight > 0;
  return budget_.rebuilds_max(node, has_clients ? 1 : 2);
}

std::size_t CopyWorkers::slot_count() const {
  std::size_t count = 0;
  for (const NodeId node : workers_) count += slots_of(node);
  return count;
}

Task<Result<CopiedChunk>> CopyWorkers::copy(jobs::JobControl* control, ChunkLayout source,
                                            CopyOrder order) {
  PREDA_CO_TRY(const NodeId worker, co_await admit(control, source, order.target));
  const Instant deadline = env_.clock.now() + kCopyOrderTimeout;
  Result<CopiedChunk> copied = co_await nodes_.copy_chunk(worker, std::move(order), deadline);
  busy_.erase(busy_.find(worker));
  copy_ended_.notify_all();
  if (copied) co_return copied;
  ErrorCode code = copied.error().code;
  // A worker that is stopping does not cancel the job.
  if (code == ErrorCode::Cancelled) code = ErrorCode::Unavailable;
  if (code == ErrorCode::Unavailable || code == ErrorCode::TimedOut) {
    failed_at_[worker] = env_.clock.now();
    refreshed_at_.reset();
  }
  co_return make_error(
      code, copied.error().detail + " (worker: node " + telemetry::node_name(worker) + ")");
}

// Waits for the rate limit, the drive budget and a free slot, and occupies that slot. The
// references are the caller's.
Task<Result<NodeId>> CopyWorkers::admit(jobs::JobControl* control, const ChunkLayout& source,
                                        const chunk::ChunkTarget& target) {
  PREDA_CO_CHECK(co_await admission_.acquire(1, kNever));
  const SemaphoreHold turn{admission_, 1};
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
    if (wait == Duration{}) break;
    PREDA_CO_CHECK(co_await control->wait(wait));
  }
  for (;;) {
    PREDA_CO_CHECK(co_await control->step(0));
    PREDA_CO_CHECK(co_await refresh());
    if (workers_.empty()) co_return make_error(ErrorCode::Unavailable, "no node is reachable");
    if (const std::optional<NodeId> worker = free_worker(target)) {
      busy_.insert(*worker);
      co_return *worker;
    }
    (void)co_await copy_ended_.wait_until(env_.clock.now() + kWorkersRefreshInterval);
  }
}

// The least busy destination, because its shard does not cross the network. Otherwise any node.
std::optional<NodeId> CopyWorkers::free_worker(const chunk::ChunkTarget& target) const {
  std::optional<NodeId> best;
  const auto consider = [this, &best](NodeId node) {
    const std::size_t busy = busy_.count(node);
    if (!workers_.contains(node) || busy >= slots_of(node)) return;
    if (!best || busy < busy_.count(*best)) best = node;
  };
  for (const NodeId node : destinations_of(target)) consider(node);
  if (best) return best;
  for (const NodeId node : workers_) consider(node);
  return best;
}

}  // namespace predastore::repair
