#include "admin/targets/declared_notifications.h"

#include <algorithm>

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

}  // namespace

bool declares_notifications(const api::Manifest& manifest) {
  return manifest.targets || std::ranges::any_of(manifest.buckets, [](const auto& entry) {
           return uses_feed(entry.second);
         });
}

api::Manifest without_notifications(api::Manifest manifest) {
  manifest.targets.reset();
  for (auto& [name, bucket] : manifest.buckets) {
    bucket.notifications.reset();
    bucket.keep_changes = bucket.backlog_limit = bucket.when_full = std::nullopt;
  }
  return manifest;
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
  for (const auto& bucket : manifest.buckets) {
    if (!uses_feed(bucket.second)) continue;
    PREDA_CO_CHECK(co_await plan_bucket(bucket.first, bucket.second));
  }
  co_return Result<void>{};
}

Result<void> DeclaredNotifications::plan_targets(const JsonMap<api::TargetSettings>& targets) {
  for (const auto& [name, settings] : targets) {
    const bool exists = targets_.find(name) != nullptr;
    const Result<bool> is_changed = targets_.put(name, settings, *state_, account_id_);
    if (!is_changed) return invalid_declaration("target", name, is_changed.error().detail);
    // A node that applies the manifest at its start could not show a generated secret.
    if (!exists && targets_.find(name)->type == events::TargetType::webhook &&
        !settings.signing_secret)
      return invalid_declaration(
          "target", name,
          "a new webhook needs signing_secret_file, signing_secret_env or signed = false");
    if (*is_changed) target_changes_.push_back({exists ? "update" : "create", "target", name});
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
  const std::string document{meta::kNotificationDocument};
  const auto stored = co_await meta_.get_bucket_document(name, document, deadline());
  if (!stored && stored.error().code != ErrorCode::NotFound) co_return stored.error();
  BucketChange change{name};
  if (settings.notifications) {
    auto rules = plan_rules(*settings.notifications);
    if (!rules) co_return invalid_declaration("bucket", name, rules.error().detail);
    const std::string before = stored && stored->value ? *stored->value : events::rules_xml({});
    if (events::rules_xml(*rules) != before) change.rules = *std::move(rules);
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
  for (const BucketChange& bucket : bucket_changes_) {
    const auto is_listed = [&](const api::AppliedChange& change) {
      return change.kind == "bucket" && change.name == bucket.name;
    };
    if (std::ranges::none_of(changes, is_listed))
      changes.push_back({"update", "bucket", bucket.name});
  }
}

Task<Result<void>> DeclaredNotifications::store() {
  PREDA_CO_CHECK(co_await targets_.store(deadline()));
  for (const BucketChange& change : bucket_changes_) {
    const Result<void> stored = co_await store_bucket(change);
    if (stored) continue;
    // A starting node must not wait until a backlog has shrunk or an import has ended.
    co_return make_error(
        is_transient(stored.error()) ? ErrorCode::Internal : ErrorCode::InvalidArgument,
        fmt::format(
            "failed to update bucket {}: {}. Earlier changes are stored; apply the file again",
            change.name, stored.error().detail));
  }
  co_return Result<void>{};
}

Task<Result<void>> DeclaredNotifications::store_bucket(const BucketChange& change) {
  meta::WriteDeadline until{deadline()};
  PREDA_CO_TRY(const auto bucket, co_await meta_.get_bucket(change.name, until.at));
  if (access::owning_account(*state_, bucket.owner) != account_id_)
    co_return make_error(ErrorCode::InvalidArgument, "it belongs to another account");
  until.incarnation = bucket.incarnation;
  PREDA_CO_CHECK(co_await store_feed_settings(meta_, change.name, change.options, until.at));
  if (!change.rules) co_return Result<void>{};
  events::RulesChange rules{change.name, *change.rules};
  co_return co_await events::store_rules(meta_, std::move(rules), until);
}

}  // namespace predastore::admin
