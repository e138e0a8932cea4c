#include "access/rules/sign_on.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "access/rules/skipped_policies.h"
#include "base/text.h"
#include "digest/hash.h"

namespace predastore::access {
namespace {

constexpr std::int64_t kSignOnDayMs = 86'400'000;
constexpr std::uint32_t kKeyDaysDefault = 30;
constexpr std::uint32_t kKeyDaysMax = 3650;
constexpr std::size_t kShownClaimValuesMax = 20;
// The mapping of a group that stands in for claimed policies that do not exist. Its existence is
// also the operator's consent to ignore them where no list of skipped policies is stored.
constexpr std::string_view kOtherClaimValues = "*";

// Each request to the provider checks its URL exactly.
Result<void> check_sign_on(const std::string& url, const pb::SignOn& settings) {
  const auto is_on = [&url](const std::string& host) {
    return url == host || url.starts_with(host + ":") || url.starts_with(host + "/");
  };
  if (!is_from_minio(settings) && !url.starts_with("https://") && !is_on("http://127.0.0.1") &&
      !is_on("http://localhost") && !is_on("http://[::1]"))
    return make_error(ErrorCode::InvalidArgument,
                      "invalid provider URL: use the issuer, such as https://login.example.com");
  if (settings.client_id().empty() || settings.claim().empty() || settings.display_name().empty())
    return make_error(ErrorCode::InvalidArgument,
                      "single sign-on needs a client id, and its claim and display name must not "
                      "be empty");
  if (settings.key_days() == 0 || settings.key_days() > kKeyDaysMax)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("invalid key period: use 1 to {} days", kKeyDaysMax));
  PREDA_CHECK(check_text("client id", settings.client_id(), 255));
  PREDA_CHECK(check_text("client secret", settings.secret(), 4096));
  PREDA_CHECK(check_text("display name", settings.display_name(), 128));
  PREDA_CHECK(check_text("scopes", settings.scopes(), 1024));
  return check_text("claim", settings.claim(), 255);
}

bool grants_alike(const pb::SignOn& before, const pb::SignOn& after) {
  return before.claim() == after.claim() && is_from_minio(before) == is_from_minio(after) &&
         std::equal(before.role_policies().begin(), before.role_policies().end(),
                    after.role_policies().begin(), after.role_policies().end());
}

Error denied_sign_in(std::string reason) {
  return make_error(ErrorCode::Unauthorized, std::move(reason));
}

std::string claim_values_text(const std::vector<std::string>& values) {
  std::vector<std::string> shown;
  for (const std::string& value : values) {
    if (shown.size() < kShownClaimValuesMax) shown.push_back(fmt::format("{:.100}", value));
  }
  if (shown.size() < values.size())
    shown.push_back(fmt::format("and {} more", values.size() - shown.size()));
  return fmt::to_string(fmt::join(shown, ", "));
}

// Tags do not count, and the older policy wins, so that neither iam:TagPolicy nor iam:CreatePolicy
// can change what a name refers to.
const Entity* find_claimed_policy(const AccessState& state, const Entity& provider,
                                  const std::string& claimed) {
  const Entity* oldest = nullptr;
  for (const std::string& name : {claimed, substitute_name(Entity::POLICY, claimed)}) {
    const auto found = get_entity(state, Entity::POLICY, provider.account(), name);
    if (!found || (*found)->is_mirrored() != provider.is_mirrored()) continue;
    const Entity& managed = (*found)->entity();
    if (managed.name() != name) continue;  // MinIO's names are case-sensitive
    if (oldest == nullptr || managed.created_ms() < oldest->created_ms()) oldest = &managed;
  }
  return oldest;
}

// The ids of the groups, by the claim value that they follow.
std::multimap<std::string, std::string> mapped_groups_of(const AccessState& state,
                                                         const Entity& provider) {
  std::multimap<std::string, std::string> groups;
  for (const Record* group : list_entities(state, Entity::GROUP, provider.account())) {
    if (!group->entity().sso_group().empty() && group->is_mirrored() == provider.is_mirrored())
      groups.emplace(group->entity().sso_group(), group->entity().id());
  }
  return groups;
}

bool claims_policies(const pb::SignOn& settings) {
  return is_from_minio(settings) && settings.role_policies().empty();
}

// A record without settings counts as that of the issuer at its URL. If MinIO's variables had led
// to another issuer, the operator is asked once too often, which is the safe error.
bool knows_issuer(const Entity& provider) {
  return !is_from_minio(provider.sign_on()) || !provider.sign_on().minio_issuer().empty();
}

// With MinIO's variables, only discovery reveals the issuer. While one of the two is unknown, the
// address of the discovery document decides.
bool is_same_issuer(const Record* previous, const std::string& url, const pb::SignOn& settings) {
  if (previous == nullptr) return false;
  const Entity& provider = previous->entity();
  if (!is_from_minio(settings)) return url == issuer_of(provider);
  if (settings.minio_issuer() == issuer_of(provider)) return true;
  return (settings.minio_issuer().empty() || !knows_issuer(provider)) &&
         (url == provider.url() ||
          settings.minio_config_url() == provider.sign_on().minio_config_url());
}

std::string ask_about_people(const ProviderPeople& people, const std::string& issuer) {
  return fmt::format(
      "people have signed in through {} (users: {}), and the new provider is {}. If it identifies "
      "them by the same sub claims, run `predastore sso set` with --same-people, and they keep "
      "their users and keys. Otherwise use --new-people, which suspends those users",
      people.provider != nullptr ? people.label() : "a deleted provider", people.count, issuer);
}

// The unsaved record for `url`. People and their sessions refer to a record's id, so the record
// `previous` moves to the new URL if `inherits` and no role needs it.
Entity prepare_provider(Transaction& transaction, const std::string& url,
                        const pb::SignOn& settings, const Record* previous, bool inherits) {
  const AccessState& state = transaction.state();
  const Entity fresh = new_entity(Entity::PROVIDER, state.first_account().id, url);
  Entity provider = fresh;
  if (const auto stored = get_entity(state, Entity::PROVIDER, fresh.account(), fresh.name())) {
    provider = (*stored)->entity();
    // The record can belong to another issuer: its name ignores the scheme and the case, and with
    // MinIO's variables it is only the address of a document.
    const std::string& issuer = settings.minio_issuer().empty() ? url : settings.minio_issuer();
    const bool is_previous = previous != nullptr && previous->entity().id() == provider.id();
    if (is_previous ? !inherits : provider.url() != issuer && has_people(state, provider.id())) {
      transaction.erase(**stored);
      provider.clear_id();
    }
  } else if (inherits && previous != nullptr && previous->entity().client_ids().empty()) {
    provider = previous->entity();
  }
  if (provider.client_ids().empty()) {
    provider.set_url(url);
    provider.set_name(fresh.name());
  }
  return provider;
}

class PersonSignIn {
 public:
  PersonSignIn(Transaction& transaction, const Entity& provider, const PersonClaims& claims)
      : transaction_(transaction),
        state_(transaction.state()),
        provider_(provider),
        settings_(provider.sign_on()),
        claims_(claims) {}

  Result<SignInOutcome> run() {
    find_grants();
    const Entity* stored = find_user();
    if (stored != nullptr && stored->is_disabled())
      return denied_sign_in("the user " + stored->name() + " is disabled. Ask an administrator");
    if (provider_.is_mirrored())
      return confirm(stored,
                     "this cluster is a standby, and has no current copy of your user and its "
                     "groups. Sign in at its source first");
    // An earlier token must not bring back what a later one has removed.
    if (stored != nullptr && claims_.may_be_replayed &&
        claims_.issued_ms < stored->person().token_issued_ms())
      return confirm(stored, "a later sign-in has superseded this token. Get a new one");
    return stored != nullptr ? update(*stored) : create();
  }

 private:
  void find_grants() {
    const std::set<std::string> values{claims_.values.begin(), claims_.values.end()};
    const auto mapped = mapped_groups_of(state_, provider_);
    for (const auto& [value, id] : mapped) {
      if (values.contains(value)) groups_.insert(id);
    }
    for (const std::string& name : settings_.role_policies()) {
      if (!add_policy(name) && !is_placeholder(name)) missing_.push_back(name);
    }
    if (claims_policies(settings_)) add_claimed_policies(values, mapped);
    if (missing_.empty()) return;
    // A missing policy may have had a Deny.
    groups_.clear();
    policies_.clear();
  }

  void add_claimed_policies(const std::set<std::string>& values,
                            const std::multimap<std::string, std::string>& mapped) {
    const bool is_strict = rejects_unknown_values(state_, provider_);
    bool has_unknown = false;
    for (const std::string& name : values) {
      if (add_policy(name) || is_placeholder(name) || mapped.contains(name)) continue;
      has_unknown = true;
      if (is_strict || contains(skipped_policies(state_), name)) missing_.push_back(name);
    }
    if (!has_unknown || (groups_.empty() && policies_.empty())) return;
    for (const auto& [value, id] : mapped) {
      if (value == kOtherClaimValues) groups_.insert(id);
    }
  }

  // MinIO's built-in policy `diagnostics` has no equivalent, and denies nothing.
  static bool is_placeholder(const std::string& name) {
    return name.empty() || name == "diagnostics";
  }

  bool add_policy(const std::string& name) {
    const Entity* managed = find_claimed_policy(state_, provider_, name);
    if (managed != nullptr) policies_.insert(managed->id());
    return managed != nullptr;
  }

  const Entity* find_user() const {
    for (const Record* user : list_entities(state_, Entity::USER, provider_.account())) {
      const pb::Person& person = user->entity().person();
      if (person.provider() == provider_.id() && person.subject() == claims_.subject)
        return &user->entity();
    }
    return nullptr;
  }

  // Keeps the groups and policies that an administrator has assigned.
  Entity without_lost_grants(const Entity& stored) const {
    Entity user = stored;
    for (const std::string& id : stored.groups()) {
      const Record* group = state_.find_by_id(id);
      if (group != nullptr && !group->entity().sso_group().empty() && !groups_.contains(id))
        erase_value(*user.mutable_groups(), id);
    }
    for (const std::string& id : stored.person().policies()) {
      if (policies_.contains(id)) continue;
      erase_value(*user.mutable_attached_policies(), id);
      erase_value(*user.mutable_person()->mutable_policies(), id);
    }
    return user;
  }

  // Returns why the sign-in fails, or an empty string. `user` changes only on success.
  std::string add_grants(Entity& user) const {
    if (groups_.empty() && policies_.empty()) return explain_no_grant();
    Entity next = user;
    for (const std::string& id : groups_) add_unique(*next.mutable_groups(), id);
    for (const std::string& id : policies_) {
      if (contains(next.attached_policies(), id)) continue;
      next.add_attached_policies(id);
      add_unique(*next.mutable_person()->mutable_policies(), id);
    }
    if (std::max(next.groups_size(), next.attached_policies_size()) > kExternalLinksMax)
      return fmt::format(
          "a user can have at most {} groups and as many policies, but the provider "
          "grants you more. Ask an administrator",
          kExternalLinksMax);
    user = std::move(next);
    return {};
  }

  std::string explain_no_grant() const {
    if (!settings_.role_policies().empty())
      return "a policy of MINIO_IDENTITY_OPENID_ROLE_POLICY does not exist. Ask an administrator";
    if (!claims_.objection.empty()) return claims_.objection;
    if (claims_.values.empty())
      return fmt::format(
          "the provider sent no value of the claim \"{}\" for {}. Ask an "
          "administrator to check your groups and the requested scopes",
          settings_.claim(), claims_.name);
    if (!missing_.empty())
      return fmt::format(
          "the claim \"{}\" names policies that do not exist, and that might deny access: {}. Ask "
          "an administrator to {}",
          settings_.claim(), claim_values_text(missing_),
          rejects_unknown_values(state_, provider_)
              ? "create them, or to ignore such values with `predastore group create others "
                "--sso-group '*'`"
              : "create them, because the import from MinIO has skipped them");
    return fmt::format("no {} grants access to {}. Ask an administrator. The provider sent: {}",
                       is_from_minio(settings_) ? "policy" : "group", claims_.name,
                       claim_values_text(claims_.values));
  }

  // A sign-in that writes nothing.
  Result<SignInOutcome> confirm(const Entity* stored, const char* rejection) const {
    if (groups_.empty() && policies_.empty()) return denied_sign_in(explain_no_grant());
    if (stored == nullptr || must_sign_in(state_, *stored, transaction_.now_ms()) ||
        without_lost_grants(*stored).SerializeAsString() != stored->SerializeAsString())
      return denied_sign_in(rejection);
    return SignInOutcome{stored->id()};
  }

  Result<SignInOutcome> create() {
    Entity user = new_entity(Entity::USER, provider_.account(), claims_.name);
    if (std::string reason = add_grants(user); !reason.empty())
      return denied_sign_in(std::move(reason));
    const auto namesake = get_entity(state_, Entity::USER, user.account(), user.name());
    if (namesake && (*namesake)->entity().has_person() &&
        (*namesake)->entity().person().provider() != provider_.id())
      return denied_sign_in("the name " + user.name() +
                            " belongs to a user of a former identity provider. Ask an "
                            "administrator; `predastore sso show` explains what to do");
    // MinIO's admin API also addresses users by the ids of their keys.
    if (namesake || get_key(state_, user.name()) || policy::fold_case(user.name()) == "root" ||
        user.name().starts_with("key-PS"))
      return denied_sign_in("the name " + user.name() +
                            " belongs to another user. Change your name at the provider, or ask an "
                            "administrator to rename or remove that user");
    user.mutable_person()->set_provider(provider_.id());
    user.mutable_person()->set_subject(claims_.subject);
    user.mutable_person()->set_epoch(settings_.epoch());
    return save(std::move(user), {});
  }

  // A standby keeps only a few states of an account, so the time alone is rarely written.
  Result<SignInOutcome> update(const Entity& stored) {
    Entity user = without_lost_grants(stored);
    std::string rejection = add_grants(user);
    user.mutable_person()->set_epoch(rejection.empty() ? settings_.epoch() : 0);
    const std::int64_t age_ms = std::abs(transaction_.now_ms() - stored.person().verified_ms());
    const bool is_due = rejection.empty() &&
                        age_ms >= std::min(kSignOnDayMs, kSignOnDayMs * settings_.key_days() / 2);
    if (!is_due && user.SerializeAsString() == stored.SerializeAsString())
      return SignInOutcome{stored.id(), std::move(rejection)};
    return save(std::move(user), std::move(rejection));
  }

  Result<SignInOutcome> save(Entity user, std::string rejection) {
    if (rejection.empty()) user.mutable_person()->set_verified_ms(transaction_.now_ms());
    user.mutable_person()->set_token_issued_ms(std::min(claims_.issued_ms, transaction_.now_ms()));
    PREDA_TRY(const Record* saved, save_entity(transaction_, std::move(user)));
    return SignInOutcome{saved->entity().id(), std::move(rejection)};
  }

  Transaction& transaction_;
  const AccessState& state_;
  const Entity& provider_;
  const pb::SignOn& settings_;
  const PersonClaims& claims_;
  std::set<std::string> groups_;  // the ids that the claims grant
  std::set<std::string> policies_;
  std::vector<std::string> missing_;  // the names of policies
};

}  // namespace

// A standby can have its own provider beside that of its source, which takes precedence.
const Record* find_sign_on(const AccessState& state) {
  const Record* found = nullptr;
  for (const Record* each : list_entities(state, Entity::PROVIDER, state.first_account().id)) {
    if (each->entity().has_sign_on() && (found == nullptr || each->is_mirrored())) found = each;
  }
  return found;
}

pb::SignOn default_sign_on() {
  pb::SignOn settings;
  settings.set_display_name("single sign-on");
  settings.set_claim("groups");
  settings.set_key_days(kKeyDaysDefault);
  return settings;
}

std::optional<ProviderPeople> find_present_people(const AccessState& state) {
  const Record* current = find_sign_on(state);
  std::optional<ProviderPeople> found;
  for (const ProviderPeople& people : list_people(state)) {
    if (current != nullptr
            ? people.provider == current
            : !people.are_mirrored && (!found || people.signed_in_ms > found->signed_in_ms))
      found = people;
  }
  return found;
}

Result<PeopleChange> set_sign_on(Transaction& transaction, const std::string& url,
                                 pb::SignOn settings, std::optional<bool> has_same_people) {
  const AccessState& state = transaction.state();
  PREDA_CHECK(check_sign_on(url, settings));
  const Record* current = find_sign_on(state);
  const ProviderPeople people = find_present_people(state).value_or(ProviderPeople{});
  const Record* previous = people.count > 0 ? people.provider : current;
  const bool is_same = is_same_issuer(previous, url, settings);
  if (people.count > 0 && !is_same && !has_same_people.has_value())
    return make_error(
        ErrorCode::InvalidArgument,
        ask_about_people(people, settings.minio_issuer().empty() ? url : settings.minio_issuer()));
  const bool inherits = people.count == 0 || is_same || has_same_people.value_or(false);

  // Until discovery, expect the issuer of the people who may have users under this address.
  if (is_from_minio(settings) && settings.minio_issuer().empty()) {
    const Entity named = new_entity(Entity::PROVIDER, state.first_account().id, url);
    const auto stored = get_entity(state, Entity::PROVIDER, named.account(), named.name());
    const Record* known = stored ? *stored : nullptr;
    if (is_same) known = previous;
    if (known != nullptr && knows_issuer(known->entity()))
      settings.set_minio_issuer(issuer_of(known->entity()));
  }
  if (state.feature_level() < feature::kDiscoveredIssuer) settings.clear_minio_issuer();
  const bool keeps_access =
      inherits && current != nullptr && grants_alike(current->entity().sign_on(), settings);
  settings.set_epoch(keeps_access ? current->entity().sign_on().epoch()
                                  : transaction.generator().next_u64() | 1U);
  PREDA_CHECK(remove_sign_on(transaction));
  Entity provider = prepare_provider(transaction, url, settings, previous, inherits);
  if (provider.url() != url && !is_from_minio(settings))
    return make_error(ErrorCode::Conflict,
                      "the provider is registered for roles as " + provider.url() +
                          ". Use that URL, or first remove the provider's client ids through IAM");
  *provider.mutable_sign_on() = std::move(settings);
  PREDA_TRY(const Record* saved, save_entity(transaction, std::move(provider)));

  if (people.count > 0 && inherits && people.provider_id != saved->entity().id()) {
    PREDA_TRY(const auto left, move_people(transaction, people, saved->entity()));
    if (!left.empty())
      return make_error(ErrorCode::Conflict,
                        fmt::format("the subjects of these users also have users from an earlier "
                                    "time with {}: {}. Remove one user of each person first",
                                    url, claim_values_text(left)));
  }
  if (previous != nullptr) erase_unused_provider(transaction, previous->entity().id());
  if (is_same) return PeopleChange{};
  return inherits ? PeopleChange{.kept = people.count} : PeopleChange{.released = people.count};
}

Result<PeopleChange> adopt_people(Transaction& transaction, const std::string& former) {
  const Record* current = find_sign_on(transaction.state());
  for (const ProviderPeople& people : list_people(transaction.state())) {
    if (current == nullptr || people.provider == current || people.label() != former) continue;
    PREDA_TRY(const auto left, move_people(transaction, people, current->entity()));
    return PeopleChange{people.count - left.size(), left.size()};
  }
  return make_error(ErrorCode::NotFound, "no user belongs to a former provider " + former +
                                             ". `predastore sso show` lists them");
}

std::string explain_changed_issuer(const AccessState& state, const Entity& provider,
                                   const std::string& issuer) {
  const std::string& stored = provider.sign_on().minio_issuer();
  if (stored.empty() || stored == issuer) return {};
  const auto people = find_present_people(state);
  return people ? ask_about_people(*people, issuer) : std::string{};
}

Result<void> remove_sign_on(Transaction& transaction) {
  while (const Record* record = find_sign_on(transaction.state())) {
    Entity provider = record->entity();
    provider.clear_sign_on();
    PREDA_CHECK(save_entity(transaction, std::move(provider)));
  }
  return {};
}

Result<void> set_sso_group(Transaction& transaction, Entity& group, const std::string& value) {
  const AccessState& state = transaction.state();
  if (group.sso_group() == value) return {};
  PREDA_CHECK(check_text("provider's group", value, 512));
  if (group.kind() != Entity::GROUP || group.account() != state.first_account().id)
    return make_error(ErrorCode::InvalidArgument,
                      "only a group of the first account can follow a group of the provider");
  const bool was_mapped = !group.sso_group().empty();
  group.set_sso_group(value);
  if (!was_mapped) return {};
  for (const Record* member : referrers_of(state, group.account(), group.id())) {
    if (!member->entity().has_person()) continue;
    Entity user = member->entity();
    erase_value(*user.mutable_groups(), group.id());
    PREDA_CHECK(save_entity(transaction, std::move(user)));
  }
  return {};
}

std::int64_t access_end_ms(const AccessState& state, const pb::Person& person) {
  constexpr std::int64_t kTimeMaxMs = std::int64_t{1} << 60;  // a standby's source can send any
  const Record* provider = state.find_by_id(person.provider());
  if (provider == nullptr || person.epoch() == 0) return 0;
  const pb::SignOn& settings = provider->entity().sign_on();
  if (settings.epoch() != person.epoch()) return 0;
  return std::min(person.verified_ms(), kTimeMaxMs) + kSignOnDayMs * settings.key_days();
}

bool must_sign_in(const AccessState& state, const Entity& user, std::int64_t now_ms) {
  return user.has_person() && access_end_ms(state, user.person()) <= now_ms;
}

// A standby lacks its source's list. It changes no grants, and suspends those whom the source does.
bool rejects_unknown_values(const AccessState& state, const Entity& provider) {
  if (!claims_policies(provider.sign_on()) ||
      mapped_groups_of(state, provider).contains(std::string{kOtherClaimValues}))
    return false;
  if (provider.is_mirrored()) return state.feature_level() < feature::kSkippedPolicies;
  return !knows_skipped_policies(state);
}

std::vector<std::string> find_rejected_values(const AccessState& state, const Entity& provider) {
  if (!claims_policies(provider.sign_on())) return {};
  const auto mapped = mapped_groups_of(state, provider);
  std::vector<std::string> values;
  for (const std::string& name : skipped_policies(state)) {
    if (!mapped.contains(name) && find_claimed_policy(state, provider, name) == nullptr)
      values.push_back(name);
  }
  return values;
}

std::string substitute_name(Entity::Kind kind, const std::string& name) {
  constexpr std::size_t kNameHashBytes = 4;
  const NameRule& rule = entity_name_rule(kind);
  const std::string suffix = "-" + to_hex(as_bytes(digest::sha256(name).substr(0, kNameHashBytes)));
  std::string local = name.substr(0, rule.length_max - suffix.size());
  std::ranges::replace_if(local, [&](char c) { return !rule.accepts({&c, 1}); }, '_');
  return local + suffix;
}

Result<SignInOutcome> sign_in_person(Transaction& transaction, const PersonClaims& claims) {
  const Record* provider = find_sign_on(transaction.state());
  if (provider == nullptr || provider->entity().id() != claims.provider_id ||
      (!is_from_minio(provider->entity().sign_on()) && provider->entity().url() != claims.issuer))
    return denied_sign_in("the identity provider has changed. Sign in again");
  if (!explain_changed_issuer(transaction.state(), provider->entity(), claims.issuer).empty())
    return denied_sign_in(
        "the identity provider has a new issuer. Ask an administrator; `predastore sso show` "
        "explains what to do");
  if (claims.subject.empty() || !check_text("subject", claims.subject, 255))
    return denied_sign_in("the sub claim must have 1 to 255 bytes and no control characters");
  const pb::SignOn& settings = provider->entity().sign_on();
  if (is_from_minio(settings) && settings.minio_issuer() != claims.issuer &&
      !provider->is_mirrored() &&
      transaction.state().feature_level() >= feature::kDiscoveredIssuer) {
    Entity updated = provider->entity();
    updated.mutable_sign_on()->set_minio_issuer(claims.issuer);
    PREDA_TRY(provider, save_entity(transaction, std::move(updated)));
  }
  return PersonSignIn{transaction, provider->entity(), claims}.run();
}

}  // namespace predastore::access
