#include "standby/retain/restore.h"

#include <cstddef>
#include <tuple>

#include "meta/standby.h"
#include "meta/state/records.h"
#include "standby/retain/retained_bucket.h"

namespace predastore::standby {
namespace {

bool is_newer_version(const ObjectRecord& left, const ObjectRecord& right) {
  return std::tie(left.position, left.appeared_ms, left.retained_id) >
         std::tie(right.position, right.appeared_ms, right.retained_id);
}

// The last key of a page can continue on the next one, so the token carries its newest version.
Task<Result<RetainedListing>> choose_newest_versions(Clock* clock, meta::MetaService* meta,
                                                     RetainedSelection selection) {
  meta::pb::RetainedPage carried;
  if (!carried.ParseFromString(selection.token) || carried.versions_size() > 1)
    co_return make_error(ErrorCode::InvalidArgument, "the token is not that of a restore");
  RetainedListing chosen;
  for (const meta::pb::RetainedVersion& version : carried.versions()) {
    PREDA_CO_TRY(ObjectRecord record, meta::from_message(version.object()));
    chosen.versions.push_back({version.key(), std::move(record), false});
  }
  selection.token = carried.cursor();
  PREDA_CO_TRY(RetainedListing page, co_await list_retained(clock, meta, selection));
  for (meta::ListedVersion& version : page.versions) {
    // With a time, a marker competes: a key that it had deleted then stays deleted.
    if (version.record.is_delete_marker && !selection.at_ms) continue;
    if (chosen.versions.empty() || chosen.versions.back().key != version.key)
      chosen.versions.push_back(std::move(version));
    else if (is_newer_version(version.record, chosen.versions.back().record))
      chosen.versions.back() = std::move(version);
  }
  carried.Clear();
  carried.set_cursor(page.token);
  if (!page.token.empty() && !chosen.versions.empty()) {
    meta::pb::RetainedVersion& last = *carried.add_versions();
    last.set_key(chosen.versions.back().key);
    *last.mutable_object() = meta::to_message(chosen.versions.back().record);
    chosen.versions.pop_back();
  }
  chosen.token = carried.SerializeAsString();
  std::erase_if(chosen.versions,
                [](const meta::ListedVersion& each) { return each.record.is_delete_marker; });
  co_return chosen;
}

Task<Result<BucketRecord>> fetch_restorable_bucket(meta::MetaService* meta, std::string name,
                                                   bool accepts_other_owner, Instant deadline) {
  PREDA_CO_TRY(BucketRecord bucket, co_await meta->get_bucket(name, deadline));
  if (bucket.is_standby)
    co_return make_error(
        ErrorCode::Conflict,
        "bucket " + name +
            " is still a standby. Copy the versions to a local bucket with --to-bucket, or read "
            "them after `predastore standby rewind --to TIME`");
  if (bucket.is_importing()) co_return meta::closed_bucket_error(bucket);
  if (!accepts_other_owner) {
    PREDA_CO_CHECK(co_await check_single_owner(meta, name, deadline));
  }
  co_return bucket;
}

}  // namespace

Task<Result<void>> check_single_owner(meta::MetaService* meta, std::string bucket,
                                      Instant deadline) {
  PREDA_CO_TRY(const auto summaries,
               co_await meta::fetch_retained_summaries(meta, bucket, deadline));
  if (summaries.empty() || !summaries.front().had_other_owner) co_return Result<void>{};
  co_return make_error(ErrorCode::Conflict,
                       "bucket " + bucket +
                           " has belonged to another account, whose objects its present owner "
                           "could then read. Check the selection with `predastore standby "
                           "deleted`, and pass --force");
}

Task<Result<RetainedListing>> choose_restored(Clock* clock, meta::MetaService* meta,
                                              RestoreRequest request) {
  if (request.id == RetainedId{})
    co_return co_await choose_newest_versions(clock, meta, request.selection);
  RetainedListing chosen;
  meta::ListedVersion& named = chosen.versions.emplace_back();
  named.key = request.selection.prefix;
  named.record.retained_id = request.id;
  co_return chosen;
}

Task<Result<RetainedListing>> list_retained(Clock* clock, meta::MetaService* meta,
                                            RetainedSelection selection) {
  BucketRecord bucket;
  bucket.name = std::move(selection.bucket);
  RetainedBucket retained{*clock, *meta, std::move(bucket)};
  meta::pb::ListRetained query;
  query.set_prefix(std::move(selection.prefix));
  query.set_is_single_key(selection.is_single_key);
  query.set_cursor(std::move(selection.token));
  RetainedListing listing;
  PREDA_CO_TRY(listing.versions, co_await retained.next_page(&query));
  std::erase_if(listing.versions, [&selection](const meta::ListedVersion& each) {
    return selection.at_ms && !existed_at(each.record, *selection.at_ms);
  });
  listing.token = query.cursor();
  co_return listing;
}

Task<Result<RestoredPage>> restore_retained(Clock* clock, meta::MetaService* meta,
                                            RestoreRequest request) {
  PREDA_CO_TRY(BucketRecord bucket,
               co_await fetch_restorable_bucket(meta, request.selection.bucket,
                                                request.accepts_other_owner, clock->now() + 10s));
  PREDA_CO_TRY(RetainedListing chosen, co_await choose_restored(clock, meta, request));
  RetainedBucket retained{*clock, *meta, std::move(bucket)};
  PREDA_CO_TRY(const auto outcomes, co_await retained.move(chosen.versions, request.into));
  RestoredPage page{.token = std::move(chosen.token)};
  for (std::size_t i = 0; i < chosen.versions.size(); ++i) {
    if (outcomes[i])
      ++page.objects;
    else
      page.skipped.emplace_back(chosen.versions[i].key, outcomes[i].error());
  }
  co_return page;
}

}  // namespace predastore::standby
