#include "standby/control/standby_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/bucket/bucket_access.h"
#include "copy/control.h"
#include "copy/orders/order_sender.h"
#include "jobs/job_runner.h"
#include "standby/control/promotion_plan.h"
#include "standby/control/rejoin.h"
#include "standby/control/reporter.h"
#include "standby/control/snapshot.h"
#include "standby/follow/follower.h"
#include "standby/follow/verifier.h"
#include "standby/mirror/cluster_settings.h"
#include "standby/mirror/mirror.h"
#include "standby/mirror/mirror_store.h"
#include "standby/mirror/revoked_keys.h"
#include "standby/retain/retained_bucket.h"
#include "standby/retain/rewind.h"
#include "telemetry/log.h"

namespace predastore::standby {
namespace {

constexpr Duration kOperationRetryDelay = 3s;
constexpr std::array kSourceAccessDocuments{access::kPolicyDocument, access::kAclDocument,
                                            access::kOwnershipDocument,
                                            access::kPublicAccessDocument};

constexpr Duration kSpecPollInterval = 500ms;
constexpr Duration kFollowerRestartDelay = 2s;

// Starts and stops the follower and the verifier as the spec requires. It waits for the source
// only in SourceRoutes::recheck(), which can delay a promotion by about 2 s.
class Supervisor {
 public:
  Supervisor(MirrorContext mirror, copy::OrderSender::Parts workers, jobs::JobControl& control)
      : mirror_(std::move(mirror)),
        control_(control),
        store_(mirror_.meta, control.job()),
        sender_(mirror_.env, workers),
        tasks_(mirror_.env.executor, mirror_.env.clock) {}

  // Returns when there is no spec or it has an operation, and all orders have ended.
  Task<Result<void>> run() {
    const Result<void> supervised = co_await supervise();
    if (follower_ != nullptr) follower_->stop();
    if (verifier_ != nullptr) verifier_->stop();
    (void)co_await tasks_.join();
    co_return supervised;
  }

 private:
  Task<Result<void>> supervise() {
    for (;;) {
      // A resume changes the spec and erases this mark in one command.
      PREDA_CO_TRY(const auto restored,
                   co_await meta::kStandbyRestoredMs.get(mirror_.meta, mirror_.deadline()));
      PREDA_CO_TRY(const auto spec, co_await store_.spec(mirror_.deadline()));
      if (!spec || spec->operation) co_return Result<void>{};
      PREDA_CO_CHECK(co_await sender_.refresh(spec->bytes_per_second, spec->requests_per_node));
      steer_verifier(*spec);
      const bool is_paused = restored || !spec->pause_reason.empty();
      if (!is_paused && !has_rejoined_) {
        PREDA_CO_CHECK(co_await prepare_rejoin(mirror_, &*spec, &control_));
        PREDA_CO_TRY(has_rejoined_, co_await conclude_rejoin(mirror_, &*spec));
      }
      PREDA_CO_CHECK(steer_follower(*spec, is_paused));
      PREDA_CO_CHECK(co_await control_.wait(kSpecPollInterval));
    }
  }

  Result<void> steer_follower(const Spec& spec, bool is_paused) {
    if (follower_ != nullptr) {
      follower_->set_verifying(verifier_ != nullptr);
      if (follower_->take_has_added()) verified_id_ = 0;
      follower_->report(control_.progress());
      if (is_paused || !follower_->can_continue(spec)) follower_->stop();
    } else if (!is_paused && mirror_.env.clock.now() >= restart_at_) {
      PREDA_TRY(follower_, Follower::create(mirror_, store_, sender_, spec));
      tasks_.spawn(run_follower());
    }
    return {};
  }

  void steer_verifier(const Spec& spec) {
    if (verifier_ != nullptr) {
      if (!verifier_->can_continue(spec)) verifier_->stop();
    } else if (spec.verify.id != verified_id_) {
      verifier_ = std::make_unique<Verifier>(mirror_, store_, sender_, spec);
      verified_id_ = spec.verify.id;
      tasks_.spawn(run_verifier());
    }
  }

  Task<void> run_follower() {
    const Result<void> ended = co_await follower_->run();
    std::string error;
    if (!ended) {
      error = stored_text_of(ended.error());
      restart_at_ = mirror_.env.clock.now() + kFollowerRestartDelay;
    }
    // If this fails, so does the job's next step.
    (void)co_await record_end(std::move(error));
    follower_.reset();
    verified_id_ = 0;
  }

  // The follower's own state can be ahead of the stored progress of its buckets.
  Task<Result<void>> record_end(std::string error) {
    const Instant deadline = mirror_.env.clock.now() + kFollowerRestartDelay;
    PREDA_CO_TRY(State state, co_await store_.state(deadline));
    if (state.error == error && state.bytes_per_second == 0) co_return Result<void>{};
    if (!error.empty())
      telemetry::log_warn("failed to follow the source; retrying", {{"error", error}});
    state.error = std::move(error);
    state.bytes_per_second = 0;
    const Store::Buckets unchanged;
    co_return co_await store_.save(unchanged, std::move(state), deadline);
  }

  Task<void> run_verifier() {
    const Result<void> ended = co_await verifier_->run();
    if (!ended) verified_id_ = 0;
    verifier_.reset();
  }

  MirrorContext mirror_;
  jobs::JobControl& control_;
  Store store_;
  copy::OrderSender sender_;
  std::unique_ptr<Follower> follower_;
  Instant restart_at_{};
  bool has_rejoined_ = false;  // or has no need to
  std::unique_ptr<Verifier> verifier_;
  std::uint64_t verified_id_ = 0;  // reset if the last verifier may have missed a bucket
  TaskGroup tasks_;
};

// One attempt at the pending operation. Every step can be repeated, and the spec changes last, so a
// new leader simply starts again. A request that replaces the operation ends this job's claim.
class OperationRun {
 public:
  OperationRun(const MirrorContext& context, jobs::JobControl& control, const Snapshot& snapshot)
      : context_(context),
        control_(control),
        snapshot_(snapshot),
        store_(context.meta, control.job()),
        rewinder_{context.env.clock, context.meta,
                  [&control](std::uint64_t /*count*/) { return control.step(0); },
                  snapshot.spec ? snapshot.spec->started_ms : 0},
        planner_(context, rewinder_, snapshot) {}

  Task<Result<void>> run() {
    PREDA_CO_CHECK(co_await fence_buckets());
    // A former leader can create a bucket after the operation has listed them.
    if (!snapshot_.spec) co_return co_await for_each_bucket(&OperationRun::open);
    if (operation().to_ms != 0 || operation().kind == OperationKind::resume)
      co_return co_await rewind();
    PREDA_CO_CHECK(co_await end_demotion());
    if (operation().kind == OperationKind::promote) {
      PREDA_CO_CHECK(co_await promote_cluster_settings(context_, snapshot_.spec->rewound_to_ms));
      PREDA_CO_CHECK(co_await promote_identities(context_, snapshot_.spec->rewound_to_ms));
      PREDA_CO_CHECK(co_await revoke_access_to_deleted());
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::promote));
    } else {
      PREDA_CO_CHECK(co_await drop_identities(context_));
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::revoke_access));
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::undo_promotion));
      PREDA_CO_CHECK(co_await control_.wait(kAccessCacheAge));
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::open));
    }
    PREDA_CO_CHECK(co_await conclude_notes());
    // The buckets are open by now. A source that misses this reports a silent standby.
    (void)co_await report_end(context_.env, &context_.meta, &snapshot_);
    co_return co_await store_outcome();
  }

  Task<Result<void>> store_error(const Error& error) {
    const std::string text = fmt::format("{:.1000}", error.to_string());
    const Store::SpecChange change = [text](std::optional<Spec>& spec) -> Result<void> {
      if (spec && spec->operation) spec->operation->error = text;
      return {};
    };
    return store_.change_spec(change, context_.deadline());
  }

 private:
  using Step = Task<Result<void>> (OperationRun::*)(BucketRecord* bucket);

  const Operation& operation() const { return *snapshot_.spec->operation; }

  // The epochs are read before the claim is checked. A former leader therefore cannot advance an
  // epoch that its successor uses.
  Task<Result<void>> fence_buckets() {
    PREDA_CO_TRY(buckets_, co_await context_.meta.list_buckets(context_.deadline()));
    std::erase_if(buckets_, [](const BucketRecord& bucket) { return !bucket.is_standby; });
    const meta::StandbyDocuments claim{.job = context_.job, .claim = context_.claim};
    PREDA_CO_CHECK(
        co_await meta::put_standby_documents(&context_.meta, claim, context_.deadline()));
    co_return co_await for_each_bucket(&OperationRun::fence);
  }

  Task<Result<void>> end_demotion() {
    if (!snapshot_.demotion) co_return Result<void>{};
    meta::StandbyDocuments documents{.job = context_.job, .claim = context_.claim};
    documents.values.emplace_back(kDemotion.key(), "");
    documents.values.emplace_back(kRejoin.key(), "");
    documents.values.emplace_back(meta::kMayDiverge.key(), "");
    co_return co_await meta::put_standby_documents(&context_.meta, documents, context_.deadline());
  }

  // A failing bucket does not delay the others.
  Task<Result<void>> for_each_bucket(Step step) {
    Result<void> first_failure;
    for (BucketRecord& bucket : buckets_) {
      PREDA_CO_CHECK(co_await control_.step(0));
      const Result<void> done = co_await (this->*step)(&bucket);
      if (!done && first_failure)
        first_failure = make_error(done.error().code,
                                   fmt::format("bucket {}: {}", bucket.name, done.error().detail));
    }
    co_return first_failure;
  }

  Task<Result<void>> fence(BucketRecord* bucket) {
    PREDA_CO_TRY(*bucket,
                 co_await copy::advance_epoch(context_.meta, *bucket, context_.deadline()));
    co_return Result<void>{};
  }

  Task<Result<void>> rewind() {
    PREDA_CO_CHECK(co_await withhold_for_rewind(context_));
    PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::move_versions));
    PREDA_CO_CHECK(
        co_await rewind_identities(context_, snapshot_.spec->rewound_to_ms, operation().to_ms));
    PREDA_CO_CHECK(co_await release_after_rewind(context_, operation().to_ms));
    const Store::SpecChange change = [this](std::optional<Spec>& spec) -> Result<void> {
      if (!spec) return make_error(ErrorCode::Conflict, "the standby has ended");
      spec->rewound_to_ms = operation().to_ms;
      spec->operation.reset();
      if (operation().kind == OperationKind::promote) spec->operation = Operation{operation().kind};
      return {};
    };
    PREDA_CO_CHECK(co_await store_.change_spec(change, context_.deadline()));
    telemetry::log_info("changed the point in time of the standby",
                        {{"rewound_to_ms", operation().to_ms}});
    co_return Result<void>{};
  }

  Task<Result<void>> move_versions(BucketRecord* bucket) {
    const std::int64_t to_ms = operation().to_ms;
    PREDA_CO_CHECK(co_await seal_bucket(context_, *bucket));
    if (to_ms == 0) {
      PREDA_CO_CHECK(co_await end_rewind(&rewinder_, *bucket));
    } else {
      PREDA_CO_CHECK(co_await rewind_bucket(&rewinder_, *bucket, to_ms));
    }
    co_return co_await rewind_settings(context_, *bucket, to_ms);
  }

  // A bucket that the source has deleted remains for its retained versions, but its grants ended.
  Task<Result<void>> revoke_access_to_deleted() {
    bool has_revoked = false;
    for (BucketRecord& bucket : buckets_) {
      if (!snapshot_.stays_deleted(bucket.name)) continue;
      PREDA_CO_CHECK(co_await control_.step(0));
      PREDA_CO_CHECK(co_await revoke_access(&bucket));
      has_revoked = true;
    }
    if (!has_revoked) co_return Result<void>{};
    co_return co_await control_.wait(kAccessCacheAge);
  }

  Task<Result<void>> promote(BucketRecord* bucket) {
    PREDA_CO_CHECK(co_await planner_.execute(bucket));
    PREDA_CO_TRY(const auto diverged,
                 co_await meta::kDivergedBeforeMs.get(context_.meta, context_.deadline()));
    if (diverged) {
      RetainedBucket retained{context_.env.clock, context_.meta, *bucket};
      PREDA_CO_CHECK(co_await retained.mark_diverged(snapshot_.state.complete_until_ms));
    }
    if (!snapshot_.stays_deleted(bucket->name)) {
      const auto followed = snapshot_.buckets.find(bucket->name);
      const bool has_skipped =
          followed != snapshot_.buckets.end() && followed->second.has_ever_skipped;
      PREDA_CO_CHECK(co_await promote_settings(context_, *bucket, snapshot_.spec->rewound_to_ms,
                                               has_skipped,
                                               snapshot_.has_unknown_tags(bucket->name)));
    }
    co_return co_await open(bucket);
  }

  Task<Result<void>> undo_promotion(BucketRecord* bucket) { return planner_.undo(bucket); }

  // Without a promotion, the source must not decide who can write to the open bucket.
  Task<Result<void>> revoke_access(BucketRecord* bucket) {
    for (const char* name : kSourceAccessDocuments) {
      const meta::BucketDocumentChange removal{bucket->name, name, std::nullopt, std::nullopt};
      const meta::WriteDeadline deadline = copy::import_deadline(*bucket, context_.deadline());
      PREDA_CO_CHECK(co_await context_.meta.set_bucket_document(removal, deadline));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> open(BucketRecord* bucket) {
    const auto keep_ms = static_cast<std::int64_t>(
        snapshot_.spec ? snapshot_.spec->keep_deleted_ms : snapshot_.outcome->keep_deleted_ms);
    PREDA_CO_CHECK(co_await copy::abort_staged(context_.meta, *bucket, context_.deadline()));
    co_return co_await meta::end_standby(&context_.meta, *bucket, keep_ms, context_.deadline());
  }

  // The remedies in these notes apply only to a running standby.
  Task<Result<void>> conclude_notes() {
    PREDA_CO_TRY(MirrorNotes notes, co_await fetch_mirror_notes(&context_.meta, context_.deadline(),
                                                                kUncopiedBucketsNotes));
    for (MirrorNote& note : notes) {
      if (note.is_uncopied_bucket())
        note.detail = "not copied: a bucket of this name here does not have the source's objects";
    }
    MirrorStore store{context_};
    co_return co_await store.put_notes(kUncopiedBucketsNotes, std::move(notes));
  }

  // Erases the source's credentials, and the history of its secrets.
  Task<Result<void>> store_outcome() {
    const Spec& spec = *snapshot_.spec;
    const Outcome outcome{.is_promoted = operation().kind == OperationKind::promote,
                          .endpoint = spec.source.endpoint,
                          .started_ms = spec.started_ms,
                          .ended_ms = context_.env.clock.wall_now().time_since_epoch().count(),
                          .complete_until_ms = snapshot_.complete_until_ms(),
                          .rewound_to_ms = spec.rewound_to_ms,
                          .keep_deleted_ms = spec.keep_deleted_ms,
                          .undelete_after_ms = snapshot_.earliest_promotion_ms()};
    meta::StandbyDocuments documents{.job = context_.job, .claim = context_.claim};
    documents.erased_prefixes.emplace_back(kMirrorPrefix);
    documents.values.emplace_back(kSpecDocument.key(), "");
    documents.values.emplace_back(meta::kStandbyRestoredMs.key(), "");
    documents.values.emplace_back(meta::kDivergedBeforeMs.key(), "");
    documents.values.emplace_back(kOutcomeDocument.key(), encode_json(outcome));
    Succession succession{snapshot_.state.source_cluster, spec.buckets, spec.follows_identities,
                          outcome.complete_until_ms, operation().demotion.value_or("")};
    if (outcome.is_promoted) {
      PREDA_CO_CHECK(co_await add_own_keys(context_, spec.rewound_to_ms, &succession));
      documents.values.emplace_back(kSuccessionDocument.key(), encode_json(succession));
    }
    PREDA_CO_CHECK(
        co_await meta::put_standby_documents(&context_.meta, documents, context_.deadline()));
    telemetry::log_info(
        outcome.is_promoted ? "promoted the standby" : "stopped the standby",
        {{"source", outcome.endpoint}, {"complete_until_ms", outcome.complete_until_ms}});
    co_return Result<void>{};
  }

  const MirrorContext& context_;
  jobs::JobControl& control_;
  const Snapshot& snapshot_;
  Store store_;
  RewindContext rewinder_;
  PromotionPlanner planner_;
  std::vector<BucketRecord> buckets_;
};

}  // namespace

Task<Result<void>> run_standby_job(MirrorContext context, copy::OrderSender::Parts workers,
                                   jobs::JobControl* control) {
  context.job = control->job().id;
  context.claim = control->job().claim;
  for (;;) {
    Supervisor supervisor{context, workers, *control};
    PREDA_CO_CHECK(co_await supervisor.run());
    PREDA_CO_TRY(const Snapshot snapshot,
                 co_await fetch_snapshot(&context.meta, &context.env.clock, context.deadline()));
    if (!snapshot.spec && !snapshot.outcome) co_return Result<void>{};
    if (snapshot.spec && !snapshot.spec->operation) continue;
    OperationRun operation{context, *control, snapshot};
    const Result<void> done = co_await operation.run();
    if (!snapshot.spec) co_return done;
    if (done) continue;
    if (done.error().code == ErrorCode::Cancelled) co_return done;
    const Result<void> stored = co_await operation.store_error(done.error());
    if (!stored) co_return make_error(ErrorCode::Cancelled, stored.error().detail);
    PREDA_CO_CHECK(co_await control->wait(kOperationRetryDelay));
  }
}

}  // namespace predastore::standby
