#include "admin/api/trash.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "access/bucket/bucket_access.h"
#include "access/policy/admin_actions.h"
#include "admin/access/requests.h"
#include "admin/access/trash_access.h"
#include "admin/buckets/trash_period.h"
#include "base/parse.h"
#include "base/text.h"
#include "meta/settings.h"
#include "meta/trash.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

using access::policy::kConfigureTrashAction;
using access::policy::kPurgeTrashAction;
using access::policy::kViewTrashAction;

constexpr std::size_t kSelectedKeyBytesMax = 1024;
constexpr Duration kPurgeRequestTime = 1s;  // for counting or waiting
constexpr Duration kPurgePollInterval = 50ms;
constexpr const char* kPurgeRunningToken = "running";

Error invalid_trash_request(std::string why) {
  return make_error(ErrorCode::InvalidArgument, std::move(why));
}

api::Trash trash_body(const meta::TrashSummary& summary, const access::AccessState& state) {
  const BucketRecord& bucket = summary.bucket;
  api::Trash body{.name = bucket.name,
                  .bucket = bucket.original_name(),
                  .keep_deleted_seconds = static_cast<std::uint64_t>(bucket.keep_deleted_ms / 1000),
                  .versions = summary.versions,
                  .bytes = summary.bytes,
                  .account_id = access::owning_account(state, bucket.owner)};
  if (bucket.is_deleted()) body.deleted_ms = bucket.deleted_ms;
  if (summary.begins_ms != 0 && summary.complete_from_ms != kLatestMs)
    body.restorable_from_ms = std::max(summary.begins_ms, summary.complete_from_ms);
  if (const access::Account* owner = state.find_account(body.account_id))
    body.account = owner->name;
  return body;
}

Task<Result<api::Trash>> describe_trash(const Call& call, meta::TrashSummary summary) {
  PREDA_CO_TRY(const auto state, co_await call.identities.state(call.deadline()));
  co_return trash_body(summary, *state);
}

// Of the bucket in the path. It is empty if the bucket never had a period.
Task<Result<meta::TrashSummary>> fetch_trash(const Call& call) {
  const std::string& name = call.parameters[0];
  auto found = co_await meta::fetch_trash_summaries(&call.meta, name, call.deadline());
  if (found && !found->empty()) co_return std::move(found->front());
  if (!found && found.error().code != ErrorCode::NotFound) co_return found.error();
  auto bucket = co_await call.meta.get_bucket(name, call.deadline());
  if (bucket) co_return meta::TrashSummary{*std::move(bucket)};
  if (bucket.error().code != ErrorCode::NotFound) co_return bucket.error();
  co_return make_error(
      ErrorCode::NotFound,
      fmt::format("no existing or deleted bucket is named {}; see `predastore trash ls`", name));
}

Result<meta::TrashScope> parse_trash_scope(const api::SelectTrash& select) {
  if (select.key && (select.key->empty() || !select.prefix.empty()))
    return invalid_trash_request("\"key\" must not be empty, and excludes \"prefix\"");
  meta::TrashScope scope{select.key.value_or(select.prefix), select.key.has_value()};
  if (scope.prefix.size() > kSelectedKeyBytesMax)
    return invalid_trash_request("the key or prefix exceeds 1024 bytes");
  return scope;
}

std::string trash_scope_text(const meta::TrashScope& scope) {
  if (scope.is_whole_bucket()) return "all keys";
  return (scope.is_single_key ? "key " : "prefix ") + scope.prefix;
}

// Tokens are hexadecimal, because clients escape some characters of keys for display.
Result<std::string> parse_trash_cursor(const std::string& token) {
  if (auto cursor = from_hex(token)) return *std::move(cursor);
  return invalid_trash_request("\"next_token\" is not that of the previous response");
}

std::optional<std::string> trash_token_of(const std::string& cursor) {
  if (cursor.empty()) return std::nullopt;
  return to_hex(as_bytes(cursor));
}

Task<Result<api::TrashList>> list_trashes(const Call& call) {
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  PREDA_CO_TRY(const auto summaries,
               co_await meta::fetch_trash_summaries(&call.meta, "", call.deadline()));
  PREDA_CO_TRY(const auto default_ms,
               co_await meta::settings::kKeepDeletedMs.get(call.meta, call.deadline()));
  api::TrashList list;
  list.default_keep_deleted_seconds = static_cast<std::uint64_t>(default_ms.value_or(0) / 1000);
  for (const meta::TrashSummary& summary : summaries) {
    const BucketRecord& bucket = summary.bucket;
    if ((bucket.keep_deleted_ms != 0 || summary.versions != 0 || bucket.is_deleted()) &&
        check_trash_action(call.caller, *state, kViewTrashAction, bucket))
      list.trashes.push_back(trash_body(summary, *state));
  }
  std::ranges::sort(list.trashes, {}, [](const api::Trash& trash) {
    return std::tie(trash.bucket, trash.deleted_ms, trash.name);
  });
  if (!list.trashes.empty())
    telemetry::log_always("listed the buckets with a trash",
                          {{"by", call.caller.name()}, {"remote", call.caller.address}});
  co_return list;
}

Task<Result<api::TrashPage>> list_kept_versions(const Call& call, api::SelectTrash select) {
  meta::TrashQuery query{call.parameters[0]};
  PREDA_CO_TRY(query.scope, parse_trash_scope(select));
  PREDA_CO_TRY(query.cursor, parse_trash_cursor(select.next_token));
  PREDA_CO_TRY(const meta::TrashSummary summary, co_await fetch_trash(call));
  PREDA_CO_CHECK(co_await authorize_trash(call, kViewTrashAction, summary.bucket,
                                          "list " + trash_scope_text(query.scope)));
  PREDA_CO_TRY(const auto page, co_await meta::list_trash(&call.meta, query, call.deadline()));
  api::TrashPage body{.next_token = trash_token_of(page.cursor)};
  PREDA_CO_TRY(body.trash, co_await describe_trash(call, summary));
  for (const meta::ListedVersion& version : page.versions) {
    const ObjectRecord& record = version.record;
    body.versions.push_back({.id = record.retained_id.value(),
                             .key = version.key,
                             .version_id = record.version_selector(),
                             .size_bytes = record.size_bytes,
                             .etag = record.etag,
                             .deleted_ms = record.removed_ms,
                             .expires_ms = summary.expires_ms(record.deadline)});
    if (record.appeared_ms != 0) body.versions.back().appeared_ms = record.appeared_ms;
  }
  co_return body;
}

// The token has the bucket's incarnation, and the last id that the operator was told about.
Result<RetainedId> parse_purge_limit(const api::PurgeTrash& request,
                                     const meta::TrashSummary& summary) {
  if (request.scope.empty() && request.dry_run) return summary.last_id;
  std::string_view rest = request.scope;
  const auto incarnation = parse_integer<std::uint64_t>(take_until(rest, '-'));
  const auto last_id = parse_integer<std::uint64_t>(rest);
  if (!incarnation || !last_id)
    return invalid_trash_request("\"scope\" must be that of the response to a dry run");
  if (*incarnation != summary.bucket.incarnation.value())
    return make_error(
        ErrorCode::Conflict,
        "bucket " + summary.bucket.name + " was deleted and created again; nothing was removed");
  return std::min(RetainedId{*last_id}, summary.last_id);
}

Task<Result<void>> count_purge(const Call& call, meta::TrashQuery query, RetainedId last_id,
                               api::PurgedTrash* body) {
  const Instant until = call.deadline(kPurgeRequestTime);
  do {
    PREDA_CO_TRY(auto page, co_await meta::list_trash(&call.meta, query, call.deadline()));
    for (const meta::ListedVersion& version : page.versions) {
      if (version.record.retained_id > last_id) continue;
      ++body->versions;
      body->bytes += version.record.size_bytes;
    }
    query.cursor = std::move(page.cursor);
  } while (!query.cursor.empty() && call.env.clock.now() < until);
  body->next_token = trash_token_of(query.cursor);
  co_return Result<void>{};
}

// The leader finishes a purge. A deleted bucket disappears with its last version.
Task<Result<api::PurgedTrash>> wait_for_purge(const Call& call, api::PurgedTrash body) {
  const Instant until = call.deadline(kPurgeRequestTime);
  for (;;) {
    const auto summary = co_await fetch_trash(call);
    if (!summary && summary.error().code != ErrorCode::NotFound) co_return summary.error();
    if (!summary || !summary->is_purging) co_return body;
    if (call.env.clock.now() >= until) break;
    co_await sleep_for(call.env.clock, kPurgePollInterval);
  }
  body.next_token = kPurgeRunningToken;
  co_return body;
}

Task<Result<api::PurgedTrash>> purge_kept_versions(const Call& call, api::PurgeTrash request) {
  api::PurgedTrash body{.scope = request.scope};
  if (!request.dry_run && request.select.next_token == kPurgeRunningToken)
    co_return co_await wait_for_purge(call, std::move(body));
  meta::TrashQuery query{call.parameters[0]};
  PREDA_CO_TRY(query.scope, parse_trash_scope(request.select));
  PREDA_CO_TRY(query.cursor, parse_trash_cursor(request.select.next_token));
  PREDA_CO_TRY(const meta::TrashSummary summary, co_await fetch_trash(call));
  PREDA_CO_TRY(const RetainedId last_id, parse_purge_limit(request, summary));
  const std::string verb = request.dry_run ? "count " : "remove ";
  PREDA_CO_CHECK(co_await authorize_trash(call, kPurgeTrashAction, summary.bucket,
                                          verb + trash_scope_text(query.scope)));
  PREDA_CO_TRY(body.trash, co_await describe_trash(call, summary));
  body.scope = fmt::format("{}-{}", summary.bucket.incarnation.value(), last_id.value());
  if (!request.dry_run) {
    PREDA_CO_TRY(const meta::PurgeProgress progress,
                 co_await meta::purge_trash(&call.meta, summary.bucket, query.scope, last_id,
                                            call.deadline()));
    if (progress.has_more) body.next_token = kPurgeRunningToken;
  } else if (query.scope.is_whole_bucket() && request.scope.empty()) {
    body.versions = summary.versions;
    body.bytes = summary.bytes;
  } else {
    PREDA_CO_CHECK(co_await count_purge(call, std::move(query), last_id, &body));
  }
  co_return body;
}

Task<Result<api::Trash>> configure_trash(const Call& call, api::ConfigureTrash request) {
  meta::BucketOptions options;
  options.bucket = call.parameters[0];
  PREDA_CO_TRY(options.keep_deleted_ms,
               co_await check_trash_period(&call.meta, request.keep_deleted, call.deadline()));
  PREDA_CO_TRY(const auto bucket, co_await call.meta.get_bucket(options.bucket, call.deadline()));
  PREDA_CO_CHECK(co_await authorize_trash(
      call, kConfigureTrashAction, bucket,
      "set the period to " + trash_period_text(options.keep_deleted_ms.value_or(0))));
  if (options.keep_deleted_ms) {
    log_trash_period(options.bucket, *options.keep_deleted_ms, call.caller.name());
    const meta::WriteDeadline until{call.deadline(), bucket.incarnation};
    PREDA_CO_CHECK(co_await call.meta.set_bucket_options(options, until));
  }
  PREDA_CO_TRY(meta::TrashSummary summary, co_await fetch_trash(call));
  co_return co_await describe_trash(call, std::move(summary));
}

}  // namespace

std::span<const Route> trash_routes() {
  static constexpr std::array kRoutes{
      route<list_trashes>(api::kListTrashes, Audience::operators, kViewTrashAction,
                          "List the existing and the deleted buckets that have a trash. A session "
                          "sees those on which it is allowed the action.",
                          {.sessions = Sessions::handler}),
      route<list_kept_versions>(api::kListTrash, Audience::operators, kViewTrashAction,
                                "List one page of the versions in a trash.",
                                {.is_read_only = true}),
      route<purge_kept_versions>(
          api::kPurgeTrash, Audience::operators, kPurgeTrashAction,
          "Permanently remove versions from a trash, or count them. Without a key or prefix, it "
          "also removes a deleted bucket. Repeat the request while the response has `next_token`.",
          {.feature = feature::kTrash}),
      route<configure_trash>(api::kConfigureTrash, Audience::operators, kConfigureTrashAction,
                             "Set how long a bucket keeps the versions that are deleted or "
                             "overwritten from now on."),
  };
  return kRoutes;
}

}  // namespace predastore::admin
