#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "access/rules/policies.h"
#include "access/rules/sign_on.h"
#include "admin/access/requests.h"
#include "admin/access/sso_settings.h"
#include "config/console_config.h"
#include "env/periodic_task.h"
#include "features/features.h"
#include "iam/oidc/fetch.h"
#include "minio_admin/policy_documents.h"
#include "telemetry/log.h"

namespace predastore::features {
namespace {

using iam::oidc::Location;

constexpr Duration kSignOnStoreTimeout = 3s;
constexpr Duration kProviderRecheckAfter = 10s;

constexpr cluster::Advice kProviderAdvice{
    "identity_provider",
    "Check the provider, and the node's connection to it. Existing keys keep working.", "sso show"};
constexpr cluster::Advice kSignOnVariablesAdvice{
    "sso_variables",
    "Set valid MINIO_IDENTITY_OPENID variables on every node, or remove them and run `predastore "
    "sso rm`.",
    "sso show"};

constexpr cluster::Advice kClaimValuesAdvice{
    "sso_claim_values",
    "Create the missing policies, or ignore such values as the command explains. The people must "
    "then sign in again.",
    "sso show"};

// The claim can name only stored policies.
Result<void> store_built_in_policies(access::Transaction& transaction) {
  const std::string account = transaction.state().first_account().id;
  for (const minio_admin::BuiltInPolicy& each : minio_admin::built_in_policies()) {
    if (access::get_entity(transaction.state(), access::Entity::POLICY, account, each.name))
      continue;
    access::Entity managed = access::new_entity(access::Entity::POLICY, account, each.name);
    PREDA_CHECK(
        access::add_policy_version(managed, each.document.translated, transaction.now_ms()));
    managed.mutable_versions(0)->set_minio_document(each.document.original);
    PREDA_CHECK(access::save_entity(transaction, std::move(managed)));
  }
  return {};
}

// `issuer` is empty unless discovery has revealed it.
Result<access::PeopleChange> store_minio_sign_on(const node::Config& config,
                                                 const std::string& issuer,
                                                 std::optional<bool> has_same_people,
                                                 access::Transaction& transaction) {
  const node::MinioOpenId* declared = &config.startup.minio.openid;
  const access::Record* current = access::find_sign_on(transaction.state());
  if (current != nullptr && current->is_mirrored()) return access::PeopleChange{};
  // The apply file takes precedence, and may declare the current provider.
  const node::ApplyFile* file = config.startup.apply_file.get();
  if (file != nullptr && !file->read_error.empty() && current != nullptr &&
      !access::is_from_minio(current->entity().sign_on()))
    return access::PeopleChange{};
  access::pb::SignOn settings = access::default_sign_on();
  if (current != nullptr) settings.set_key_days(current->entity().sign_on().key_days());
  settings.set_minio_config_url(declared->config_url);
  settings.set_minio_issuer(issuer);
  settings.set_client_id(declared->client_id);
  settings.set_secret(declared->client_secret);
  settings.set_scopes(declared->scopes);
  settings.set_claim(declared->claim);
  if (!declared->display_name.empty()) settings.set_display_name(declared->display_name);
  for (const std::string& name : declared->role_policies) settings.add_role_policies(name);
  const std::string& url = declared->config_url;
  PREDA_CHECK(store_built_in_policies(transaction));
  return access::set_sign_on(transaction, url.substr(0, url.find("/.well-known/")),
                             std::move(settings), has_same_people);
}

// A rejected sign-in leaves no reason in the user, so a missing policy is only the likely one.
bool may_have_rejected_for_values(const access::AccessState& state,
                                  const access::Entity& provider) {
  if (provider.is_mirrored() || (!access::rejects_unknown_values(state, provider) &&
                                 access::find_rejected_values(state, provider).empty()))
    return false;
  return std::ranges::any_of(access::list_entities(state, access::Entity::USER, provider.account()),
                             [&provider](const access::Record* user) {
                               const access::pb::Person& person = user->entity().person();
                               return person.provider() == provider.id() && person.epoch() == 0;
                             });
}

// Stores MinIO's variables, and checks the provider in the background, so that a slow provider
// delays neither the start nor `status`.
class SignOnWatch final : public PeriodicTask {
 public:
  explicit SignOnWatch(const Host& host)
      : PeriodicTask(host.env.clock, {"single-sign-on", 1min}), host_(host), client_(host.env) {}

  const node::Config& config() const { return host_.options.config; }
  bool has_variables() const { return !config().startup.minio.openid.config_url.empty(); }
  bool is_enabled() const override {
    return !undeclared_.empty() || !watched_.discovery_url.empty();
  }

  Location declared_location() const {
    return Location::of_document(config().startup.minio.openid.config_url);
  }

  // The start does not wait for discovery. If only the issuer can show that the people are the
  // same, or after any other failure, the task repeats this.
  Task<void> declare() { return declare_for({}); }

  Task<void> declare_for(std::string issuer) {
    if (!has_variables()) co_return;
    access::Edit edit = [this, &issuer](access::Transaction& transaction) -> Result<void> {
      PREDA_CHECK(store_minio_sign_on(config(), issuer, std::nullopt, transaction));
      return {};
    };
    const auto stored = co_await host_.identities.change(
        std::move(edit), host_.env.clock.now() + kSignOnStoreTimeout);
    const std::string before = std::exchange(undeclared_, {});
    if (stored) co_return;
    undeclared_ = stored.error().to_string();
    if (before.empty()) wake();
    if (undeclared_ != before)
      telemetry::log_warn("failed to store the MINIO_IDENTITY_OPENID variables",
                          {{"error", undeclared_}});
  }

  void mark_as_declared() { undeclared_.clear(); }

  // Returns the issuer, or why people cannot sign in there.
  Task<Result<std::string>> probe(Location location) {
    const auto found = co_await client_.discover(location);
    std::string problem;
    if (!found)
      problem = found.error().detail;
    else if (!location.check_endpoint(found->authorization_url) ||
             !location.check_endpoint(found->token_url) ||
             !location.check_endpoint(found->keys_url))
      problem = location.discovery_url + " lacks an HTTPS URL for authorization, tokens or keys";
    if (location == watched_) {
      problem_ = problem;
      issuer_ = problem.empty() ? found->issuer : "";
    }
    if (!problem.empty()) co_return make_error(ErrorCode::Unavailable, problem);
    co_return found->issuer;
  }

  // Why people cannot sign in through the watched provider, or an empty string.
  std::string watched_problem(const access::AccessState& state,
                              const access::Record* provider) const {
    if (provider == nullptr || issuer_.empty()) return problem_;
    return access::explain_changed_issuer(state, provider->entity(), issuer_);
  }

  void watch(const access::Record* provider) {
    Location location;
    if (provider != nullptr) location = Location::of_sign_on(provider->entity());
    if (location == watched_) return;
    watched_ = std::move(location);
    problem_.clear();
    issuer_.clear();
    recheck_at_ = {};
  }

  Task<Result<FeatureHealth>> check(Instant deadline) {
    FeatureHealth health;
    const auto snapshot = co_await host_.identities.snapshot(1s, deadline);
    if (!snapshot) co_return health;  // other checks report the metadata
    const access::Record* provider = access::find_sign_on(*snapshot->state);
    watch(provider);
    if (is_enabled() && host_.env.clock.now() >= recheck_at_) wake();
    const auto warn = [&](const cluster::Advice& advice, const std::string& text) {
      health.add_warning(advice, "node " + config().node_name + text, {.node = config().node_name});
    };
    if (const std::string text = watched_problem(*snapshot->state, provider); !text.empty())
      warn(kProviderAdvice, " cannot use the identity provider: " + text);
    if (provider != nullptr && may_have_rejected_for_values(*snapshot->state, provider->entity()))
      health.add_warning(kClaimValuesAdvice,
                         "people are suspended after a rejected sign-in, possibly for a claim "
                         "value that names no policy or group");
    if (!undeclared_.empty())
      warn(kSignOnVariablesAdvice,
           " has not stored its settings for single sign-on: " + undeclared_);
    if (provider != nullptr && !provider->is_mirrored() && !has_variables() &&
        access::is_from_minio(provider->entity().sign_on()))
      warn(kSignOnVariablesAdvice,
           " lacks the variables that turned single sign-on on; it is still on");
    co_return health;
  }

 private:
  Task<Result<void>> run_once() override {
    recheck_at_ = host_.env.clock.now() + kProviderRecheckAfter;
    if (!undeclared_.empty()) {
      const Result<std::string> found = co_await probe(declared_location());
      std::string issuer = found ? *found : std::string{};
      if (!undeclared_.empty()) co_await declare_for(std::move(issuer));
    }
    PREDA_CO_TRY(const auto state,
                 co_await host_.identities.latest(host_.env.clock.now() + kSignOnStoreTimeout));
    watch(access::find_sign_on(*state));
    if (!watched_.discovery_url.empty() && !is_stopping()) (void)co_await probe(watched_);
    co_return Result<void>{};
  }

  const Host& host_;
  iam::oidc::ProviderClient client_;
  Location watched_;
  Instant recheck_at_{};
  std::string problem_;     // of `watched_`
  std::string issuer_;      // of `watched_`; empty if unknown
  std::string undeclared_;  // why the variables are not stored
};

using SignOnCall = admin::FeatureCall<SignOnWatch>;

void describe_sso_people(const access::AccessState& state, api::SsoStatus& status) {
  const auto present = access::find_present_people(state);
  for (const access::ProviderPeople& each : access::list_people(state)) {
    api::SsoPeople people{each.label(), each.count};
    if (present && present->provider_id == each.provider_id)
      status.people = std::move(people);
    else
      status.former_people.push_back(std::move(people));
  }
}

Task<Result<api::SsoStatus>> show_sso(const SignOnCall& call) {
  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  api::SsoStatus status;
  status.settings = admin::get_sso(*state);
  for (const auto* group :
       access::list_entities(*state, access::Entity::GROUP, state->first_account().id)) {
    if (!group->entity().sso_group().empty())
      status.groups.emplace_back(group->entity().name(), group->entity().sso_group());
  }
  const access::Record* provider = access::find_sign_on(*state);
  call.feature.watch(provider);
  status.from_minio_variables =
      provider != nullptr && access::is_from_minio(provider->entity().sign_on());
  std::string& uri = status.redirect_uri = node::console_url_of(call.feature.config());
  if (!uri.empty() && !uri.ends_with('/')) uri += '/';
  if (!uri.empty() && status.from_minio_variables) uri += "oauth_callback";
  describe_sso_people(*state, status);
  if (provider == nullptr) co_return status;
  status.has_client_secret = !provider->entity().sign_on().secret().empty();
  status.skipped_policies = access::find_rejected_values(*state, provider->entity());
  if (access::rejects_unknown_values(*state, provider->entity()))
    status.rejects_unknown_values = true;
  const Location location = Location::of_sign_on(provider->entity());
  const Result<std::string> issuer = co_await call.feature.probe(location);
  std::string problem = issuer ? access::explain_changed_issuer(*state, provider->entity(), *issuer)
                               : issuer.error().detail;
  if (!problem.empty()) status.problem = std::move(problem);
  co_return status;
}

Error declared_by_variables() {
  return make_error(ErrorCode::Conflict,
                    "the MINIO_IDENTITY_OPENID variables would undo this at the next start. Change "
                    "or remove them, and restart the nodes. Only --key-days has no variable");
}

Task<Result<api::SsoStatus>> set_sso(const SignOnCall& call, api::SetSso request) {
  if (call.feature.has_variables() && (request.url || request.client_id || request.client_secret ||
                                       request.display_name || request.scopes || request.claim))
    co_return declared_by_variables();
  // The variables cannot answer the question, so this request stores them with its answer.
  const bool stores_variables = call.feature.has_variables() && request.same_people.has_value();
  std::string issuer;
  if (request.url || stores_variables) {
    Location location = call.feature.declared_location();
    if (request.url) {
      request.url = request.url->substr(0, request.url->find("/.well-known/openid-configuration"));
      location = Location::of_issuer(*request.url, true);
    }
    const Result<std::string> found = co_await call.feature.probe(location);
    if (!found)
      co_return make_error(
          ErrorCode::InvalidArgument,
          "changed nothing, because the provider's discovery failed: " + found.error().detail);
    issuer = *found;
  }
  access::PeopleChange change;
  access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
    change = {};
    if (stores_variables) {
      PREDA_TRY(change, store_minio_sign_on(call.feature.config(), issuer, request.same_people,
                                            transaction));
    }
    PREDA_TRY(const access::PeopleChange further, admin::change_sso(transaction, request));
    change.kept += further.kept;
    change.released += further.released;
    return {};
  };
  PREDA_CO_CHECK(co_await admin::edit_identities(call, std::move(edit)));
  if (stores_variables) call.feature.mark_as_declared();
  PREDA_CO_TRY(api::SsoStatus status, co_await show_sso(call));
  if (change.kept > 0) status.kept_users = change.kept;
  if (change.released > 0) status.released_users = change.released;
  co_return status;
}

// Also with MinIO's variables, so that a compromised provider can be removed without a restart.
Task<Result<void>> remove_sso(const SignOnCall& call) {
  return admin::edit_identities(call, [](access::Transaction& transaction) -> Result<void> {
    if (access::find_sign_on(transaction.state()) == nullptr)
      return make_error(ErrorCode::NotFound, "single sign-on is already off");
    return access::remove_sign_on(transaction);
  });
}

}  // namespace

void attach_single_sign_on(Registry& registry, const Host& host, Shared& shared) {
  static constexpr std::array kRoutes{
      route<show_sso>(api::kGetSso, Audience::operators, "predastore:GetSso",
                      "Show the settings of single sign-on, and check the provider."),
      route<set_sso>(api::kSetSso, Audience::operators, "predastore:SetSso",
                     "Set the provider through which people sign in.",
                     {.sessions = Sessions::never}),
      route<remove_sso>(
          api::kRemoveSso, Audience::operators, "predastore:SetSso",
          "Turn single sign-on off. This suspends the keys, links and sessions of all people.",
          {.status = 204, .sessions = Sessions::never}),
  };
  auto& watch = registry.create<SignOnWatch>(host);
  shared.declare_sign_on = std::bind_front(&SignOnWatch::declare, &watch);
  registry.task(watch);
  registry.routes<SignOnWatch>(kRoutes, watch);
  registry.health({"single sign-on", std::bind_front(&SignOnWatch::check, &watch)});
}

}  // namespace predastore::features
