#include "cluster/growth/automatic_growth.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/identity/join_record.h"
#include "cluster/members/large_cluster.h"
#include "cluster/topology/pool_follower.h"
#include "cluster/topology/ring_fitter.h"
#include "model/node_digest.h"
#include "model/rs_scheme.h"
#include "repair/jobs/ring_change.h"
#include "telemetry/log.h"
#include "telemetry/node_names.h"

namespace predastore::cluster {
namespace {

constexpr Duration kInterval = 1s;
constexpr Duration kIntervalAtFirst = 100ms;  // until the metadata are read
constexpr Duration kTimeout = 10s;
constexpr Duration kAskTimeout = 1s;
constexpr std::uint32_t kUsualWeight = 100;
constexpr Duration kRefusedAgain = 60s;
constexpr Duration kFollowPoolsInterval = 2500ms;
// An operator's request has stored its scheme by then; see PoolFollower::follow().
constexpr Duration kNarrowAfter = 60s;

void say_nothing_may_fail() { telemetry::log_warn("nothing may fail: 1+0 has no redundancy"); }

}  // namespace

AutomaticGrowth::AutomaticGrowth(Environment env, Options options, meta::MetaService& meta,
                                 Peers& peers)
    : PeriodicTask(env.clock,
                   {.name = "automatic-growth", .interval = kInterval, .runs_at_start = true}),
      env_(env),
      is_automatic_(options.is_rs_automatic),
      near_full_share_(options.near_full_share),
      full_share_(options.full_share),
      nodes_max_(options.takes_all_nodes ? SIZE_MAX : kAutomaticNodes),
      meta_(meta),
      peers_(peers),
      rs_(options.rs) {
  if (!is_automatic_ && target_rs().parity_shards == 0) say_nothing_may_fail();
}

bool AutomaticGrowth::is_enabled() const {
  return !is_by_node_ || peers_.self().is_leader() || has_labels(peers_.self().status());
}

RsConfig AutomaticGrowth::rs() const { return is_large_ ? kLargeClusterRs : target_rs(); }

Instant AutomaticGrowth::next_run(Instant now) {
  return is_said_ ? PeriodicTask::next_run(now) : now + kIntervalAtFirst;
}

Task<Result<void>> AutomaticGrowth::run_once() {
  const Instant deadline = env_.clock.now() + kTimeout;
  auto topology = co_await meta_.topology(deadline);
  if (!topology) co_return topology.error();
  if (is_stopping()) co_return Result<void>{};
  if (is_automatic_) co_await choose_schemes(*topology);
  chosen_epoch_ = topology->last_epoch();
  // With pools, new buckets may be about to start in another one.
  if (!std::exchange(is_said_, true) && is_automatic_ && target_rs().parity_shards == 0 &&
      !has_labels(peers_.self().status()))
    say_nothing_may_fail();
  is_by_node_ = !is_automatic_ && holder_count(topology->ring) != 1 &&
                topology->ring.algorithm_version != ring::kByDriveVersion;
  if (!peers_.self().is_leader()) {
    for (auto& [pool, scheme] : schemes_) scheme.forget_buckets();
    co_return co_await follow_pools(*topology);
  }
  Result<void> done;
  if (is_automatic_ && !waiting_nodes(*topology, nodes_max_).empty()) {
    done = co_await take_in(*topology, deadline);
  } else if (!is_by_node_) {
    done = co_await follow_drives(topology->ring, topology->nodes, deadline);
  }
  for (auto& [pool, scheme] : schemes_) {
    const RingRecord* ring = topology->ring_of(pool);
    if (done && ring != nullptr && holder_count(*ring) > 0 && !is_stopping())
      done = co_await scheme.raise_buckets(*topology, *ring, deadline);
  }
  if (!is_stopping()) {
    const Result<void> followed = co_await follow_pools(*topology);
    if (done) done = followed;
  }
  if (!done && !is_stopping())
    telemetry::log_debug("postponed automatic growth", {{"error", done.error().to_string()}});
  co_return done;
}

Task<void> AutomaticGrowth::choose_schemes(meta::Topology topology) {
  const RingRecord* usual = topology.ring_of(topology.pools.of_new_buckets);
  if (usual == nullptr) co_return;
  // A node that is down delays the choice, and buckets created meanwhile need parity too.
  if (target_rs().parity_shards == 0) rs_ = automatic_rs(place_count(*usual));
  const std::vector<RingRecord> rings = topology.rings();
  for (const RingRecord& ring : rings) {
    SchemeGrowth& scheme =
        schemes_.try_emplace(ring.pool, env_, target_rs(), near_full_share_, meta_, peers_)
            .first->second;
    meta::Topology of_pool = topology;
    of_pool.ring = ring;
    co_await scheme.choose_scheme(std::move(of_pool));
    if (ring.pool == usual->pool) rs_ = scheme.target_rs();
  }
  is_large_ = is_large_cluster(topology) && holder_count(*usual) >= kLargeClusterNodes;
}

Task<NodeStatuses> AutomaticGrowth::ask_all(const std::vector<NodeRecord>& nodes) {
  return peers_.ping_all(member_ids(nodes), env_.clock.now() + kAskTimeout);
}

// Nodes come in when they run with drives that work, and when everybody knows where they are.
Task<Result<void>> AutomaticGrowth::take_in(meta::Topology topology, Instant deadline) {
  const NodeStatuses answers = co_await ask_all(topology.nodes);
  const std::uint64_t digest = node_digest(topology.nodes);
  const bool is_known = std::ranges::all_of(
      answers, [digest](const auto& answer) { return answer.second.node_digest == digest; });
  if (!is_known) co_return Result<void>{};
  RingRecord ring = topology.ring;
  const std::size_t places = nodes_max_ - member_count(ring);
  std::vector<RingCandidate> candidates;
  for (const NodeId node : waiting_nodes(topology, nodes_max_)) {
    const auto answer = answers.find(node);
    candidates.push_back(
        {.node = node,
         .name = std::ranges::find(topology.nodes, node, &NodeRecord::node)->name,
         .is_ready = answer != answers.end() && answer->second.drive.is_available});
  }
  if (candidates.size() > places && std::ranges::any_of(candidates, &RingCandidate::is_ready)) {
    for (RingCandidate& each : candidates) {
      const std::string id = meta::settings::id_of(each.node);
      PREDA_CO_TRY(const auto token, co_await kJoinRecord.get(meta_, deadline, id));
      if (token && !token->machine.empty()) each.joined_ms = token->expires_ms;
    }
  }
  const std::int64_t now_ms = env_.clock.wall_now().time_since_epoch().count();
  for (const NodeId node : admitted_nodes(std::move(candidates), places, now_ms)) {
    const auto answer = answers.find(node);
    PREDA_CO_TRY(ring, repair::with_node(std::move(ring), node, kUsualWeight, {}));
    if (statuses_in_pool({*answer}, Pool{}).empty()) {
      ring.slots.back().weight = 0;
      ring.slots.back().is_vacant = true;
    }
  }
  if (ring.slots.size() == topology.ring.slots.size()) co_return Result<void>{};
  // In a smaller ring the scheme is about to change. AutomaticRefit follows the migration.
  if (holder_count(topology.ring) >= kAutomaticNodes) {
    const RingFitter fitter{env_, {rs(), near_full_share_, full_share_}, meta_, peers_};
    PREDA_CO_TRY(ring, co_await fitter.fit(ring));
  }
  PREDA_CO_CHECK(co_await meta_.new_ring(topology.ring.epoch, ring, deadline));
  telemetry::log_info("added new nodes to the ring", {{"nodes", member_count(ring)}});
  co_return Result<void>{};
}

Task<Result<void>> AutomaticGrowth::follow_drives(RingRecord ring, std::vector<NodeRecord> nodes,
                                                  Instant deadline) {
  const bool is_by_drive = ring.algorithm_version == ring::kByDriveVersion;
  if (!is_by_drive && holder_count(ring) != 1) co_return Result<void>{};
  const bool has_nodes = is_automatic_ && is_by_drive && holder_count(ring) >= kAutomaticNodes;
  if (has_nodes && env_.clock.now() >= by_node_again_at_) {
    by_node_again_at_ = env_.clock.now() + kRefusedAgain;
    const auto changed = co_await meta_.new_ring(ring.epoch, by_node(ring), deadline);
    // Refused as long as some chunks are wider than there are nodes.
    if (changed || changed.error().code != ErrorCode::Conflict) co_return changed;
  }
  std::map<NodeId, std::uint32_t> drives;
  const NodeStatuses answers = co_await ask_all(nodes);
  for (const auto& [node, pools] : count_drives(answers)) {
    if (pools.contains(Pool{})) drives[node] = pools.at(Pool{});  // else follow_pools() vacates it
  }
  const RingEpoch epoch = ring.epoch;
  auto changed_ring = with_drives(std::move(ring), drives);
  if (!changed_ring) co_return Result<void>{};
  if (drives == refused_drives_ && env_.clock.now() < drives_again_at_) co_return Result<void>{};
  const std::size_t places = place_count(*changed_ring);
  const auto changed = co_await meta_.new_ring(epoch, *std::move(changed_ring), deadline);
  if (!changed) {  // too few for the chunks that there are, while a drive is to be replaced
    refused_drives_ = std::move(drives);
    drives_again_at_ = env_.clock.now() + kRefusedAgain;
    co_return changed;
  }
  telemetry::log_info("updated the drive counts of the ring", {{"drives", places}});
  co_return Result<void>{};
}

Task<Result<void>> AutomaticGrowth::follow_pools(meta::Topology topology) {
  const RingEpoch last_epoch = topology.last_epoch();
  const Instant now = env_.clock.now();
  if (std::exchange(stable_epoch_, last_epoch) != last_epoch) narrow_at_ = now + kNarrowAfter;
  const Peers::Self& self = peers_.self();
  if (now < follow_pools_at_ || !should_follow_pools(topology, self.status(), self.is_leader()))
    co_return Result<void>{};
  PoolFollower follower{env_, {rs(), near_full_share_, full_share_}, meta_, peers_, is_automatic_};
  const auto followed = co_await follower.follow(now >= narrow_at_);
  if (!followed) co_return followed.error();
  follow_pools_at_ = env_.clock.now() + kFollowPoolsInterval;
  const auto logged =
      std::exchange(weakened_classes_, weakened_classes(followed->topology, followed->buckets));
  for (const auto& [name, bucket] : weakened_classes_) {
    if (!logged.contains(name))
      telemetry::log_warn("a storage class has less parity than a bucket: its pool is too small",
                          {{"class", name}, {"bucket", bucket}});
  }
  co_return Result<void>{};
}

}  // namespace predastore::cluster
