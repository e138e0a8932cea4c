#include "iam/oidc/person.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <utility>

#include "access/rules/entities.h"
#include "base/parse.h"
#include "telemetry/log.h"

namespace predastore::iam::oidc {
namespace {

// The name of a nested claim has dots, such as Keycloak's realm_access.roles.
const boost::json::value* find_claim(const boost::json::object& claims, std::string_view name) {
  for (const boost::json::object* parent = &claims; parent != nullptr && !name.empty();) {
    if (const boost::json::value* found = parent->if_contains(name)) return found;
    const boost::json::value* child = parent->if_contains(take_until(name, '.'));
    parent = child != nullptr ? child->if_object() : nullptr;
  }
  return nullptr;
}

// Skips a claim of which only punctuation would remain, such as a name in another script.
std::string person_name_of(const boost::json::object& claims, bool is_for_minio) {
  const access::NameRule& rule = access::entity_name_rule(access::Entity::USER);
  const auto with_suffix = [&claims](const std::string& name) {
    return fmt::format("{:.55}-{:08x}", name,
                       access::policy::key_digest(string_member(claims, "sub")));
  };
  for (const char* claim : {"preferred_username", "email", "sub"}) {
    std::string name = string_member(claims, claim).substr(0, rule.length_max);
    const bool loses_letters = std::ranges::any_of(name, [](unsigned char c) { return c > 0x7f; });
    std::ranges::replace_if(name, [&rule](char c) { return !rule.accepts({&c, 1}); }, '-');
    if (name.find_first_not_of(rule.punctuation) == std::string::npos) continue;
    // ${jwt:preferred_username} is the user's name, which must not become that of another person.
    if (loses_letters || (is_for_minio && name != string_member(claims, "preferred_username")))
      return with_suffix(name);
    return name;
  }
  return with_suffix("person");
}

// Amazon Cognito sends a string.
bool has_unverified_email(const boost::json::object& claims) {
  const boost::json::value* verified = claims.if_contains("email_verified");
  if (verified != nullptr && verified->is_bool()) return !verified->get_bool();
  return string_member(claims, "email_verified") == "false";
}

}  // namespace

Lacking find_lacking(const boost::json::object& claims, const access::pb::SignOn& settings) {
  if (settings.role_policies().empty() &&
      (find_claim(claims, settings.claim()) == nullptr ||
       (settings.claim() == "email" && !claims.contains("email_verified"))))
    return Lacking::grants;
  return claims.contains("preferred_username") ? Lacking::nothing : Lacking::name;
}

Result<access::PersonClaims> read_person(const boost::json::object& claims,
                                         const access::Entity& provider, TokenSource source) {
  constexpr double kIssuedMaxS = 1e12;
  const access::pb::SignOn& settings = provider.sign_on();
  const boost::json::value* claim = find_claim(claims, settings.claim());
  if (claim == nullptr && settings.role_policies().empty()) {
    if (find_claim(claims, "_claim_names." + settings.claim()) != nullptr ||
        claims.contains("has" + settings.claim()))
      return make_error(ErrorCode::Unauthorized,
                        "the provider sent an overage claim (_claim_names or hasgroups) instead of "
                        "your groups, because you have too many. In Entra ID, an administrator can "
                        "send only the groups that are assigned to the application");
    if (source == TokenSource::client)
      return make_error(ErrorCode::Unauthorized, "the token has no claim " + settings.claim());
  }
  access::PersonClaims person{.provider_id = provider.id(),
                              .subject = string_member(claims, "sub"),
                              .name = person_name_of(claims, access::is_from_minio(settings)),
                              .values = values_of(claim),
                              .may_be_replayed = source == TokenSource::client,
                              .issuer = string_member(claims, "iss")};
  if (settings.claim() == "email" && has_unverified_email(claims)) {
    person.values.clear();
    person.objection = "the provider has not verified your email address. Verify it there first";
  }
  // MinIO separates policies by commas, whereas the name of an LDAP group contains them.
  if (access::is_from_minio(settings)) {
    for (const std::string& list : std::exchange(person.values, {})) {
      for (std::string_view rest = list; !rest.empty();)
        person.values.emplace_back(strip(take_until(rest, ',')));
    }
  }
  if (const auto* issued = claims.if_contains("iat"); issued != nullptr && issued->is_number())
    person.issued_ms =
        static_cast<std::int64_t>(std::clamp(issued->to_number<double>(), 0.0, kIssuedMaxS)) * 1000;
  return person;
}

Task<Result<std::string>> commit_sign_in(access::AccessCache* identities,
                                         access::PersonClaims claims, Instant deadline) {
  access::SignInOutcome outcome;
  std::string changed_arn;
  access::Edit edit = [&](access::Transaction& transaction) -> Result<void> {
    PREDA_TRY(outcome, access::sign_in_person(transaction, claims));
    changed_arn.clear();
    for (const auto& change : transaction.changes()) {
      if (change.after->entity().has_person()) changed_arn = change.after->arn;
    }
    return {};
  };
  PREDA_CO_CHECK(co_await identities->change(std::move(edit), deadline));
  const std::string values =
      fmt::format("{:.1000}", fmt::to_string(fmt::join(claims.values, ", ")));
  if (!changed_arn.empty())
    telemetry::log_info("stored the result of a sign-in",
                        {{"user", changed_arn}, {"subject", claims.subject}, {"claim", values}});
  if (!outcome.rejection.empty()) co_return make_error(ErrorCode::Unauthorized, outcome.rejection);
  co_return outcome.user_id;
}

}  // namespace predastore::iam::oidc
