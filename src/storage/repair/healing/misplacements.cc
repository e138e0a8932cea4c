#include "repair/healing/misplacements.h"

#include <algorithm>
#include <utility>

#include "jobs/job_pass.h"
#include "meta/redundancy.h"

namespace predastore::repair {
namespace {

constexpr Duration kPlacementWorkPerRound = 250ms;

}  // namespace

Task<Result<void>> Misplacements::update(meta::ClusterState cluster) {
  if (!cluster.is_placement_checked) {
    PREDA_CO_CHECK(co_await check_layouts());
  }
  if (cluster.misplaced_count == 0) clear();
  if (cluster.misplaced_count == 0 || clock_.now() < next_pass_) co_return Result<void>{};
  const Instant until = clock_.now() + kPlacementWorkPerRound;
  while (ready_.empty() && clock_.now() < until) {
    PREDA_CO_TRY(std::vector<ChunkLayout> page,
                 co_await meta::fetch_misplaced(&meta_, after_, options_.page_items,
                                                clock_.now() + options_.call_timeout));
    const bool is_last = page.size() < options_.page_items;
    after_ = is_last ? std::string{} : chunk_key(page.back().object_id, page.back().chunk_index);
    for (ChunkLayout& layout : page) {
      PendingChunk chunk;
      chunk.item.layout = std::move(layout);
      chunk.redundancy = planners_.of(chunk.item).redundancy_of(chunk.item);
      chunk.is_queued = false;
      if (!planners_.of(chunk.item).order_for(chunk.item).relocations.empty())
        ready_.push_back(std::move(chunk));
    }
    if (!is_last) continue;
    delay_ = std::clamp(2 * delay_, options_.retry_min, options_.retry_max);
    next_pass_ = clock_.now() + delay_;
    break;
  }
  co_return Result<void>{};
}

// A rebalance is about to move the chunks that a ring change has misplaced.
Task<Result<void>> Misplacements::check_layouts() {
  PREDA_CO_TRY(const std::vector<JobRecord> jobs,
               co_await meta_.jobs(clock_.now() + options_.call_timeout));
  const bool is_rebalancing = std::ranges::any_of(jobs, [](const JobRecord& job) {
    return job.kind == JobKind::rebalance && is_active(job.state) &&
           !jobs::is_waiting(job.progress);
  });
  const Instant until = clock_.now() + kPlacementWorkPerRound;
  while (!is_rebalancing && clock_.now() < until) {
    const auto checked = co_await meta::check_placement(&meta_, options_.page_items,
                                                        clock_.now() + options_.call_timeout);
    if (!checked && checked.error().code == ErrorCode::AlreadyExists) break;
    if (!checked) co_return checked;
  }
  co_return Result<void>{};
}

void Misplacements::retry_now() {
  delay_ = {};
  next_pass_ = {};
}

void Misplacements::clear() {
  ready_.clear();
  after_.clear();
  retry_now();
}

std::optional<PendingChunk> Misplacements::pop() {
  if (ready_.empty()) return std::nullopt;
  PendingChunk chunk = std::move(ready_.front());
  ready_.pop_front();
  return chunk;
}

}  // namespace predastore::repair
