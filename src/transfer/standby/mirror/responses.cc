#include "standby/mirror/responses.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "access/rules/validation.h"
#include "base/text.h"
#include "meta/feed.h"
#include "meta/lifecycle.h"
#include "s3wire/lineage.h"
#include "s3wire/names.h"
#include "standby/origin/answers.h"

namespace predastore::standby {
namespace {

constexpr std::size_t kChainMax = 16;
constexpr std::size_t kOriginFieldMaxBytes = 1024;
constexpr std::int64_t kOriginTimeMaxMs = 253'402'300'799'999;  // the year 9999

bool is_token(const std::string& text) { return access::NameRule{1, 64, "-_."}.accepts(text); }
bool is_time(std::int64_t time_ms) { return time_ms >= 0 && time_ms <= kOriginTimeMaxMs; }

template <class T>
Result<T> decode_response(std::string_view body) {
  T value;
  if (!decode_json(body, value)) return invalid_response("the JSON is incomplete or malformed");
  return value;
}

Result<void> decode_values(JsonMap<std::string>& values) {
  for (auto& [name, value] : values) {
    std::optional<std::string> decoded = from_base64(value);
    if (!decoded || name.size() > kOriginFieldMaxBytes)
      return invalid_response("a record is malformed");
    value = *std::move(decoded);
  }
  return {};
}

bool is_valid_cluster(const s3::origin::Cluster& cluster) {
  const auto is_short = [](const std::string& name) { return name.size() <= kOriginFieldMaxBytes; };
  return is_token(cluster.id) && is_token(cluster.recovery) &&
         is_token(cluster.demotion.value_or("0")) && is_token(cluster.reopening.value_or("0")) &&
         is_account_id(cluster.first_account) && cluster.chain.size() <= kChainMax &&
         std::ranges::all_of(cluster.chain, is_token) &&
         cluster.master_keys.size() <= s3::origin::kMasterKeysMax &&
         std::ranges::all_of(cluster.master_keys, is_short);
}

bool is_valid_bucket(const OriginBucket& bucket) {
  return s3::check_bucket_name(bucket.name) && is_token(bucket.incarnation) &&
         is_token(bucket.settings_digest) &&
         (bucket.owner == access::kFirstAccountOwner || is_account_id(bucket.owner));
}

bool is_valid_change(const OriginChange& change) {
  constexpr std::uint32_t kKindsMax = 32;  // the bits of meta::ChangeKinds
  if (change.kind >= kKindsMax || !is_time(change.time_ms)) return false;
  if (static_cast<meta::ChangeKind>(change.kind) == meta::ChangeKind::test) return true;
  return !change.key.empty() && change.last_modified_ms <= kOriginTimeMaxMs &&
         change.last_modified_ms >= -kOriginTimeMaxMs &&
         std::max({change.key.size(), change.version_id.size(), change.etag.size()}) <=
             kOriginFieldMaxBytes;
}

}  // namespace

Error invalid_response(std::string_view problem) {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("the source sent an invalid response: {}. Check the source, and "
                                "any proxy in front of it",
                                problem));
}

bool is_account_id(std::string_view text) {
  return text.size() == 12 && text.find_first_not_of("0123456789") == std::string_view::npos;
}

Result<s3::origin::OverviewPage> parse_overview_page(std::string_view body, std::string_view after,
                                                     const s3::origin::OverviewPage* cached) {
  PREDA_TRY(auto page, decode_response<s3::origin::OverviewPage>(body));
  if (!is_time(page.time_ms) || !is_valid_cluster(page.cluster) || !is_token(page.digest) ||
      page.position.size() > s3::kTimelineMaxChars || !from_hex(page.position))
    return invalid_response("the description of the cluster is malformed");
  if (!page.buckets && cached != nullptr && cached->digest == page.digest)
    page.buckets = cached->buckets;
  if (!page.buckets || page.buckets->size() > s3::origin::kPageEntriesMax ||
      (page.buckets->empty() && !page.is_last))
    return invalid_response("the list of buckets is malformed");
  for (OriginBucket& bucket : *page.buckets) {
    if (bucket.owner.empty()) bucket.owner = access::kFirstAccountOwner;
    if (!is_token(bucket.region)) bucket.region = std::string{};
    if (bucket.name <= after || !is_valid_bucket(bucket))
      return invalid_response("a bucket is malformed or out of order");
    after = bucket.name;
  }
  return page;
}

Result<ChangePage> parse_change_page(std::string_view body, std::uint64_t from) {
  PREDA_TRY(auto page, decode_response<ChangePage>(body));
  if (!is_time(page.time_ms) || page.changes.size() > s3::origin::kPageEntriesMax ||
      (page.changes.empty() && !page.is_last && !page.has_gap))
    return invalid_response("the page of changes is malformed");
  for (const OriginChange& change : page.changes) {
    if (change.sequence != from || !is_valid_change(change))
      return invalid_response("a change is malformed or missing");
    ++from;
  }
  return page;
}

Result<OriginSettings> parse_origin_settings(std::string_view body) {
  PREDA_TRY(auto sent, decode_response<s3::origin::Settings>(body));
  PREDA_CHECK(decode_values(sent.values));
  OriginSettings settings{.digest = std::move(sent.digest)};
  for (auto& [name, value] : sent.values) {
    const bool is_lifecycle = name == meta::kLifecycleDocument;
    if (value.size() >
        (is_lifecycle ? meta::kLifecycleDocumentMaxBytes : meta::kBucketDocumentMaxBytes))
      return invalid_response("a bucket setting is too large");
    settings.values[name] = std::move(value);
  }
  if (!settings.values.contains(s3::origin::kRecordValue))
    return invalid_response("the bucket's settings are incomplete");
  return settings;
}

Result<s3::origin::IdentityPage> parse_identity_page(std::string_view body) {
  PREDA_TRY(auto page, decode_response<s3::origin::IdentityPage>(body));
  if (page.generation == 0) return invalid_response("the identities have no generation");
  PREDA_CHECK(decode_values(page.records));
  return page;
}

Result<bool> parse_takeover(std::string_view body) {
  PREDA_TRY(const auto takeover, decode_response<s3::origin::Takeover>(body));
  return takeover.is_granted;
}

Result<Succession> parse_succession(std::string_view body) {
  PREDA_TRY(auto succession, decode_response<Succession>(body));
  if (is_time(succession.complete_until_ms)) return succession;
  return invalid_response("the time of its promotion is malformed");
}

}  // namespace predastore::standby
