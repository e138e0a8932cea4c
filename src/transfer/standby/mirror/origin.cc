#include "standby/mirror/origin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "meta/access_records.h"
#include "standby/mirror/responses.h"

namespace predastore::standby {
namespace {

using s3::origin::IdentityPage;
using s3::origin::OverviewPage;
using OriginQuery = std::map<std::string, std::string>;

constexpr std::size_t kOverviewPagesMax = 200;
constexpr std::size_t kIdentityPagesMax = 256;
constexpr std::size_t kIdentitiesMaxBytes = std::size_t{256} << 20;  // above the source's quotas
constexpr std::size_t kIdentityOverheadBytes = 64;
// In one round, so that many new buckets do not delay the others.
constexpr std::size_t kWatchRequestsMax = 8;

OriginQuery origin_query(const char* part) { return {{s3::origin::kSelector, part}}; }

Task<Result<IdentityPage>> fetch_identity_page(OriginTransport* transport, OriginQuery query) {
  // Without these, a source of 0.7.0 omits fields of the records.
  query["origins"] = "1";
  query["user-states"] = "1";
  PREDA_CO_TRY(const std::string body, co_await transport->send(std::move(query)));
  co_return parse_identity_page(body);
}

Result<void> add_identity_page(IdentityPage page, NamedValues& records) {
  for (auto& [name, value] : page.records) {
    if (value.empty())
      records.erase(name);
    else
      records[name] = std::move(value);
  }
  std::size_t size_bytes = 0;
  for (const auto& [name, value] : records)
    size_bytes += kIdentityOverheadBytes + name.size() + value.size();
  if (size_bytes > kIdentitiesMaxBytes) return invalid_response("the identities exceed 256 MiB");
  return {};
}

// False if the source no longer has these changes.
Task<Result<bool>> fetch_identity_changes(OriginTransport* transport, OriginIdentities* known) {
  OriginQuery query = origin_query("identities");
  query["since"] = std::to_string(known->generation);
  PREDA_CO_TRY(IdentityPage page, co_await fetch_identity_page(transport, std::move(query)));
  if (!page.is_last) co_return false;
  known->generation = page.generation;
  PREDA_CO_CHECK(add_identity_page(std::move(page), known->records));
  co_return true;
}

// Has the generation of the first page. Later pages can be newer.
Task<Result<OriginIdentities>> list_identities(OriginTransport* transport, const char* part) {
  OriginIdentities listed;
  OriginQuery query = origin_query(part);
  for (std::size_t pages = 0; pages < kIdentityPagesMax; ++pages) {
    PREDA_CO_TRY(IdentityPage page, co_await fetch_identity_page(transport, query));
    if (pages == 0) listed.generation = page.generation;
    for (const auto& [name, value] : page.records) query["after"] = std::max(query["after"], name);
    const bool is_last = page.is_last;
    PREDA_CO_CHECK(add_identity_page(std::move(page), listed.records));
    if (is_last) co_return listed;
  }
  co_return invalid_response("the list of identities does not end");
}

}  // namespace

Origin::Origin(Clock& clock, std::unique_ptr<OriginTransport> transport)
    : clock_(clock), transport_(std::move(transport)) {}

Task<Result<std::optional<Overview>>> Origin::fetch_overview(std::vector<std::string> selection) {
  Overview overview{.requested_ms = clock_.wall_now().time_since_epoch().count()};
  const std::set<std::string> selected{selection.begin(), selection.end()};
  const auto known = pages_;
  std::vector<OverviewPage> pages;
  OriginQuery query = origin_query("overview");
  while (pages.empty() || !pages.back().is_last) {
    if (pages.size() == kOverviewPagesMax)
      co_return invalid_response("the list of buckets does not end");
    const OverviewPage* cached =
        known != nullptr && pages.size() < known->size() ? &(*known)[pages.size()] : nullptr;
    query["unless"] = cached != nullptr ? cached->digest : "";
    query["position"] = pages.empty() ? known_position_ : overview.position;
    const Result<std::string> body = co_await transport_->send(query);
    if (!body && body.error().code == ErrorCode::Unsupported && pages.empty())
      co_return std::optional<Overview>{};
    if (!body) co_return body.error();
    PREDA_CO_TRY(OverviewPage page, parse_overview_page(*body, query["after"], cached));
    if (pages.empty()) {
      overview.cluster = page.cluster;
      overview.contains_known = page.contains_known;
      overview.time_ms = std::min(page.time_ms, overview.requested_ms);
      overview.ahead_ms = page.time_ms - overview.time_ms;
    }
    if (page.cluster.id != overview.cluster.id ||
        page.cluster.recovery != overview.cluster.recovery ||
        (!overview.position.empty() && !page.contains_known))
      co_return invalid_response("the cluster changed between two pages");
    overview.position = page.position;
    overview.term = page.term;
    for (const OriginBucket& bucket : *page.buckets) {
      query["after"] = bucket.name;
      if (selected.empty() || selected.contains(bucket.name)) overview.buckets.push_back(bucket);
    }
    pages.push_back(std::move(page));
  }
  pages_ = std::make_shared<const std::vector<OverviewPage>>(std::move(pages));
  co_return std::optional{std::move(overview)};
}

Task<Result<std::optional<Overview>>> Origin::watch_overview(std::vector<std::string> selection) {
  PREDA_CO_TRY(std::optional<Overview> overview, co_await fetch_overview(selection));
  if (!overview) co_return overview;
  std::vector<std::vector<std::string>> requests;
  bool has_positions = true;
  for (const OriginBucket& bucket : overview->buckets) {
    if (!bucket.needs_watch) continue;
    if (requests.empty() || requests.back().size() == s3::origin::kWatchedBucketsMax)
      requests.emplace_back();
    requests.back().push_back(bucket.name);
    has_positions = has_positions && bucket.end.era != 0;
  }
  requests.resize(std::min(requests.size(), kWatchRequestsMax));
  for (const std::vector<std::string>& names : requests) {
    OriginQuery query = origin_query("watch");
    query["buckets"] = fmt::format("{}", fmt::join(names, ","));
    const Result<std::string> watched = co_await transport_->send(std::move(query));
    // A source that accepts no writes can still be copied. The next round repeats the renewal.
    if (!watched && has_positions) break;
    if (!watched) co_return watched.error();
  }
  if (has_positions) co_return overview;
  co_return co_await fetch_overview(std::move(selection));
}

Task<Result<ChangePage>> Origin::fetch_changes(std::string incarnation, FeedPosition from) {
  const std::int64_t requested_ms = clock_.wall_now().time_since_epoch().count();
  OriginQuery query = origin_query("changes");
  query["incarnation"] = std::move(incarnation);
  query["era"] = std::to_string(from.era);
  query["sequence"] = std::to_string(from.sequence);
  PREDA_CO_TRY(const std::string body, co_await transport_->send(std::move(query)));
  PREDA_CO_TRY(ChangePage page, parse_change_page(body, from.sequence));
  page.time_ms = std::min(page.time_ms, requested_ms);
  co_return page;
}

Task<Result<OriginSettings>> Origin::fetch_settings(OriginBucket bucket) {
  OriginQuery query = origin_query("settings");
  query["bucket"] = std::move(bucket.name);
  query["incarnation"] = std::move(bucket.incarnation);
  PREDA_CO_TRY(const std::string body, co_await transport_->send(std::move(query)));
  co_return parse_origin_settings(body);
}

Task<Result<OriginIdentities>> Origin::fetch_identities(OriginIdentities known, bool has_secrets) {
  if (!has_secrets) {
    PREDA_CO_TRY(known, co_await list_identities(transport_.get(), "accounts"));
    std::erase_if(known.records, [](const auto& record) {
      return !record.first.starts_with(meta::access_records::kAccounts);
    });
    co_return known;
  }
  if (known.generation != 0) {
    PREDA_CO_TRY(const bool is_current, co_await fetch_identity_changes(transport_.get(), &known));
    if (is_current) co_return known;
  }
  PREDA_CO_TRY(known, co_await list_identities(transport_.get(), "identities"));
  PREDA_CO_TRY(const bool is_consistent, co_await fetch_identity_changes(transport_.get(), &known));
  if (is_consistent) co_return known;
  co_return make_error(ErrorCode::Unavailable,
                       "the source's identities changed while they were read");
}

Task<Result<void>> Origin::send_report(std::string report) {
  OriginQuery query = origin_query("contact");
  query["report"] = std::move(report);
  PREDA_CO_CHECK(co_await transport_->send(std::move(query)));
  co_return Result<void>{};
}

Task<Result<bool>> Origin::claim_succession(std::string demotion, std::string standby) {
  OriginQuery query = origin_query("claim");
  query["demotion"] = std::move(demotion);
  query["standby"] = std::move(standby);
  PREDA_CO_TRY(const std::string body, co_await transport_->send(std::move(query)));
  co_return parse_takeover(body);
}

Task<Result<void>> Origin::confirm_following(std::string reopening, std::string standby) {
  OriginQuery query = origin_query("following");
  query["reopening"] = std::move(reopening);
  query["standby"] = std::move(standby);
  PREDA_CO_CHECK(co_await transport_->send(std::move(query)));
  co_return Result<void>{};
}

Task<Result<Succession>> Origin::fetch_succession() {
  PREDA_CO_TRY(const std::string body, co_await transport_->send(origin_query("succession")));
  co_return parse_succession(body);
}

}  // namespace predastore::standby
