#include "access/bucket/bucket_access.h"
#include "admin/access/requests.h"
#include "admin/buckets/bucket_update.h"
#include "base/reason.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

constexpr int kRuleAttemptsMax = 20;

bool is_plain_conflict(const Result<void>& result) {
  return !result && result.error().code == ErrorCode::Conflict && reason_of(result) == Reason::none;
}

Task<Result<api::BucketRules>> change_bucket_rule(const Call& call, api::ChangeBucketRule request) {
  const std::string& name = call.parameters[0];
  const Instant deadline = call.deadline();
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(deadline));
  for (int attempt = 1;; ++attempt) {
    PREDA_CO_TRY(BucketUpdate update, co_await BucketUpdate::fetch(&call.meta, name, deadline));
    PREDA_CO_CHECK(update.change_rule(call.parameters[1], request));
    const std::string account = access::owning_account(*state, update.bucket().owner);
    Result<void> stored = co_await update.store(&call.meta, account, deadline);
    call.invalidate_buckets();
    if (is_plain_conflict(stored) && attempt < kRuleAttemptsMax) continue;
    PREDA_CO_CHECK(with_admin_error(std::move(stored)));
    for (const std::string& change : update.changes())
      telemetry::log_info("changed bucket settings", {{"bucket", name}, {"change", change}});
    co_return update.rules();
  }
}

Task<Result<void>> remove_bucket(const Call& call) {
  const std::string& name = call.parameters[0];
  const meta::WriteDeadline until{call.deadline()};
  Result<void> removed = co_await call.meta.delete_bucket(name, until);
  call.invalidate_buckets();
  if (removed) telemetry::log_info("removed a bucket", {{"bucket", name}});
  if (!is_plain_conflict(removed)) co_return removed;
  co_return make_error(ErrorCode::Conflict,
                       "cannot remove bucket " + name +
                           ": it is not empty. Delete its objects, noncurrent versions and delete "
                           "markers with an S3 client or the console");
}

}  // namespace

// Sessions use the S3 API instead, which applies bucket policies.
std::span<const Route> bucket_routes() {
  static constexpr std::array kRoutes{
      route<change_bucket_rule>(api::kChangeBucketRule, Audience::operators,
                                "predastore:ChangeBucketRule",
                                "Create, change or remove one lifecycle or replication rule.",
                                {.feature = feature::kLifecycle, .sessions = Sessions::never}),
      route<remove_bucket>(api::kRemoveBucket, Audience::operators, "predastore:RemoveBucket",
                           "Remove an empty bucket, and abort its incomplete uploads.",
                           {.status = 204, .sessions = Sessions::never}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
