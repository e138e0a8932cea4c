#include "admin/options_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "admin/growth_json.h"
#include "admin/respond.h"
#include "base/text.h"
#include "crypto/holder.h"
#include "meta/administration.h"
#include "meta/service/upgrade.h"
#include "model/compression.h"
#include "model/limits.h"
#include "model/rs_scheme.h"
#include "repair/maintenance/reconciler.h"
#include "telemetry/log.h"

namespace predastore::admin {

namespace json = boost::json;

namespace {

constexpr Duration kChangeTimeout = 10s;
constexpr std::size_t kBodyBytesMax = 16 * 1024;
constexpr std::string_view kBuckets = "/v1/buckets";
constexpr std::string_view kCluster = "/v1/cluster";

// `use` may be null: not known.
json::object to_json(const BucketRecord& bucket, const meta::BucketUse* use) {
  json::object object;
  object["name"] = bucket.name;
  object["created_ms"] = bucket.created_ms;
  object["region"] = bucket.region;
  object["rs"] = to_text(bucket.rs);
  object["compression"] = name_of(bucket.compression);
  object["quota_bytes"] = bucket.quota_bytes;
  if (use == nullptr || use->is_counting) return object;
  object["objects"] = use->objects;
  object["object_bytes"] = use->object_bytes;
  object["part_bytes"] = use->part_bytes;
  return object;
}

// In order of names. Null: there is none.
const meta::BucketUse* use_of(const std::vector<meta::BucketUse>& uses, const std::string& name) {
  const auto at = std::ranges::lower_bound(uses, name, {}, &meta::BucketUse::bucket);
  return at != uses.end() && at->bucket == name ? &*at : nullptr;
}

Error bad(std::string why) { return make_error(ErrorCode::InvalidArgument, std::move(why)); }

Result<json::object> parse_object(const std::string& body) {
  boost::system::error_code error;
  json::value parsed = json::parse(body, error);
  if (error || !parsed.is_object()) return bad("the body is no JSON object");
  if (parsed.as_object().empty()) return bad("the body changes nothing");
  return std::move(parsed.as_object());
}

Result<Compression> compression_of(const json::value& value) {
  if (value.is_string()) {
    const auto compression = parse_compression(std::string{value.as_string()});
    if (compression) return *compression;
  }
  return bad("\"compression\" is none, lz4, snappy, zstd, or (of a bucket) default");
}

Result<meta::BucketOptions> bucket_options_of(const std::string& body) {
  PREDA_TRY(const json::object object, parse_object(body));
  meta::BucketOptions options;
  for (const auto& [name, value] : object) {
    if (name == "compression") {
      PREDA_TRY(options.compression, compression_of(value));
    } else if (name == "quota") {
      const bool is_text = value.is_string();
      const std::string_view text = is_text ? std::string_view{value.as_string()} : "";
      options.quota_bytes = text == "none" ? std::optional<std::uint64_t>{0} : parse_size(text);
      if (!is_text || !options.quota_bytes || (text != "none" && *options.quota_bytes == 0))
        return bad("\"quota\" is a size such as 10GiB, or none");
    } else if (name == "rs") {
      PREDA_TRY(options.rs, parse_rs(value.is_string() ? std::string_view{value.as_string()} : ""));
    } else {
      return bad("nothing is called \"" + std::string{name} + "\" here");
    }
  }
  return options;
}

struct ClusterChange {
  meta::ClusterOptions options;
  bool wants_reconcile = false;
  std::optional<meta::UpgradeWish> upgrade;
  std::string administered_by;  // empty: as it is
};

Result<ClusterChange> cluster_change_of(const std::string& body) {
  PREDA_TRY(const json::object object, parse_object(body));
  ClusterChange change;
  for (const auto& [name, value] : object) {
    if (name == "compression") {
      PREDA_TRY(change.options.compression, compression_of(value));
    } else if (name == "sweep" && value.is_bool()) {
      change.options.is_sweep_off = !value.as_bool();
    } else if (name == "inline_max_bytes") {
      boost::system::error_code problem;
      const auto bytes = value.to_number<std::uint32_t>(problem);
      if (problem || bytes > kInlineMaxBytes)
        return bad("\"inline_max_bytes\" is a number from 0 to " + std::to_string(kInlineMaxBytes));
      change.options.inline_max_bytes = bytes;
    } else if (name == "reconcile" && value.is_bool()) {
      change.wants_reconcile = value.as_bool();
    } else if (name == "upgrade" && value.is_string()) {
      change.upgrade = meta::parse_upgrade_wish(std::string_view{value.as_string()});
      if (!change.upgrade) return bad("\"upgrade\" is auto, now or hold");
    } else if (name == "admin" && value.is_string()) {
      change.administered_by = std::string_view{value.as_string()};
      if (change.administered_by != meta::kByOperators && change.administered_by != meta::kByNodes)
        return bad("\"admin\" is operators or nodes");
    } else {
      return bad("\"" + std::string{name} + "\" is not known here, or not of that type");
    }
  }
  return change;
}

}  // namespace

bool OptionsApi::is_for(std::string_view path) {
  return path == kCluster || path == kBuckets || path.starts_with(std::string{kBuckets} + "/");
}

Instant OptionsApi::deadline() const { return env_.clock.now() + kChangeTimeout; }

Task<void> OptionsApi::handle(http::Exchange& exchange) {
  const std::string& method = exchange.request().method;
  const std::string path{exchange.request().path()};
  const bool is_cluster = path == kCluster;
  std::string name = !is_cluster && path.size() > kBuckets.size() ? path.substr(kBuckets.size() + 1)
                                                                  : std::string{};
  if (is_cluster && method == "GET") {
    co_await show_cluster(exchange);
  } else if (is_cluster && method == "POST") {
    co_await change_cluster(exchange);
  } else if (path == kBuckets && method == "GET") {
    co_await list_buckets(exchange);
  } else if (!name.empty() && method == "GET") {
    co_await show_bucket(exchange, std::move(name));
  } else if (!name.empty() && method == "POST") {
    co_await change_bucket(exchange, std::move(name));
  } else {
    co_await refuse(exchange, 405, "this method is not understood here");
  }
}

Task<void> OptionsApi::list_buckets(http::Exchange& exchange) {
  auto buckets = co_await meta_.list_buckets(deadline());
  if (!buckets) {
    co_await refuse(exchange, std::move(buckets).error());
    co_return;
  }
  const auto uses = co_await meta_.bucket_uses(0, deadline());
  if (!uses) {
    co_await refuse(exchange, uses.error());
    co_return;
  }
  json::array list;
  for (const BucketRecord& bucket : *buckets)
    list.push_back(to_json(bucket, use_of(*uses, bucket.name)));
  json::object body;
  body["buckets"] = std::move(list);
  co_await respond_json(exchange, 200, json::serialize(body));
}

Task<void> OptionsApi::show_bucket(http::Exchange& exchange, std::string name) {
  auto bucket = co_await meta_.get_bucket(std::move(name), deadline());
  if (!bucket) {
    co_await refuse(exchange, std::move(bucket).error());
    co_return;
  }
  co_await respond_bucket(exchange, *std::move(bucket));
}

Task<void> OptionsApi::change_bucket(http::Exchange& exchange, std::string name) {
  const auto body = co_await read_body(exchange, kBodyBytesMax);
  auto options = body ? bucket_options_of(*body) : Result<meta::BucketOptions>(body.error());
  if (!options) {
    co_await refuse(exchange, std::move(options).error());
    co_return;
  }
  options->bucket = name;
  auto changed = co_await set_options(*std::move(options));
  if (!changed) {
    co_await refuse(exchange, std::move(changed).error());
    co_return;
  }
  telemetry::log_info("change the options of a bucket",
                      {{"bucket", name}, {"compression", name_of(changed->compression)}});
  co_await respond_bucket(exchange, *std::move(changed));
}

// A scheme that somebody chose is marked as such first, so that an automatic one does not replace
// it at once. Clusters below the fourth feature level have no automatic schemes.
Task<Result<BucketRecord>> OptionsApi::set_options(meta::BucketOptions options) {
  if (!options.rs) co_return co_await meta_.set_bucket_options(std::move(options), deadline());
  PREDA_CO_TRY(const auto state, co_await meta_.cluster_state(deadline()));
  if (state.feature_level < feature::kShardsByDrive)
    co_return co_await meta_.set_bucket_options(std::move(options), deadline());
  PREDA_CO_TRY(const meta::BucketDocument before,
               co_await meta_.get_bucket_document(options.bucket, meta::kChosenRs, deadline()));
  meta::BucketDocumentChange choice;
  choice.bucket = options.bucket;
  choice.name = meta::kChosenRs;
  choice.value = to_text(*options.rs);
  meta::BucketDocumentChange undone = choice;
  PREDA_CO_CHECK(co_await meta_.set_bucket_document(std::move(choice), deadline()));
  auto changed = co_await meta_.set_bucket_options(std::move(options), deadline());
  if (changed || changed.error().code != ErrorCode::Conflict) co_return changed;
  undone.value = before.value;
  PREDA_CO_CHECK(co_await meta_.set_bucket_document(std::move(undone), deadline()));
  co_return changed;
}

Task<void> OptionsApi::respond_bucket(http::Exchange& exchange, BucketRecord bucket) {
  const auto uses = co_await meta_.bucket_uses(0, deadline());
  const meta::BucketUse* use = uses ? use_of(*uses, bucket.name) : nullptr;
  co_await respond_json(exchange, 200, json::serialize(to_json(bucket, use)));
}

Task<void> OptionsApi::show_cluster(http::Exchange& exchange) {
  auto state = co_await meta_.cluster_state(deadline());
  if (!state) {
    co_await refuse(exchange, std::move(state).error());
    co_return;
  }
  const auto administered_by = co_await meta_.get_setting(meta::kAdministeredBy, deadline());
  if (!administered_by) {
    co_await refuse(exchange, administered_by.error());
    co_return;
  }
  json::object body;
  body["admin"] = administered_by->value_or(meta::kByNodes);
  body["compression"] = name_of(state->compression);
  body["sweep"] = !state->is_sweep_off;
  body["inline_max_bytes"] = state->inline_max_bytes;
  body["write_epoch"] = state->write_epoch.value();
  body["commit_epochs"] = state->write_epochs;
  body["garbage_epochs"] = state->garbage_epochs;
  body["feature_level"] = static_cast<std::uint32_t>(state->feature_level);
  co_await respond_json(exchange, 200, json::serialize(body));
}

// Only an operator may take the right from the nodes, so one is left who can administer the
// cluster. Builds of the first feature level do not know the rule and would let nodes in.
Task<Result<void>> OptionsApi::set_administered_by(std::string who, bool is_operator) {
  PREDA_CO_TRY(const auto state, co_await meta_.cluster_state(deadline()));
  if (state.feature_level < feature::kOperators)
    co_return make_error(ErrorCode::Conflict,
                         "the cluster has feature level 1, whose builds know no operators; see "
                         "`predastore cluster set --upgrade`");
  if (who == meta::kByOperators && !is_operator)
    co_return make_error(ErrorCode::Conflict,
                         "ask for this with an operator's certificate, or nobody could administer "
                         "the cluster any more; `predastore cert operator NAME` makes one");
  co_return co_await meta_.put_setting(meta::kAdministeredBy, std::move(who), deadline());
}

Task<void> OptionsApi::change_cluster(http::Exchange& exchange) {
  const auto body = co_await read_body(exchange, kBodyBytesMax);
  auto change = body ? cluster_change_of(*body) : Result<ClusterChange>(body.error());
  Result<void> changed;
  if (!change) changed = change.error();
  if (changed && !change->administered_by.empty()) {
    const auto holder = crypto::holder_of(exchange.peer_certificate_pem());
    const bool is_operator = holder && holder->role == crypto::Role::operating;
    changed = co_await set_administered_by(change->administered_by, is_operator);
  }
  if (changed) changed = co_await meta_.set_cluster_options(change->options, deadline());
  if (changed && change->wants_reconcile)
    changed = co_await repair::request_reconcile(meta_, deadline());
  if (changed && change->upgrade)
    changed = co_await meta::wish_upgrade(&meta_, *change->upgrade, deadline());
  if (!changed) {
    co_await refuse(exchange, changed.error());
    co_return;
  }
  telemetry::log_info("change the options of the cluster", {{"options", *body}});
  co_await show_cluster(exchange);
}

}  // namespace predastore::admin
