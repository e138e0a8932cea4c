#include "standby/control/standby_job.h"

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "access/bucket/bucket_access.h"
#include "importer/import_store.h"
#include "standby/control/snapshot.h"
#include "standby/control/undeleter.h"
#include "standby/follow/follow.h"
#include "standby/mirror/mirror_store.h"
#include "standby/retain/rewind.h"
#include "telemetry/log.h"

namespace predastore::standby {
namespace {

constexpr Duration kOperationRetryDelay = 3s;
constexpr std::array kSourceAccessDocuments{access::kPolicyDocument, access::kAclDocument,
                                            access::kOwnershipDocument,
                                            access::kPublicAccessDocument};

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
                  [&control](std::uint64_t /*moved*/) { return control.step(0); }},
        undeleter_(context, rewinder_, snapshot) {}

  Task<Result<void>> run() {
    PREDA_CO_CHECK(co_await fence_buckets());
    // A former leader can create a bucket after the operation has listed them.
    if (!snapshot_.spec) co_return co_await for_each_bucket(&OperationRun::open);
    if (operation().to_ms != 0 || operation().kind == OperationKind::resume)
      co_return co_await rewind();
    if (operation().kind == OperationKind::promote) {
      PREDA_CO_CHECK(co_await promote_identities(context_, snapshot_.spec->rewound_to_ms));
      PREDA_CO_CHECK(co_await revoke_access_to_deleted());
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::promote));
    } else {
      PREDA_CO_CHECK(co_await drop_identities(context_));
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::revoke_access));
      PREDA_CO_CHECK(co_await control_.wait(kAccessCacheAge));
      PREDA_CO_CHECK(co_await for_each_bucket(&OperationRun::open));
    }
    PREDA_CO_CHECK(co_await conclude_notes());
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
    importer::ImportStore imports{context_.meta};
    PREDA_CO_TRY(*bucket, co_await imports.advance_epoch(*bucket, context_.deadline()));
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
    if (operation().undeletes) {
      PREDA_CO_CHECK(co_await undeleter_.undelete(*bucket));
    }
    if (!snapshot_.stays_deleted(bucket->name)) {
      const auto followed = snapshot_.buckets.find(bucket->name);
      const bool has_skipped =
          followed != snapshot_.buckets.end() && followed->second.has_ever_skipped;
      PREDA_CO_CHECK(
          co_await promote_settings(context_, *bucket, snapshot_.spec->rewound_to_ms, has_skipped));
    }
    co_return co_await open(bucket);
  }

  // Without a promotion, the source must not decide who can write to the open bucket.
  Task<Result<void>> revoke_access(BucketRecord* bucket) {
    for (const char* name : kSourceAccessDocuments) {
      const meta::BucketDocumentChange removal{bucket->name, name, std::nullopt, std::nullopt};
      const meta::WriteDeadline deadline = importer::import_deadline(*bucket, context_.deadline());
      PREDA_CO_CHECK(co_await context_.meta.set_bucket_document(removal, deadline));
    }
    co_return Result<void>{};
  }

  Task<Result<void>> open(BucketRecord* bucket) {
    const auto keep_ms = static_cast<std::int64_t>(
        snapshot_.spec ? snapshot_.spec->keep_deleted_ms : snapshot_.outcome->keep_deleted_ms);
    importer::ImportStore imports{context_.meta};
    PREDA_CO_CHECK(co_await imports.abort_staged(*bucket, context_.deadline()));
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
                          .undelete_after_ms = snapshot_.undelete_after_ms()};
    meta::StandbyDocuments documents{.job = context_.job, .claim = context_.claim};
    documents.erased_prefixes.emplace_back(kMirrorPrefix);
    documents.values.emplace_back(kSpecDocument.key(), "");
    documents.values.emplace_back(meta::kStandbyRestoredMs.key(), "");
    documents.values.emplace_back(kOutcomeDocument.key(), encode_json(outcome));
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
  Undeleter undeleter_;
  std::vector<BucketRecord> buckets_;
};

}  // namespace

Task<Result<void>> run_standby_job(MirrorContext context, importer::OrderSender::Parts workers,
                                   jobs::JobControl* control) {
  context.job = control->job().id;
  context.claim = control->job().claim;
  for (;;) {
    PREDA_CO_CHECK(co_await follow(context, workers, control));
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
