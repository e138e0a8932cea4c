#include "iam/oidc/web_identity.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <map>
#include <set>
#include <utility>

#include "access/rules/entities.h"
#include "iam/parameters.h"

namespace predastore::iam::oidc {
namespace {

namespace json = boost::json;
using access::policy::fold_case;

constexpr double kClockSkewS = 60;
constexpr std::string_view kTagsClaim = "https://aws.amazon.com/tags";

const json::object* object_member(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  return value == nullptr ? nullptr : value->if_object();
}

Result<void> check_period(const json::object& claims, std::int64_t now_ms) {
  const double now_s = static_cast<double>(now_ms) / 1000;
  const json::value* expires = claims.if_contains("exp");
  const json::value* starts = claims.if_contains("nbf");
  if (expires == nullptr || !expires->is_number()) return invalid("the token has no exp claim");
  if (now_s >= expires->to_number<double>() + kClockSkewS)
    return make_error(ErrorCode::TimedOut,
                      "the token has expired. Get a new one from the provider");
  if (starts != nullptr &&
      (!starts->is_number() || now_s < starts->to_number<double>() - kClockSkewS))
    return invalid("the token is not valid yet. Check the clocks of the provider and the cluster");
  return {};
}

// As at AWS, the authorized party counts as an audience, and takes precedence.
Result<std::string> audience_of(const json::object& claims, const access::Record& provider) {
  for (const char* name : {"azp", "aud"}) {
    for (const std::string& value : values_of(claims.if_contains(name))) {
      if (access::contains(provider.entity().client_ids(), value)) return value;
    }
  }
  return invalid("the token's audience is not a client id of " + provider.arn);
}

using ClaimValues = std::map<std::string, std::vector<std::string>>;  // by name, in lower case

// Condition keys ignore case, so a custom claim "Sub" must not add a value to "sub". For the same
// reason, a claim with a dot in its name hides the nested claim of that name.
void collect_claims(const json::object& claims, const std::string& parent, ClaimValues& all) {
  ClaimValues own;
  std::vector<std::pair<std::string, const json::object*>> nested;
  for (const json::key_value_pair& member : claims) {
    const std::string_view original = member.key();
    const std::string name = fold_case(original);
    if ((name != original && claims.contains(name)) || original.starts_with(kTagsClaim)) continue;
    if (member.value().is_object())
      nested.emplace_back(parent + name + ".", &member.value().get_object());
    for (std::string& value : values_of(&member.value()))
      own[parent + name].push_back(std::move(value));
  }
  all.merge(own);
  for (const auto& [prefix, object] : nested) collect_claims(*object, prefix, all);
}

void add_claims(const json::object& claims, const access::Record& provider, WebIdentity& identity) {
  const std::string prefix = fold_case(provider.entity().name()) + ":";
  // aws:FederatedProvider; condition keys are stored in lower case.
  identity.claims.push_back({"aws:federatedprovider", {provider.arn}, true});
  identity.claims.push_back({prefix + "aud", {identity.audience}, true});
  ClaimValues all;
  collect_claims(claims, {}, all);
  all.erase("oaud");
  for (auto& [name, values] : all) {
    identity.claims.push_back({prefix + (name == "aud" ? "oaud" : name), std::move(values),
                               name == "sub" || name == "amr"});
  }
}

Result<void> add_tag(std::string_view name, const json::value& value, WebIdentity& identity) {
  const std::vector<std::string> values = values_of(&value);
  if (values.size() != 1) return invalid("a session tag in the token must have exactly one value");
  access::set_named(identity.tags, std::string{name}, values.front());
  return access::check_limit("session tags", identity.tags.size(), 50);
}

// Providers that cannot nest claims, such as Entra ID, send one claim for each tag.
Result<void> add_flattened_tags(const json::object& claims, WebIdentity& identity) {
  const std::string prefix = std::string{kTagsClaim} + "/principal_tags/";
  for (const json::key_value_pair& member : claims) {
    const std::string_view name = member.key();
    if (!name.starts_with(prefix)) continue;
    PREDA_CHECK(add_tag(name.substr(prefix.size()), member.value(), identity));
  }
  identity.transitive_tags =
      values_of(claims.if_contains(std::string{kTagsClaim} + "/transitive_tag_keys"));
  return {};
}

Result<void> add_tags(const json::object& claims, WebIdentity& identity) {
  PREDA_CHECK(add_flattened_tags(claims, identity));
  if (!claims.contains(kTagsClaim)) return {};
  const json::object* outer = object_member(claims, kTagsClaim);
  const json::object* tags = outer == nullptr ? nullptr : object_member(*outer, "principal_tags");
  if (tags == nullptr) return invalid("the token's principal_tags must be an object");
  for (const json::key_value_pair& tag : *tags) {
    PREDA_CHECK(add_tag(tag.key(), tag.value(), identity));
  }
  for (std::string& key : values_of(outer->if_contains("transitive_tag_keys")))
    identity.transitive_tags.push_back(std::move(key));
  return {};
}

// The token wins a conflict, also between names that differ only in case.
Result<json::object> with_user_info(json::object claims, std::string_view user_info) {
  if (user_info.empty()) return claims;
  const auto added = parse_object(user_info);
  if (!added || string_member(*added, "sub") != string_member(claims, "sub"))
    return invalid("the provider's UserInfo response has another subject than its ID token");
  std::set<std::string> names;
  for (const json::key_value_pair& member : claims) names.insert(fold_case(member.key()));
  for (const json::key_value_pair& member : *added) {
    if (!names.contains(fold_case(member.key()))) claims[member.key()] = member.value();
  }
  return claims;
}

Result<void> check_token_signature(const Jwt& token, const access::Record& provider,
                                   const KeySet& keys) {
  if (is_signed_by(keys, token)) return {};
  return invalid("the token's signature does not match any key of " + provider.entity().url());
}

}  // namespace

Result<const access::Record*> provider_of(const access::AccessState& state,
                                          std::string_view account, const Jwt& token) {
  const std::string issuer = string_member(token.claims, "iss");
  for (const auto* record : access::list_entities(state, access::Entity::PROVIDER, account)) {
    if (record->entity().url() == issuer) return record;
  }
  return invalid("the role's account has no OpenID Connect provider for the issuer " + issuer);
}

Result<WebIdentity> verify_token(const Jwt& token, const access::Record& provider,
                                 const KeySet& keys, std::int64_t now_ms,
                                 std::string_view user_info) {
  PREDA_CHECK(check_token_signature(token, provider, keys));
  WebIdentity identity;
  identity.provider_id = provider.entity().id();
  identity.provider_arn = provider.arn;
  PREDA_TRY(identity.audience, audience_of(token.claims, provider));
  PREDA_CHECK(check_period(token.claims, now_ms));
  identity.subject = string_member(token.claims, "sub");
  if (identity.subject.empty()) return invalid("the token has no sub claim");
  PREDA_TRY(const json::object claims, with_user_info(token.claims, user_info));
  add_claims(claims, provider, identity);
  PREDA_CHECK(add_tags(token.claims, identity));
  return identity;
}

Result<json::object> verify_person_token(const Jwt& token, const access::Record& provider,
                                         const KeySet& keys, std::int64_t now_ms,
                                         std::string_view user_info) {
  PREDA_CHECK(check_token_signature(token, provider, keys));
  const std::string& client_id = provider.entity().sign_on().client_id();
  if (string_member(token.claims, "azp") != client_id &&
      std::ranges::count(values_of(token.claims.if_contains("aud")), client_id) == 0)
    return invalid("the token's audience is not the client id of single sign-on");
  PREDA_CHECK(check_period(token.claims, now_ms));
  return with_user_info(token.claims, user_info);
}

}  // namespace predastore::iam::oidc
