#include "admin/targets/target_plan.h"

#include <set>

#include "access/bucket/bucket_access.h"
#include "access/rules/accounts.h"
#include "events/delivery/sink.h"
#include "events/s3_target.h"
#include "events/target_checks.h"
#include "http/stream.h"
#include "meta/feed.h"
#include "meta/feed.pb.h"
#include "meta/replication.h"
#include "meta/replication.pb.h"

namespace predastore::admin {
namespace {

Error invalid_setting(std::string reason) {
  return make_error(ErrorCode::InvalidArgument, std::move(reason));
}

Result<void> check_new_url(const events::Target& stored, const events::TargetUrl& url,
                           const api::TargetSettings& settings) {
  if (url.type != stored.type)
    return invalid_setting(fmt::format("its type is {} and cannot change. Use another name",
                                       events::name_of(stored.type)));
  PREDA_TRY(const events::TargetUrl before, events::parse_target_url(stored.url));
  const bool keeps_token = !stored.token.empty() && !settings.token && !url.token;
  const bool keeps_password = !stored.password.empty() && !settings.password && !url.password;
  if (before.recipients == url.recipients || !(keeps_token || keeps_password)) return {};
  return invalid_setting(fmt::format(
      "its {0} would be sent to another host or scheme. Specify the {0} again, or remove it with "
      "`predastore target set {1} --unset {0}`",
      keeps_token ? "token" : "password", stored.name));
}

Result<void> set_target_url(events::Target& target, const api::TargetSettings& settings) {
  PREDA_TRY(const events::TargetUrl url, events::parse_target_url(*settings.url));
  if ((url.user && settings.user) || (url.password && settings.password) ||
      (url.token && settings.token))
    return invalid_setting("specify a credential either in the URL or separately");
  if (!target.url.empty()) {
    PREDA_CHECK(check_new_url(target, url, settings));
  }
  target.type = url.type;
  target.url = url.url;
  target.user = url.user.value_or(target.user);
  target.password = url.password.value_or(target.password);
  target.token = url.token.value_or(target.token);
  return {};
}

Result<std::vector<std::string>> account_ids_of(const std::vector<std::string>& names,
                                                const access::AccessState& state) {
  std::set<std::string> ids;
  for (const std::string& name : names) {
    const auto record = access::get_account(state, name);
    if (!record && name != "*")
      return invalid_setting("account " + name + " does not exist; see `predastore account ls`");
    ids.insert(record ? (*record)->account.id : name);
  }
  if (ids.empty()) return invalid_setting("specify at least one account, or * for all");
  return std::vector<std::string>(ids.begin(), ids.end());
}

// The client libraries check certificates and their own settings. Nothing connects.
Result<void> check_with_client(const Environment& env, const events::Target& target) {
  if (target.type == events::TargetType::s3) {
    if (target.ca_pem.empty()) return {};
    http::TlsClientOptions tls;
    tls.ca_pem = target.ca_pem;
    PREDA_CHECK(http::make_client_context(tls));
    return {};
  }
  PREDA_TRY(const auto sink, notify::make_sink(env, target));
  sink->stop();
  return {};
}

}  // namespace

Result<events::Target> with_settings(events::Target target, const api::TargetSettings& settings) {
  if (settings.url) {
    PREDA_CHECK(set_target_url(target, settings));
  }
  if (target.url.empty()) return invalid_setting("a new target needs a URL");
  if (settings.format == "aws")
    target.format = events::MessageFormat::aws;
  else if (settings.format == "minio")
    target.format = events::MessageFormat::minio;
  else if (settings.format)
    return invalid_setting("the format must be aws or minio");
  target.user = settings.user.value_or(target.user);
  target.password = settings.password.value_or(target.password);
  target.token = settings.token.value_or(target.token);
  target.signing_secret = settings.signing_secret.value_or(target.signing_secret);
  target.ca_pem = settings.ca.value_or(target.ca_pem);
  target.client_cert_pem = settings.client_cert.value_or(target.client_cert_pem);
  target.client_key_pem = settings.client_key.value_or(target.client_key_pem);
  target.batch = settings.batch.value_or(target.batch);
  target.skip_statuses = settings.skip_statuses.value_or(target.skip_statuses);
  if (settings.concurrency) target.concurrency = settings.concurrency;
  if (settings.concurrency == 0U) target.concurrency.reset();
  if (settings.timeout_seconds) target.timeout_seconds = settings.timeout_seconds;
  if (settings.timeout_seconds == 0U) target.timeout_seconds.reset();
  PREDA_CHECK(events::check_target(target));
  return target;
}

Task<Result<void>> TargetPlan::load(Instant deadline) {
  PREDA_CO_TRY(const auto targets, co_await events::kTarget.list(meta_, deadline));
  stored_.insert(targets.begin(), targets.end());
  planned_ = stored_;
  PREDA_CO_TRY(const meta::pb::FeedList list, co_await meta::fetch_feeds(meta_, deadline));
  for (const meta::pb::Feed& feed : list.feeds()) {
    for (const meta::pb::Subscription& subscription : feed.subscriptions())
      users_.push_back({subscription.target(), feed.bucket(), feed.owner()});
  }
  PREDA_CO_TRY(const auto replications, co_await meta::fetch_replications(meta_, deadline));
  for (const meta::pb::Replication& source : replications.replications()) {
    for (const meta::pb::ReplicationDestination& each : source.destinations()) {
      if (each.is_removed()) continue;
      users_.push_back(
          {each.target(), source.bucket(), source.owner(), each.endpoint(), each.bucket()});
    }
  }
  co_return Result<void>{};
}

const events::Target* TargetPlan::find(const std::string& name) const {
  const auto found = planned_.find(name);
  return found == planned_.end() ? nullptr : &found->second;
}

Result<bool> TargetPlan::put(const std::string& name, const api::TargetSettings& settings,
                             const access::AccessState& state, const std::string& account_id) {
  events::Target before{.name = name, .accounts = {account_id}};
  if (const events::Target* found = find(name))
    before = *found;
  else if (planned_.size() >= events::kTargetsMax)
    return invalid_setting(
        fmt::format("a cluster has at most {} targets. Remove one first", events::kTargetsMax));
  PREDA_TRY(events::Target target, with_settings(before, settings));
  if (settings.accounts) {
    PREDA_TRY(target.accounts, account_ids_of(*settings.accounts, state));
  }
  if (target == before) return false;
  PREDA_CHECK(check_users(target, state));
  PREDA_CHECK(check_with_client(env_, target));
  planned_[name] = std::move(target);
  return true;
}

// The events of an excluded account would stay pending until its backlog overflows.
Result<void> TargetPlan::check_users(const events::Target& target,
                                     const access::AccessState& state) const {
  const auto address = events::parse_s3_address(target.url);
  for (const User& user : users_) {
    if (user.target != target.name) continue;
    // Another destination would lack the objects that count as replicated.
    if (!user.endpoint.empty() && !(address && address->endpoint == user.endpoint &&
                                    address->covers(user.destination_bucket)))
      return invalid_setting(
          fmt::format("bucket {} replicates to {}/{}, so this address cannot change. Add another "
                      "target, and name it in the bucket's rules",
                      user.bucket, user.endpoint, user.destination_bucket));
    const std::string& account = access::owning_account(state, user.owner);
    if (events::allows_account(target, account)) continue;
    return invalid_setting(
        fmt::format("bucket {0} of account {1} still uses it. Include that account in the "
                    "new list of accounts, or run "
                    "`predastore target discard {2} --bucket {0} --rules`",
                    user.bucket, account, target.name));
  }
  return {};
}

Task<Result<void>> TargetPlan::store(Instant deadline) {
  for (const auto& entry : planned_) {
    meta::SettingChange change{events::kTarget.key(entry.first), {}, entry.second.encode()};
    if (stored_.contains(entry.first)) change.expected = stored_.at(entry.first).encode();
    if (change.expected == change.value) continue;
    Result<void> changed = co_await meta_.change_setting(change, deadline);
    if (changed) continue;
    if (changed.error().code != ErrorCode::Conflict) co_return changed;
    // Nodes that start together store the same change.
    PREDA_CO_TRY(const auto current, co_await meta_.get_setting(change.name, deadline));
    if (current != change.value)
      co_return make_error(ErrorCode::Conflict,
                           "target " + entry.first + " was changed concurrently. Try again");
  }
  co_return Result<void>{};
}

}  // namespace predastore::admin
