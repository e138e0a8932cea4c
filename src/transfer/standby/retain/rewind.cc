#include "standby/retain/rewind.h"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/reason.h"
#include "meta/standby.h"
#include "standby/retain/retained_bucket.h"

namespace predastore::standby {
namespace {

using VersionFilter = bool (*)(const ObjectRecord& version, std::int64_t time_ms);

bool was_absent_at(const ObjectRecord& version, std::int64_t time_ms) {
  return !existed_at(version, time_ms);
}

// The first copy of an added bucket makes old markers appear late. A source's clock can be behind
// by as much as a signature tolerates.
bool is_later_marker(const ObjectRecord& version, std::int64_t time_ms) {
  constexpr std::int64_t kSourceSkewMaxMs = 900'000;
  return version.is_delete_marker && version.appeared_ms > time_ms &&
         version.last_modified_ms > time_ms - kSourceSkewMaxMs;
}

// An earlier marker returns with the versions that it hid, or their key would be undeleted.
bool is_object_or_earlier_marker(const ObjectRecord& version, std::int64_t time_ms) {
  return !is_later_marker(version, time_ms);
}

// Versions are retained before others return, because they may have the same id.
class BucketRewind {
 public:
  BucketRewind(const RewindContext& context, const BucketRecord& bucket, std::int64_t time_ms)
      : context_(context),
        name_(bucket.name),
        retained_(context.clock, context.meta, bucket),
        time_ms_(time_ms) {}

  Task<Result<void>> rewind() {
    PREDA_CO_CHECK(co_await retained_.set_rewind(time_ms_, false));
    meta::VersionQuery live{.bucket = name_, .max_entries = kRetainedPageVersions};
    for (bool has_more = true; has_more;) {
      PREDA_CO_TRY(auto page, co_await context_.meta.list_versions(live, retained_.deadline()));
      PREDA_CO_CHECK(co_await move(std::move(page.versions), was_absent_at));
      has_more = page.is_truncated;
      live.key_marker = std::move(page.next_key_marker);
      live.version_id_marker = std::move(page.next_version_id_marker);
    }
    meta::pb::ListRetained removed;
    removed.set_removed_after_ms(time_ms_ - 1);  // also lists a removal at kLatestMs
    PREDA_CO_CHECK(co_await move_listed(std::move(removed), existed_at));
    co_return co_await retained_.set_rewind(time_ms_, true);
  }

  Task<Result<void>> undo_deletions() {
    meta::pb::ListRetained query;
    query.set_markers_after_ms(time_ms_);
    PREDA_CO_CHECK(co_await move_listed(query, is_later_marker));
    query.set_removed_after_ms(time_ms_);
    co_return co_await move_listed(query, is_object_or_earlier_marker);
  }

 private:
  Task<Result<void>> move_listed(meta::pb::ListRetained query, VersionFilter is_moved) {
    do {
      PREDA_CO_TRY(auto versions, co_await retained_.next_page(&query));
      PREDA_CO_CHECK(co_await move(std::move(versions), is_moved));
    } while (!query.cursor().empty());
    co_return Result<void>{};
  }

  Task<Result<void>> move(RetainedBucket::Versions versions, VersionFilter is_moved) {
    std::erase_if(versions, [&](const meta::ListedVersion& each) {
      return !is_moved(each.record, time_ms_);
    });
    PREDA_CO_TRY(const auto outcomes, co_await retained_.move(std::move(versions), ""));
    std::uint64_t moved = 0;
    for (const Result<void>& outcome : outcomes) {
      // AlreadyExists: a later version with that id is live.
      if (!outcome && outcome.error().code != ErrorCode::AlreadyExists) co_return outcome;
      if (outcome) ++moved;
    }
    if (!context_.step) co_return Result<void>{};
    co_return co_await context_.step(moved);
  }

  const RewindContext& context_;
  const std::string name_;
  RetainedBucket retained_;
  const std::int64_t time_ms_;
};

Task<Result<meta::RetainedSummary>> fetch_rewind_state(const RewindContext* context,
                                                       std::string bucket) {
  PREDA_CO_TRY(auto found, co_await meta::fetch_retained_summaries(
                               &context->meta, std::move(bucket), context->clock.now() + 10s));
  if (found.empty() || found.front().expires_ms != 0) co_return make_error(Reason::import_fenced);
  co_return std::move(found.front());
}

}  // namespace

Task<Result<void>> rewind_bucket(const RewindContext* context, BucketRecord bucket,
                                 std::int64_t to_ms) {
  PREDA_CO_TRY(const auto state, co_await fetch_rewind_state(context, bucket.name));
  const std::int64_t present_ms = state.rewound_to_ms == 0 ? kLatestMs : state.rewound_to_ms;
  if (present_ms == to_ms && !state.is_rewinding) co_return Result<void>{};
  BucketRewind rewind{*context, bucket, to_ms};
  co_return co_await rewind.rewind();
}

Task<Result<void>> end_rewind(const RewindContext* context, BucketRecord bucket) {
  return rewind_bucket(context, std::move(bucket), kLatestMs);
}

Task<Result<void>> undo_deletions(const RewindContext* context, BucketRecord bucket,
                                  std::int64_t after_ms) {
  PREDA_CO_TRY(const auto state, co_await fetch_rewind_state(context, bucket.name));
  if (state.rewound_to_ms != 0) {
    PREDA_CO_CHECK(co_await rewind_bucket(context, bucket, state.rewound_to_ms));
    if (state.rewound_to_ms != kLatestMs) co_return Result<void>{};
  }
  BucketRewind rewind{*context, bucket, after_ms};
  co_return co_await rewind.undo_deletions();
}

Task<Result<bool>> has_deletions(const RewindContext* context, BucketRecord bucket,
                                 std::int64_t after_ms) {
  RetainedBucket retained{context->clock, context->meta, std::move(bucket)};
  std::array<meta::pb::ListRetained, 2> queries;
  queries[0].set_removed_after_ms(after_ms);
  queries[1].set_markers_after_ms(after_ms);
  for (meta::pb::ListRetained& query : queries) {
    do {
      PREDA_CO_TRY(const auto versions, co_await retained.next_page(&query));
      if (!versions.empty()) co_return true;
    } while (!query.cursor().empty());
  }
  co_return false;
}

}  // namespace predastore::standby
