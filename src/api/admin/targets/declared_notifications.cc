#include "admin/targets/declared_notifications.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "env/concurrently.h"
#include "events/rules_access.h"
#include "events/target_checks.h"

namespace predastore::admin {
namespace {

Error invalid_declaration(std::string_view kind, std::string_view name, std::string_view reason) {
  return make_error(ErrorCode::InvalidArgument, fmt::format("{} {}: {}", kind, name, reason));
}

// A manifest has literal filters, whereas AWS's are URL-encoded.
std::string encoded_filter(std::string_view literal) {
  std::string encoded;
  for (const char c : literal) {
    if (c == '%' || c == '+' || static_cast<unsigned char>(c) <= ' ')
      encoded += fmt::format("%{:02X}", int{c});
    else
      encoded += c;
  }
  return encoded;
}

bool uses_feed(const api::BucketSettings& bucket) {
  return bucket.notifications || bucket.keep_changes || bucket.backlog_limit || bucket.when_full;
}

// The path and query of a webhook's URL can be its secret.
std::string shown_url(const events::Target& target) {
  const std::size_t path = target.url.find_first_of("/?", target.url.find("://") + 3);
  if (target.type != events::TargetType::webhook || path == std::string::npos) return target.url;
  return target.url.substr(0, path) + "/...";
}

Differences compare_targets(const events::Target& before, const events::Target& after,
                            const api::TargetSettings& declared, const std::string& account_id) {
  using events::Target;
  Differences found;
  const auto compare = [&](const char* name, const auto& setting, const auto& text_of) {
    found.compare(name, {text_of(before), text_of(after)}, setting.has_value());
  };
  const auto number = [](std::optional<std::uint32_t> value) {
    return value ? std::to_string(*value) : "";
  };
  compare("url", declared.url, shown_url);
  if (before.url != after.url && found.changed.empty())
    found.compare_secret("url", {before.url, after.url}, true);
  compare("format", declared.format, [](const Target& each) {
    return each.format == events::MessageFormat::minio ? "minio" : "";
  });
  compare("accounts", declared.accounts, [&account_id](const Target& each) {
    const std::string ids = fmt::to_string(fmt::join(each.accounts, ", "));
    return ids == account_id ? "" : ids;
  });
  compare("batch", declared.batch,
          [&](const Target& each) { return each.batch == 1 ? "" : number(each.batch); });
  compare("concurrency", declared.concurrency,
          [&](const Target& each) { return number(each.concurrency); });
  compare("timeout_seconds", declared.timeout_seconds,
          [&](const Target& each) { return number(each.timeout_seconds); });
  compare("skip_statuses", declared.skip_statuses,
          [](const Target& each) { return fmt::to_string(fmt::join(each.skip_statuses, ", ")); });
  const auto url = events::parse_target_url(declared.url.value_or(after.url));
  found.compare_secret("user", {before.user, after.user}, declared.user || (url && url->user));
  found.compare_secret("password", {before.password, after.password},
                       declared.password || (url && url->password));
  found.compare_secret("token", {before.token, after.token}, declared.token || (url && url->token));
  found.compare_secret("signing_secret", {before.signing_secret, after.signing_secret},
                       declared.signing_secret.has_value());
  found.compare_secret("ca", {before.ca_pem, after.ca_pem}, declared.ca.has_value());
  found.compare_secret("client_cert", {before.client_cert_pem, after.client_cert_pem},
                       declared.client_cert.has_value());
  found.compare_secret("client_key", {before.client_key_pem, after.client_key_pem},
                       declared.client_key.has_value());
  return found;
}

Differences compare_notification_rules(const std::string& stored,
                                       const std::vector<events::Rule>& declared) {
  const auto text_of = [](const events::Rule& rule) {
    const events::KeyFilter& filter = rule.decoded_filter;
    return encode_json(
        api::NotificationRule{rule.target, rule.events, filter.prefix, filter.suffix});
  };
  std::map<std::string, Differences::Values> rules;
  if (const auto parsed = events::parse_rules(stored, events::Overlaps::allowed)) {
    for (const events::Rule& rule : *parsed) rules[rule.id].before += text_of(rule);
  }
  for (const events::Rule& rule : declared) rules[rule.id].after = text_of(rule);
  Differences found;
  for (const auto& [id, values] : rules) found.compare("notification rule " + id, values, true);
  if (found.changed.empty()) found.changed.emplace_back("store the notification rules as declared");
  return found;
}

}  // namespace

Differences compare_feed_settings(const FeedSettings& current, const FeedSettings& declared) {
  Differences found;
  const auto compare = [&](const char* name, auto member, const auto& text_of) {
    const auto& wanted = declared.*member;
    found.compare(
        name, {text_of(current.*member), text_of(wanted.has_value() ? wanted : current.*member)},
        wanted.has_value());
  };
  compare("keep_changes", &FeedSettings::keep_ms, [](std::optional<std::uint64_t> time_ms) {
    const std::uint64_t seconds = time_ms.value_or(0) / 1000;
    if (seconds == 0) return std::string{};
    return seconds % 3600 == 0 ? fmt::format("{}h", seconds / 3600) : fmt::format("{}s", seconds);
  });
  compare("backlog_limit", &FeedSettings::bytes_max,
          [](std::optional<std::uint64_t> bytes) { return exact_size_text(bytes.value_or(0)); });
  compare("when_full", &FeedSettings::refuses_when_full,
          [](std::optional<bool> refuses) { return refuses == true ? "refuse" : ""; });
  return found;
}

bool declares_notifications(const api::Manifest& manifest) {
  return manifest.targets || std::ranges::any_of(manifest.buckets, [](const auto& entry) {
           return uses_feed(entry.second);
         });
}

Result<std::vector<events::Rule>> declared_rules(const JsonMap<api::NotificationRule>& declared,
                                                 std::string_view region,
                                                 std::string_view account) {
  std::vector<events::Rule> rules;
  for (const auto& [id, rule] : declared) {
    if (!events::check_target_name(rule.target))
      return invalid_declaration("rule", id, "set `target` to the name of a target");
    if (rule.events.empty())
      return invalid_declaration("rule", id, "specify events, such as s3:ObjectCreated:*");
    rules.push_back({.id = id,
                     .arn = events::target_arn(region, account, rule.target),
                     .events = rule.events,
                     .filter = {encoded_filter(rule.prefix), encoded_filter(rule.suffix)}});
  }
  auto parsed = events::parse_rules(events::rules_xml(rules), events::Overlaps::rejected);
  if (parsed) return *std::move(parsed);
  std::string reason = parsed.error().message;
  if (reason.empty()) reason = "the rules are too large, or contain control characters";
  if (!parsed.error().details.empty()) reason += ": " + parsed.error().details.back().second;
  return make_error(ErrorCode::InvalidArgument, std::move(reason));
}

Result<FeedSettings> declared_feed_settings(const api::BucketSettings& settings) {
  return parse_feed_settings({.keep_changes = settings.keep_changes,
                              .backlog_limit = settings.backlog_limit,
                              .when_full = settings.when_full});
}

Task<Result<void>> DeclaredNotifications::plan(const api::Manifest& manifest) {
  if (!declares_notifications(manifest)) co_return Result<void>{};
  PREDA_CO_CHECK(co_await targets_.load(deadline()));
  if (manifest.targets) {
    PREDA_CO_CHECK(plan_targets(*manifest.targets));
  }
  const auto plan = [this](const auto& bucket) { return plan_bucket(bucket.first, bucket.second); };
  PREDA_CO_CHECK(co_await for_each_concurrently(clock_, manifest.buckets, plan));
  std::ranges::sort(bucket_changes_, {}, &BucketChange::name);
  co_return Result<void>{};
}

Result<void> DeclaredNotifications::plan_targets(const JsonMap<api::TargetSettings>& targets) {
  for (const auto& [name, settings] : targets) {
    const bool exists = targets_.find(name) != nullptr;
    const events::Target before = exists ? *targets_.find(name) : events::Target{};
    const Result<bool> is_changed = targets_.put(name, settings, *state_, account_id_);
    if (!is_changed) return invalid_declaration("target", name, is_changed.error().detail);
    // A node that applies the manifest at its start could not show a generated secret.
    if (!exists && targets_.find(name)->type == events::TargetType::webhook &&
        !settings.signing_secret)
      return invalid_declaration(
          "target", name,
          "a new webhook needs signing_secret_file, signing_secret_env or signed = false");
    if (*is_changed) target_changes_.push_back({exists ? "update" : "create", "target", name});
    target_differences_[name] =
        compare_targets(before, *targets_.find(name), settings, account_id_);
  }
  return {};
}

Result<std::vector<events::Rule>> DeclaredNotifications::plan_rules(
    const JsonMap<api::NotificationRule>& rules) const {
  PREDA_TRY(auto parsed, declared_rules(rules, region_, account_id_));
  for (const events::Rule& rule : parsed) {
    const events::Target* target = targets_.find(rule.target);
    if (target == nullptr)
      return invalid_declaration(
          "target", rule.target,
          "it does not exist. Declare it, or run `predastore target create`");
    if (!events::matches_type(rule, *target))
      return invalid_declaration("target", rule.target, "an s3 target cannot receive events");
    if (!events::allows_account(*target, account_id_))
      return invalid_declaration("target", rule.target, "add the bucket's account to its accounts");
  }
  return parsed;
}

Task<Result<void>> DeclaredNotifications::plan_bucket(const std::string& name,
                                                      const api::BucketSettings& settings) {
  if (!uses_feed(settings)) co_return Result<void>{};
  const std::string document{meta::kNotificationDocument};
  const auto stored = co_await meta_.get_bucket_document(name, document, deadline());
  if (!stored && stored.error().code != ErrorCode::NotFound) co_return stored.error();
  BucketChange change{name};
  if (settings.notifications) {
    auto rules = plan_rules(*settings.notifications);
    if (!rules) co_return invalid_declaration("bucket", name, rules.error().detail);
    const std::string before = stored && stored->value ? *stored->value : events::rules_xml({});
    if (events::rules_xml(*rules) != before) {
      change.differences = compare_notification_rules(before, *rules);
      change.rules = *std::move(rules);
    }
  }
  const Result<FeedSettings> options = declared_feed_settings(settings);
  if (!options) co_return invalid_declaration("bucket", name, options.error().detail);
  FeedSettings current;
  if (stored) {
    PREDA_CO_TRY(current, co_await fetch_feed_settings(meta_, stored->incarnation, deadline()));
  }
  if (options->differs_from(current)) change.options = *options;
  if (change.rules || !change.options.is_empty()) bucket_changes_.push_back(std::move(change));
  co_return Result<void>{};
}

void DeclaredNotifications::add_changes(api::AppliedChanges& applied) const {
  auto& changes = applied.changes;
  changes.insert(changes.begin(), target_changes_.begin(), target_changes_.end());
  for (const auto& [name, found] : target_differences_) found.add_to(applied, "target", name);
  for (const BucketChange& bucket : bucket_changes_) {
    const auto is_listed = [&](const api::AppliedChange& change) {
      return change.kind == "bucket" && change.name == bucket.name;
    };
    if (std::ranges::none_of(changes, is_listed))
      changes.push_back({"update", "bucket", bucket.name});
    bucket.differences.add_to(applied, "bucket", bucket.name);
  }
}

Task<Result<void>> DeclaredNotifications::store() {
  PREDA_CO_CHECK(co_await targets_.store(deadline()));
  const auto store = [this](const BucketChange& change) { return store_bucket(change); };
  co_return co_await for_each_concurrently(clock_, bucket_changes_, store);
}

Task<Result<void>> DeclaredNotifications::store_bucket(const BucketChange& change) {
  const Result<void> stored = co_await write_bucket(change);
  if (stored) co_return stored;
  // A starting node must not wait until a backlog has shrunk or an import has ended.
  co_return make_error(
      is_transient(stored.error()) ? ErrorCode::Internal : ErrorCode::InvalidArgument,
      fmt::format(
          "failed to update bucket {}: {}. Earlier changes are stored; apply the file again",
          change.name, stored.error().detail));
}

Task<Result<void>> DeclaredNotifications::write_bucket(const BucketChange& change) {
  meta::WriteDeadline until{deadline()};
  PREDA_CO_TRY(const auto bucket, co_await meta_.get_bucket(change.name, until.at));
  if (access::owning_account(*state_, bucket.owner) != account_id_)
    co_return make_error(ErrorCode::InvalidArgument, "it belongs to another account");
  until.incarnation = bucket.incarnation;
  PREDA_CO_CHECK(co_await store_feed_settings(meta_, change.name, change.options, until));
  if (!change.rules) co_return Result<void>{};
  events::RulesChange rules{change.name, *change.rules};
  co_return co_await events::store_rules(meta_, std::move(rules), until);
}

}  // namespace predastore::admin
