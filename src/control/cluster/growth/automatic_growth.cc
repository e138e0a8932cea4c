#include "cluster/growth/automatic_growth.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/members/large_cluster.h"
#include "cluster/topology/ring_fitter.h"
#include "meta/administration.h"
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
// Gateways learn of a new scheme within a second, and may make buckets of the old one until then.
constexpr int kLooksAtBuckets = 5;
// A migration that has left chunks is repeated: uploads of before may have ended after it. Chunks
// of deleted objects count as well for some minutes, so it is not repeated at once.
constexpr Duration kMigrateAgain = 60s;
constexpr Duration kMigrateAgainMax = 3600s;
constexpr Duration kRefusedAgain = 60s;
constexpr Duration kAfterConversion = 10min;

void say_nothing_may_fail() { telemetry::log_warn("nothing may fail: 1+0 has no redundancy"); }

// Those that stay. Drives that are out of order count: others take their place for a while only.
std::uint32_t drives_of(const NodeStatus& status) {
  return static_cast<std::uint32_t>(
      std::ranges::count(status.drives, false, &shard::DriveInfo::is_leaving));
}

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

RsConfig AutomaticGrowth::rs() const { return is_large_ ? kLargeClusterRs : target_rs(); }

Instant AutomaticGrowth::next_run(Instant now) {
  return is_said_ ? PeriodicTask::next_run(now) : now + kIntervalAtFirst;
}

Task<Result<void>> AutomaticGrowth::run_once() {
  const Instant deadline = env_.clock.now() + kTimeout;
  auto topology = co_await meta_.topology(deadline);
  if (!topology) co_return topology.error();
  if (is_stopping()) co_return Result<void>{};
  if (is_automatic_) co_await choose_scheme(*topology);
  if (!std::exchange(is_said_, true) && is_automatic_ && target_rs().parity_shards == 0)
    say_nothing_may_fail();
  is_by_node_ = !is_automatic_ && holder_count(topology->ring) != 1 &&
                topology->ring.algorithm_version != ring::kByDriveVersion;
  if (is_by_node_) co_return Result<void>{};
  if (!peers_.self().is_leader()) {
    looked_at_ = RingEpoch{};
    co_return Result<void>{};
  }
  Result<void> done;
  if (is_automatic_ && !waiting_nodes(*topology, nodes_max_).empty()) {
    done = co_await take_in(*topology, deadline);
  } else {
    done = co_await follow_drives(topology->ring, topology->nodes, deadline);
  }
  if (done && is_automatic_ && !is_stopping())
    done = co_await raise_buckets(*std::move(topology), deadline);
  if (!done && !is_stopping())
    telemetry::log_debug("postponed automatic growth", {{"error", done.error().to_string()}});
  co_return done;
}

// Every node decides for itself, because every gateway creates buckets.
Task<void> AutomaticGrowth::choose_scheme(meta::Topology topology) {
  const std::size_t places = place_count(topology.ring);
  const bool has_choice =
      places >= kAutomaticNodes && holder_count(topology.ring) <= kAutomaticNodes;
  const bool is_due = sized_epoch_ != topology.ring.epoch ||
                      (keeps_mirroring_ && env_.clock.now() >= size_again_at_);
  if (!has_choice) {
    keeps_mirroring_ = false;
  } else if (is_due) {
    // A node that is down delays the responses, and buckets created meanwhile need parity too.
    if (target_rs().parity_shards == 0) rs_ = automatic_rs(places);
    const NodeStatuses answers = co_await ask_all(topology.nodes);
    if (const auto is_larger = is_mirroring_larger(topology.ring, answers)) {
      sized_epoch_ = topology.ring.epoch;
      size_again_at_ = env_.clock.now() + kRefusedAgain;
      if (*is_larger != keeps_mirroring_) looks_left_ = kLooksAtBuckets;
      if (*is_larger && !keeps_mirroring_)
        telemetry::log_warn(
            "kept the scheme 1+1: with 2+1 the smallest drive or node would limit the capacity");
      keeps_mirroring_ = *is_larger;
    }
  }
  rs_ = automatic_rs(keeps_mirroring_ ? 2 : places);
  if (!is_large_cluster(topology)) {
    is_large_ = false;
  } else if (!is_large_) {
    const auto is_supported =
        co_await meta_.has_reached(feature::kLargeClusterDefaults, env_.clock.now() + kTimeout);
    is_large_ = is_supported && *is_supported;
  }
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
  std::size_t holders = holder_count(ring);
  for (const NodeId node : waiting_nodes(topology, nodes_max_)) {
    const auto answer = answers.find(node);
    if (answer == answers.end() || !answer->second.drive.is_available) continue;
    if (holders++ == nodes_max_) break;
    PREDA_CO_TRY(ring, repair::with_node(std::move(ring), node, kUsualWeight, {}));
  }
  if (ring.slots.size() == topology.ring.slots.size()) co_return Result<void>{};
  // In a smaller ring the scheme is about to change. AutomaticRefit follows the migration.
  if (holder_count(topology.ring) >= kAutomaticNodes) {
    const RingFitter fitter{env_, {rs(), near_full_share_, full_share_}, meta_, peers_};
    PREDA_CO_TRY(ring, co_await fitter.fit(ring));
  }
  PREDA_CO_CHECK(co_await meta_.new_ring(topology.ring.epoch, ring, deadline));
  telemetry::log_info("added new nodes to the ring", {{"nodes", holder_count(ring)}});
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
  for (const auto& [node, status] : answers) drives[node] = drives_of(status);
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

Task<Result<void>> AutomaticGrowth::raise_buckets(meta::Topology topology, Instant deadline) {
  if (std::exchange(looked_at_, topology.ring.epoch) != topology.ring.epoch)
    looks_left_ = kLooksAtBuckets;
  const bool has_outgrown = std::ranges::any_of(
      topology.schemes, [this](RsConfig rs) { return is_outgrown(rs, target_rs()); });
  bool is_due = has_outgrown && env_.clock.now() >= migrate_again_at_;
  if (looks_left_ == 0 && !is_due) co_return Result<void>{};
  PREDA_CO_TRY(const std::vector<BucketRecord> buckets, co_await meta_.list_buckets(deadline));
  meta::Topology unprotected = topology;
  std::erase_if(unprotected.schemes, [](RsConfig rs) { return rs.parity_shards > 0; });
  if (is_due && !has_outgrown_chunks(unprotected, buckets, target_rs())) {
    PREDA_CO_CHECK(co_await yield_to_conversion(deadline));
    is_due = env_.clock.now() >= migrate_again_at_;
    if (looks_left_ == 0 && !is_due) co_return Result<void>{};
  }
  PREDA_CO_TRY(const bool has_room, co_await has_room_for(topology, buckets));
  if (!has_room) {
    if (looks_left_ > 0) --looks_left_;
    migrate_again_at_ = env_.clock.now() + kRefusedAgain;
    co_return Result<void>{};
  }
  bool is_raised = false;
  for (const BucketRecord& bucket : buckets) {
    if (!is_outgrown(bucket.rs, target_rs())) continue;
    PREDA_CO_TRY(const bool is_changed, co_await raise_bucket(bucket, deadline));
    is_raised = is_raised || is_changed;
  }
  if (looks_left_ > 0) --looks_left_;
  if (is_raised) migrate_interval_ = kMigrateAgain / 2;
  if (!is_raised && !(is_due && has_outgrown_chunks(topology, buckets, target_rs())))
    co_return Result<void>{};
  co_return co_await migrate(is_raised, deadline);
}

// A narrowed 2+1 looks like an outgrown 1+1, but is converted without a scan of all buckets. Its
// chunks are counted until garbage collection, so the migration waits for a quiet interval.
Task<Result<void>> AutomaticGrowth::yield_to_conversion(Instant deadline) {
  PREDA_CO_TRY(const meta::ClusterState state, co_await meta_.cluster_state(deadline));
  const std::pair seen{state.conversion_sequence, state.conversion_pending};
  bool is_busy = std::exchange(conversions_seen_, seen) != seen;
  if (!is_busy && state.conversion_pending > 0) {
    // A damaged object stays in the queue.
    PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta_.jobs(deadline));
    const auto last =
        std::ranges::find(jobs.rbegin(), jobs.rend(), JobKind::conversion, &JobRecord::kind);
    is_busy = last == jobs.rend() || last->state != JobState::failed;
  }
  if (is_busy) migrate_again_at_ = env_.clock.now() + kAfterConversion;
  co_return Result<void>{};
}

// With 1+1 objects take twice the room of 1+0. On drives that are too full for that, a migration
// would end half-way, and new objects would find no room.
Task<Result<bool>> AutomaticGrowth::has_room_for(meta::Topology topology,
                                                 std::vector<BucketRecord> buckets) {
  const auto outgrown = std::ranges::find_if(
      buckets, [this](const BucketRecord& bucket) { return is_outgrown(bucket.rs, target_rs()); });
  if (outgrown == buckets.end()) co_return true;
  const NodeStatuses answers = co_await ask_all(topology.nodes);
  const bool have_all_answered = std::ranges::all_of(
      topology.ring.slots, [&](const RingSlot& slot) { return answers.contains(slot.node); });
  if (!have_all_answered) co_return false;
  // The sizes may have become known only after choose_scheme().
  if (target_rs().data_shards > 1 && holder_count(topology.ring) <= kAutomaticNodes &&
      is_mirroring_larger(topology.ring, answers).value_or(false)) {
    sized_epoch_ = RingEpoch{};
    co_return false;
  }
  if (has_room(topology.ring, answers, outgrown->rs, target_rs(), near_full_share_)) co_return true;
  if (std::exchange(refused_at_, topology.ring.epoch) != topology.ring.epoch)
    telemetry::log_warn("kept the bucket schemes: not enough free space for more parity",
                        {{"from", to_text(outgrown->rs)}, {"to", to_text(target_rs())}});
  co_return false;
}

Task<Result<bool>> AutomaticGrowth::raise_bucket(BucketRecord bucket, Instant deadline) {
  PREDA_CO_TRY(const meta::BucketDocument chosen,
               co_await meta_.get_bucket_document(bucket.name, meta::kChosenRs, deadline));
  if (chosen.value) co_return false;
  meta::BucketOptions options;
  options.bucket = bucket.name;
  options.rs = target_rs();
  const auto changed = co_await meta_.set_bucket_options(std::move(options), deadline);
  if (!changed && changed.error().code == ErrorCode::NotFound) co_return false;  // deleted
  if (!changed) co_return changed.error();
  telemetry::log_info(
      "raised the scheme of a bucket",
      {{"bucket", bucket.name}, {"from", to_text(bucket.rs)}, {"to", to_text(target_rs())}});
  co_return true;
}

// One job for all buckets; one that runs looks again until nothing is left. What an operator has
// cancelled is not started again for what it has left.
Task<Result<void>> AutomaticGrowth::migrate(bool is_raised, Instant deadline) {
  PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta_.jobs(deadline));
  const auto last = std::find_if(jobs.rbegin(), jobs.rend(), [](const JobRecord& job) {
    return job.kind == JobKind::rs_migrate && job.argument.empty();
  });
  migrate_interval_ = std::clamp(2 * migrate_interval_, kMigrateAgain, kMigrateAgainMax);
  migrate_again_at_ = env_.clock.now() + migrate_interval_;
  const bool is_over = last == jobs.rend() || !is_active(last->state);
  const bool is_cancelled = last != jobs.rend() && last->state == JobState::cancelled;
  if (!is_over || (is_cancelled && !is_raised)) co_return Result<void>{};
  PREDA_CO_TRY(const JobRecord job, co_await meta_.start_job(JobKind::rs_migrate, "", deadline));
  telemetry::log_info("started migrating objects to the new scheme", {{"job", job.id.value()}});
  co_return Result<void>{};
}

}  // namespace predastore::cluster
