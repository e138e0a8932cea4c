#include "standby/follow/bucket_follower.h"

#include <algorithm>
#include <utility>

#include "base/reason.h"
#include "copy/control.h"
#include "telemetry/log.h"

namespace predastore::standby {
namespace {

constexpr Duration kTurnPause = 200ms;
constexpr Duration kListingPauseMin = 2s;
constexpr Duration kListingPauseMax = 2min;
// Without a feed, only a request for each version reveals new tags and locks.
constexpr std::int64_t kAttributeCheckIntervalMs = std::int64_t{24} * 3600 * 1000;

}  // namespace

BucketFollower::BucketFollower(FollowContext& context, std::string name,
                               std::optional<BucketProgress> stored, std::int64_t absent_ms)
    : bucket_{context, std::move(name), absent_ms},
      context_(context),
      progress_(bucket_.progress),
      saved_(std::move(stored)),
      is_adopted_(saved_.has_value()),
      changed_(context.mirror.env.clock) {
  progress_ = saved_.value_or(BucketProgress{});
  progress_.complete_until_ms = complete_until(context.state, progress_);
}

Task<void> BucketFollower::run() {
  while (!is_stopping_) {
    if (!has_work()) {
      co_await changed_.wait();
      continue;
    }
    auto turn = context_.state.has_feed ? feed_turn() : listing_turn();
    const Result<void> ended = co_await std::move(turn);
    source_.reset();
    context_.gate().note_late_removal(bucket_.name);  // by an order whose results were lost
    due_ = std::max(due_, context_.now() + kTurnPause);
    if (!ended && !is_stopping_) record_failure(ended.error());
  }
}

void BucketFollower::stop() {
  is_stopping_ = true;
  if (feed_ != nullptr) feed_->cancel();
  if (pass_ != nullptr) pass_->cancel();
  if (source_ != nullptr) source_->stop();
  changed_.notify_all();
}

void BucketFollower::wake() {
  idle_backoff_.reset();
  idle_until_ = {};
  if (progress_.is_deleted) due_ = {};
}

void BucketFollower::observe(Observation seen) {
  bucket_.seen = std::move(seen);
  is_observed_ = true;
  progress_.is_idle = progress_.is_deleted && !bucket_.seen.source;
  if (progress_.is_idle) {
    progress_.error.clear();
    bucket_.publish(bucket_.seen.time_ms);
  }
  const std::optional<OriginBucket>& source = bucket_.seen.source;
  if (context_.state.has_feed && source && source->settings_digest == bucket_.settings_digest)
    bucket_.settings_ms = bucket_.seen.time_ms;
  if (source && source->is_withheld)
    context_.gate().note_withheld_at_source(bucket_.name, bucket_.seen.requested_at);
  if (feed_ != nullptr) feed_->observe();
  if (has_applied_all()) context_.gate().note_applied(bucket_.name, bucket_.seen.requested_at);
  if (has_work()) changed_.notify_all();
}

std::optional<BucketProgress> BucketFollower::take_changed() {
  if (saved_ && saved_->is_idle && progress_.is_idle) {
    saved_->complete_until_ms = progress_.complete_until_ms;
    saved_->round_ms = progress_.round_ms;
  }
  if (!is_adopted_ || saved_ == progress_) return std::nullopt;
  return saved_ = progress_;
}

bool BucketFollower::has_work() const {
  const std::optional<OriginBucket>& source = bucket_.seen.source;
  if (!is_observed_ || context_.now() < due_) return false;
  if (!source && progress_.is_deleted) return false;
  if (context_.state.has_feed) return !source || source->end.era != 0;
  return context_.is_verifying || context_.now() >= idle_until_;
}

// Up to the last overview. Unlike an idle bucket, it may lack that overview's settings.
bool BucketFollower::has_applied_all() const {
  const std::optional<OriginBucket>& source = bucket_.seen.source;
  if (progress_.is_deleted) return true;
  return source && progress_.era != 0 &&
         source->end == FeedPosition{progress_.era, progress_.sequence} &&
         source->incarnation == progress_.source_incarnation &&
         progress_.generation == context_.spec.generation && !progress_.pass &&
         progress_.failed.count() == 0;
}

// ---- A source with a feed

Task<Result<void>> BucketFollower::feed_turn() {
  PREDA_CO_CHECK(co_await prepare_feed());
  if (is_stopping_ || progress_.is_deleted || progress_.era == 0) co_return Result<void>{};
  FeedTurn turn{bucket_};
  feed_ = &turn;
  const Result<void> ended = co_await turn.run();
  feed_ = nullptr;
  co_return ended;
}

Task<Result<void>> BucketFollower::prepare_feed() {
  PREDA_CO_TRY(const SemaphoreHold admitted, co_await admit());
  const Observation seen = bucket_.seen;
  if (!seen.source) co_return co_await retire(seen.time_ms);
  const OriginBucket& source = *seen.source;
  PREDA_CO_CHECK(co_await open(source));
  const bool is_new_source = progress_.generation != context_.spec.generation;
  Lineage lineage = is_new_source ? Lineage::newly_accepted : Lineage::same;
  if (progress_.source_cluster == context_.state.source_cluster &&
      progress_.source_incarnation != source.incarnation)
    lineage = Lineage::recreated;
  if (retires_versions(lineage,
                       bucket_.record.owner == source.owner ? Owner::same : Owner::other)) {
    PREDA_CO_CHECK(co_await retire(seen.time_ms));
  }
  PREDA_CO_CHECK(co_await end_deletion());
  // The position precedes the pass, so each change is in the listing or in the feed.
  if (progress_.era != source.end.era || is_new_source) {
    if (progress_.complete_until_ms != 0)
      telemetry::log_info("started to compare the listings of a standby bucket",
                          {{"bucket", bucket_.name}});
    progress_.pass = PassProgress{.started_ms = context_.now_ms(), .checks_versions = true};
    progress_.era = source.end.era;
    progress_.sequence = source.end.sequence;
  }
  progress_.generation = context_.spec.generation;
  progress_.source_cluster = context_.state.source_cluster;
  progress_.source_incarnation = source.incarnation;
  bucket_.source = bucket_at_origin(bucket_.name);
  co_return co_await bucket_.mirror_origin_settings(seen);
}

// ---- A source without a feed

Task<Result<void>> BucketFollower::listing_turn() {
  PREDA_CO_CHECK(co_await prepare_listing());
  if (is_stopping_ || progress_.is_deleted) co_return Result<void>{};
  const Instant begin = context_.now();
  const bool lists_all = progress_.pass->cursor.empty();
  ChangeWindow window{0};
  BucketPass pass{bucket_, *source_, window};
  pass_ = &pass;
  const Result<PassProgress> ended = co_await pass.run();
  pass_ = nullptr;
  PREDA_CO_CHECK(ended);
  conclude_listing(*ended);
  // The source lists for at most half of the time, unless it is very large.
  const Duration taken = progress_.complete_until_ms == 0 ? 0s : context_.now() - begin;
  due_ = context_.now() + std::clamp(taken, kListingPauseMin, kListingPauseMax);
  if (progress_.failed.count() > 0) co_return Result<void>{};
  if (lists_all) context_.gate().note_applied(bucket_.name, begin);
  co_return co_await copy::abort_staged(context_.mirror.meta, bucket_.record,
                                        context_.mirror.deadline());
}

// A list of buckets can be filtered, so only the source's denial shows that a bucket is deleted.
Task<Result<void>> BucketFollower::prepare_listing() {
  PREDA_CO_TRY(const SemaphoreHold admitted, co_await admit());
  PREDA_CO_TRY(source_, copy::make_source(context_.mirror.env, context_.spec.source,
                                          held_source_options(context_.sender)));
  const std::int64_t started_ms = context_.now_ms();
  const std::string subresource = "versioning";
  const auto probe = co_await source_->fetch_setting(bucket_.name, subresource);
  if (!probe) {
    if (probe.error().code != ErrorCode::NotFound) co_return probe.error();
    PREDA_CO_CHECK(co_await retire(started_ms));
    bucket_.publish(started_ms);
    due_ = context_.now() + idle_backoff_.next();
    co_return Result<void>{};
  }
  const OriginBucket named{bucket_.name};
  PREDA_CO_CHECK(co_await open(named));
  PREDA_CO_CHECK(co_await end_deletion());
  const bool is_new =
      std::exchange(progress_.generation, context_.spec.generation) != context_.spec.generation;
  if (is_new) progress_.round_ms = 0;
  if (is_new || !progress_.pass) {
    const bool is_check_due = started_ms - progress_.checked_ms > kAttributeCheckIntervalMs ||
                              std::ranges::any_of(progress_.failed.listed, is_failed_repair);
    progress_.pass =
        PassProgress{.started_ms = started_ms, .checks_versions = is_new || is_check_due};
  }
  const MirrorTimes times = bucket_.settings_times(started_ms, context_.now());
  PREDA_CO_TRY(bucket_.source, co_await mirror_foreign_settings(context_.mirror, bucket_.record,
                                                                source_.get(), times));
  bucket_.settings_ms = started_ms;
  co_return Result<void>{};
}

// An object can move behind the cursor of a pass, so the next pass confirms its time.
void BucketFollower::conclude_listing(const PassProgress& pass) {
  const std::int64_t previous_ms = std::exchange(progress_.round_ms, pass.started_ms);
  const std::int64_t complete_ms = pass.changes == 0 ? pass.started_ms : previous_ms;
  if (progress_.failed.count() == 0 && complete_ms > progress_.complete_until_ms) {
    bucket_.publish(complete_ms);
    // Listings do not show the state that a changing bucket had at one time.
    progress_.inexact = {.has_more = pass.changes > 0};
  }
  if (pass.changes > 0) idle_backoff_.reset();
  idle_until_ = context_.now() + idle_backoff_.next();
}

// ---- Both

Task<Result<SemaphoreHold>> BucketFollower::admit() {
  PREDA_CO_CHECK(co_await context_.preparations.acquire(1, kNever));
  SemaphoreHold admitted{context_.preparations, 1};
  if (is_stopping_) co_return make_error(ErrorCode::Cancelled);
  co_return std::move(admitted);
}

// The claim is checked between reading and advancing the epoch, so a former leader cannot take the
// bucket back from its successor.
Task<Result<void>> BucketFollower::open(OriginBucket source) {
  const MirrorContext& mirror = context_.mirror;
  PREDA_CO_TRY(const BucketRecord current,
               co_await ensure_bucket(mirror, std::move(source), &context_.origin));
  if (!std::exchange(is_adopted_, true)) progress_ = {.verify_id = context_.spec.verify.id};
  PREDA_CO_TRY(const auto jobs, co_await mirror.meta.jobs(mirror.deadline()));
  const auto job = std::ranges::find(jobs, mirror.job, &JobRecord::id);
  if (job == jobs.end() || job->claim != mirror.claim) co_return make_error(Reason::import_fenced);
  PREDA_CO_TRY(bucket_.record,
               co_await copy::advance_epoch(mirror.meta, current, mirror.deadline()));
  co_return Result<void>{};
}

// The source has deleted the bucket. All versions become retained.
Task<Result<void>> BucketFollower::retire(std::int64_t time_ms) {
  const MirrorContext& mirror = context_.mirror;
  if (is_adopted_) {
    const OriginBucket named{bucket_.name};
    PREDA_CO_CHECK(co_await open(named));
    const std::int64_t removed_ms = std::max(time_ms, bucket_.floor_ms() + 1);
    meta::VersionQuery query{.bucket = bucket_.name};
    for (bool has_more = true; has_more;) {
      if (is_stopping_) co_return make_error(ErrorCode::Cancelled);
      PREDA_CO_TRY(const auto page, co_await mirror.meta.list_versions(query, mirror.deadline()));
      std::vector<meta::VersionToDelete> entries;
      for (const meta::ListedVersion& each : page.versions)
        entries.push_back({.key = each.key,
                           .version_id = each.record.version_selector(),
                           .removed_ms = removed_ms});
      const auto deadline = copy::import_deadline(bucket_.record, mirror.deadline());
      PREDA_CO_TRY(const auto results, co_await mirror.meta.delete_versions(
                                           bucket_.name, std::move(entries), deadline));
      for (const meta::DeleteResult& result : results) {
        if (result.error) co_return *result.error;
      }
      query.key_marker = page.next_key_marker;
      query.version_id_marker = page.next_version_id_marker;
      has_more = page.is_truncated;
    }
    PREDA_CO_CHECK(co_await copy::abort_staged(mirror.meta, bucket_.record, mirror.deadline()));
  }
  if (!std::exchange(progress_.is_deleted, true)) progress_.settled_ms = time_ms;
  progress_.era = 0;
  progress_.pass.reset();
  progress_.failed = progress_.skipped = {};
  progress_.error.clear();
  co_return Result<void>{};
}

// The source has the bucket again.
Task<Result<void>> BucketFollower::end_deletion() {
  if (!progress_.is_deleted) co_return Result<void>{};
  const MirrorTimes times{progress_.settled_ms, context_.horizon_ms()};
  PREDA_CO_CHECK(co_await record_deletion(context_.mirror, bucket_.record, times));
  progress_.is_deleted = false;
  co_return Result<void>{};
}

void BucketFollower::record_failure(const Error& error) {
  if (progress_.error.empty()) failure_backoff_.reset();
  due_ = context_.now() + failure_backoff_.next();
  if (reason_of(error) == Reason::import_fenced) return;
  const std::string text = stored_text_of(error);
  if (std::exchange(progress_.error, text) != text)
    telemetry::log_warn("failed to follow a bucket; retrying",
                        {{"bucket", bucket_.name}, {"error", text}});
}

}  // namespace predastore::standby
