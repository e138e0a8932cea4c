#include "cluster/topology/ring_fitter.h"

#include <algorithm>
#include <functional>

#include "cluster/growth/automatic_growth.h"
#include "cluster/health/cluster_view.h"
#include "cluster/topology/node_rooms.h"
#include "meta/settings.h"
#include "ring/fit.h"

namespace predastore::cluster {

RingFitter::RingFitter(Environment env, const ClusterView& view)
    : RingFitter(
          std::move(env),
          {view.sources().growth.rs(), view.sources().near_full_share, view.sources().full_share},
          view.sources().meta, view.sources().peers) {}

Task<Result<bool>> RingFitter::is_enabled() const {
  PREDA_CO_TRY(const auto setting, co_await meta::settings::kBalancing.get(meta_, deadline()));
  co_return setting == 1;
}

Task<Result<RingRecord>> RingFitter::fit(RingRecord ring) const {
  PREDA_CO_TRY(const bool is_on, co_await is_enabled());
  if (!is_on) co_return ring;
  PREDA_CO_TRY(const meta::Topology topology, co_await meta_.topology(deadline()));
  PREDA_CO_TRY(const std::vector<RsConfig> schemes, co_await fetch_main_schemes());
  const ClusterReport report = co_await fetch_drives(topology);
  auto work = std::bind_front(ring::fit_weights, std::move(ring), topology.ring,
                              empty_rooms(report), schemes.front());
  co_return co_await run_blocking(env_.blocking, std::move(work));
}

Task<ClusterReport> RingFitter::fetch_drives(const meta::Topology& topology) const {
  constexpr Duration kPingTimeout = 1500ms;
  const NodeStatuses statuses =
      co_await peers_.ping_all(member_ids(topology.nodes), env_.clock.now() + kPingTimeout);
  ClusterReport report;
  report.near_full_share = options_.near_full_share;
  report.full_share = options_.full_share;
  for (const auto& [id, status] : statuses) {
    NodeReport& node = report.nodes.emplace_back();
    node.id = id;
    node.is_up = true;
    node.is_drive_good = are_drives_good(status) && !is_verifying_shards(status);
    node.drives = status.drives;
  }
  co_return report;
}

Task<Result<std::vector<RsConfig>>> RingFitter::fetch_main_schemes() const {
  constexpr std::uint32_t kLargestBuckets = 100;
  PREDA_CO_TRY(const auto buckets, co_await meta_.list_buckets(deadline()));
  PREDA_CO_TRY(const auto uses, co_await meta_.bucket_uses(kLargestBuckets, deadline()));
  std::map<RsConfig, std::uint64_t> amounts;
  for (const meta::BucketUse& use : uses) {
    const auto bucket = std::ranges::find(buckets, use.bucket, &BucketRecord::name);
    if (bucket != buckets.end()) amounts[bucket->rs] += use.bytes();
  }
  if (amounts.empty()) amounts[options_.rs] = 0;
  std::vector<RsConfig> schemes;
  for (const auto& [rs, amount] : amounts) schemes.push_back(rs);
  std::ranges::stable_sort(schemes, std::greater{},
                           [&amounts](RsConfig rs) { return amounts[rs]; });
  const std::uint64_t most = amounts[schemes.front()];
  std::erase_if(schemes, [&](RsConfig rs) { return amounts[rs] < most / 2; });
  co_return schemes;
}

}  // namespace predastore::cluster
