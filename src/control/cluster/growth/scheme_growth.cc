#include "cluster/growth/scheme_growth.h"

#include <algorithm>

#include "cluster/growth/automatic_growth_plan.h"
#include "cluster/topology/pool_follower.h"
#include "jobs/job_pass.h"
#include "meta/administration.h"
#include "model/rs_scheme.h"
#include "telemetry/log.h"

namespace predastore::cluster {
namespace {

// Gateways learn of a new scheme within a second, and may make buckets of the old one until then.
constexpr int kLooksAtBuckets = 5;
// A migration that has left chunks is repeated: uploads of before may have ended after it. Chunks
// of deleted objects count as well for some minutes, so it is not repeated at once.
constexpr Duration kMigrateAgain = 60s;
constexpr Duration kMigrateAgainMax = 3600s;
constexpr Duration kSizeAgain = 60s;
constexpr Duration kAfterConversion = 10min;
constexpr Duration kMovedBucketsInterval = 5s;

// The topology of one pool. Its classes are the schemes that are written there on purpose.
meta::Topology narrowed_to(const meta::Topology& whole, const RingRecord& ring,
                           const std::vector<BucketRecord>& buckets) {
  meta::Topology topology = whole;
  if (!whole.has_pools()) return topology;
  topology.ring = ring;
  std::erase_if(topology.schemes,
                [&](RsConfig rs) { return !topology.pools.chunks[ring.pool].contains(rs); });
  auto written = meta::selections_of(whole.ring, whole.pools, buckets, whole.classes);
  written.merge(meta::overflow_selections(whole.ring, whole.pools, written));
  // An upgrade starts no migration for data that has the scheme of a bucket in another pool.
  meta::Pools inheriting = whole.pools;
  inheriting.defaults = {};
  written.merge(meta::selections_of(whole.ring, inheriting, buckets, whole.classes));
  written.merge(meta::overflow_selections(whole.ring, inheriting, written));
  topology.classes.clear();
  for (const auto& [selection, user] : written) {
    if (selection.pool == ring.pool) topology.classes.push_back({user, selection.rs});
  }
  return topology;
}

}  // namespace

Task<NodeStatuses> SchemeGrowth::fetch_statuses(meta::Topology topology) {
  NodeStatuses all = co_await peers_.ping_all(member_ids(topology.nodes), env_.clock.now() + 1s);
  co_return statuses_in_pool(std::move(all), topology.ring.pool);
}

Task<void> SchemeGrowth::choose_scheme(meta::Topology topology) {
  const std::size_t places = place_count(topology.ring);
  const bool has_choice =
      places >= kAutomaticNodes && holder_count(topology.ring) <= kAutomaticNodes;
  const bool is_due = sized_epoch_ != topology.ring.epoch ||
                      (keeps_mirroring_ && env_.clock.now() >= size_again_at_);
  if (!has_choice) {
    keeps_mirroring_ = false;
  } else if (is_due) {
    const NodeStatuses answers = co_await fetch_statuses(topology);
    if (const auto is_larger = is_mirroring_larger(topology.ring, answers)) {
      sized_epoch_ = topology.ring.epoch;
      size_again_at_ = env_.clock.now() + kSizeAgain;
      if (*is_larger != keeps_mirroring_) looks_left_ = kLooksAtBuckets;
      if (*is_larger && !keeps_mirroring_)
        telemetry::log_warn(
            "kept the scheme 1+1: with 2+1 the smallest drive or node would limit the capacity");
      keeps_mirroring_ = *is_larger;
    }
  }
  rs_ = automatic_rs(keeps_mirroring_ ? 2 : places);
}

Task<Result<void>> SchemeGrowth::raise_buckets(meta::Topology whole, RingRecord ring,
                                               Instant deadline) {
  meta::Topology topology = narrowed_to(whole, ring, {});
  if (whole.has_pools() && env_.clock.now() >= look_again_at_) {
    look_again_at_ = env_.clock.now() + kMovedBucketsInterval;
    looks_left_ = std::max(looks_left_, 1);
  }
  if (std::exchange(looked_at_, topology.ring.epoch) != topology.ring.epoch)
    looks_left_ = kLooksAtBuckets;
  const bool has_outgrown = std::ranges::any_of(
      topology.schemes, [this](RsConfig rs) { return is_outgrown(rs, target_rs()); });
  bool is_due = has_outgrown && env_.clock.now() >= migrate_again_at_;
  if (looks_left_ == 0 && !is_due) co_return Result<void>{};
  PREDA_CO_TRY(std::vector<BucketRecord> buckets, co_await meta_.list_stored_buckets(deadline));
  topology = narrowed_to(whole, ring, buckets);
  std::erase_if(buckets, [&ring](const BucketRecord& bucket) { return bucket.pool != ring.pool; });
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
    migrate_again_at_ = env_.clock.now() + kSizeAgain;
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
Task<Result<void>> SchemeGrowth::yield_to_conversion(Instant deadline) {
  PREDA_CO_TRY(const meta::ClusterState state, co_await meta_.cluster_state(deadline));
  const std::pair seen{state.conversion_sequence, state.conversion_pending};
  bool is_busy = std::exchange(conversions_seen_, seen) != seen;
  if (state.conversion_pending > 0) {
    // A damaged object stays in the queue.
    PREDA_CO_TRY(const std::vector<JobRecord> jobs, co_await meta_.jobs(deadline));
    const auto last =
        std::ranges::find(jobs.rbegin(), jobs.rend(), JobKind::conversion, &JobRecord::kind);
    is_busy = is_busy || last == jobs.rend() || last->state != JobState::failed;
    // So does data that has overflowed, for as long as its pool is full.
    if (!state.pools.overflow.empty() && last != jobs.rend() && jobs::is_waiting(last->progress))
      is_busy = false;
  }
  if (is_busy) migrate_again_at_ = env_.clock.now() + kAfterConversion;
  co_return Result<void>{};
}

// With 1+1 objects take twice the room of 1+0. On drives that are too full for that, a migration
// would end half-way, and new objects would find no room.
Task<Result<bool>> SchemeGrowth::has_room_for(meta::Topology topology,
                                              std::vector<BucketRecord> buckets) {
  const auto outgrown = std::ranges::find_if(
      buckets, [this](const BucketRecord& bucket) { return is_outgrown(bucket.rs, target_rs()); });
  if (outgrown == buckets.end()) co_return true;
  const NodeStatuses answers = co_await fetch_statuses(topology);
  const bool have_all_answered = std::ranges::all_of(
      topology.ring.slots,
      [&](const RingSlot& slot) { return slot.is_vacant || answers.contains(slot.node); });
  if (!have_all_answered) co_return false;
  // The sizes may have become known only after choose_scheme().
  if (target_rs().data_shards > 1 && holder_count(topology.ring) <= kAutomaticNodes &&
      is_mirroring_larger(topology.ring, answers).value_or(false)) {
    sized_epoch_ = RingEpoch{};
    co_return false;
  }
  if (has_room_to_grow(topology.ring, answers, outgrown->rs, target_rs(), near_full_share_))
    co_return true;
  if (std::exchange(refused_at_, topology.ring.epoch) != topology.ring.epoch)
    telemetry::log_warn("kept the bucket schemes: not enough free space for more parity",
                        {{"from", to_text(outgrown->rs)}, {"to", to_text(target_rs())}});
  co_return false;
}

Task<Result<bool>> SchemeGrowth::raise_bucket(BucketRecord bucket, Instant deadline) {
  PREDA_CO_TRY(const meta::BucketDocument chosen,
               co_await meta_.get_bucket_document(bucket.name, meta::kChosenRs, deadline));
  if (chosen.value) co_return false;
  meta::BucketOptions options;
  options.bucket = bucket.name;
  options.rs = target_rs();
  const meta::WriteDeadline until{deadline, bucket.incarnation};
  const auto changed = co_await meta_.set_bucket_options(std::move(options), until);
  if (!changed && changed.error().code == ErrorCode::NotFound) co_return false;  // deleted
  if (!changed) co_return changed.error();
  telemetry::log_info(
      "raised the scheme of a bucket",
      {{"bucket", bucket.name}, {"from", to_text(bucket.rs)}, {"to", to_text(target_rs())}});
  co_return true;
}

// One job for all buckets; one that runs looks again until nothing is left. What an operator has
// cancelled is not started again for what it has left.
Task<Result<void>> SchemeGrowth::migrate(bool is_raised, Instant deadline) {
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
