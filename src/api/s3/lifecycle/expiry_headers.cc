#include "s3/lifecycle/expiry_headers.h"

#include <fmt/format.h>

#include <algorithm>

#include "lifecycle/evaluate.h"
#include "lifecycle/rules_cache.h"
#include "s3wire/dates.h"

namespace predastore::s3 {
namespace {

Task<Result<lifecycle::StoredRules>> lifecycle_rules_of(Call& call) {
  const access::BucketAccess& bucket = call.permit.bucket();
  return call.lifecycle_rules.rules_of(call.bucket(), bucket.incarnation,
                                       bucket.lifecycle_generation, call.deadline());
}

// An HTTP date ends with the year 9999.
std::string expiry_date(std::int64_t time_ms) {
  return http_date(std::min<std::int64_t>(time_ms, 253'402'214'400'000));
}

}  // namespace

Task<void> add_expiration_header(Call& call, const ObjectRecord& object, http::Headers& headers) {
  const auto rules = co_await lifecycle_rules_of(call);
  if (!rules || !rules->configuration) co_return;
  const auto expiry = lifecycle::object_expiry(*rules->configuration, call.key(), object, {});
  if (!expiry) co_return;
  headers.add("x-amz-expiration",
              fmt::format(R"(expiry-date="{}", rule-id="{}")", expiry_date(expiry->time_ms),
                          encode_uri(expiry->rule_id, true)));
}

Task<void> add_abort_headers(Call& call, std::int64_t initiated_ms, http::Headers& headers) {
  const auto rules = co_await lifecycle_rules_of(call);
  if (!rules || !rules->configuration) co_return;
  const auto expiry = lifecycle::upload_expiry(*rules->configuration, call.key(), initiated_ms, {});
  if (!expiry) co_return;
  headers.add("x-amz-abort-date", expiry_date(expiry->time_ms));
  headers.add("x-amz-abort-rule-id", encode_uri(expiry->rule_id, true));
}

}  // namespace predastore::s3
