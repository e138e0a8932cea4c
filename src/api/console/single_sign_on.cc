#include "console/single_sign_on.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/rules/entities.h"
#include "base/codec.h"
#include "base/text.h"
#include "console/xml_elements.h"
#include "digest/hash.h"
#include "iam/oidc/jwt.h"
#include "iam/service.h"
#include "s3wire/query.h"
#include "telemetry/log.h"

namespace predastore::console {
namespace {

namespace oidc = iam::oidc;

constexpr std::size_t kDownloadsMax = 16;
constexpr Duration kRediscoverAfter = 1h;
constexpr Duration kIdentityTimeout = 10s;
constexpr std::uint32_t kRoleSessionMaxS = 12 * 3600;

std::string hash_base64url(std::string_view text) {
  std::string encoded = to_base64(as_bytes(digest::sha256(text)));
  std::ranges::replace(encoded, '+', '-');
  std::ranges::replace(encoded, '/', '_');
  std::erase(encoded, '=');
  return encoded;
}

std::string form_encoded(
    std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  std::string form;
  for (const auto& [name, value] : fields)
    form += fmt::format("{}{}={}", form.empty() ? "" : "&", name, s3::encode_uri(value, false));
  return form;
}

// The first claim that is a valid RoleSessionName, after replacing the characters it cannot have.
std::string session_name_of(const oidc::Jwt& token) {
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+=,.@-";
  for (const char* claim : {"preferred_username", "email", "sub"}) {
    std::string name = oidc::string_member(token.claims, claim).substr(0, 64);
    std::ranges::replace_if(
        name, [&](char c) { return kAllowed.find(c) == std::string_view::npos; }, '-');
    if (name.size() >= 2) return name;
  }
  return "console";
}

Error rejected_sign_in(std::string reason) {
  return make_error(ErrorCode::Unauthorized, std::move(reason));
}

}  // namespace

std::string OidcAttempt::state() const { return hash_base64url("state " + verifier); }
std::string OidcAttempt::nonce() const { return hash_base64url("nonce " + verifier); }

std::string OidcAttempt::encode() const {
  Encoder encoder;
  encoder.string(verifier).string(redirect_uri).string(role);
  return to_base64(as_bytes(encoder.str()));
}

std::optional<OidcAttempt> OidcAttempt::decode(std::string_view cookie) {
  const std::string bytes = from_base64(cookie).value_or("");
  Decoder decoder{as_bytes(bytes)};
  OidcAttempt attempt;
  for (std::string* field : {&attempt.verifier, &attempt.redirect_uri, &attempt.role})
    *field = decoder.string();
  if (!decoder.finished()) return std::nullopt;
  return attempt;
}

SingleSignOn::SingleSignOn(Environment env, access::AccessCache& identities, OidcOptions options)
    : env_(std::move(env)),
      identities_(identities),
      options_(std::move(options)),
      provider_keys_(env_),
      sts_(iam::make_service(env_, identities, provider_keys_)) {}

Task<Result<std::string>> SingleSignOn::authorization_url(OidcAttempt attempt) {
  PREDA_CO_TRY(const auto state, co_await identities_.latest(env_.clock.now() + kIdentityTimeout));
  PREDA_CO_CHECK(find_roles(*state));
  PREDA_CO_TRY(const Endpoints endpoints, co_await discover());
  const std::string query = form_encoded({{"response_type", "code"},
                                          {"client_id", options_.client_id},
                                          {"redirect_uri", attempt.redirect_uri},
                                          {"scope", options_.scopes},
                                          {"state", attempt.state()},
                                          {"nonce", attempt.nonce()},
                                          {"code_challenge", hash_base64url(attempt.verifier)},
                                          {"code_challenge_method", "S256"}});
  const bool has_query = endpoints.authorization.find('?') != std::string::npos;
  co_return endpoints.authorization + (has_query ? "&" : "?") + query;
}

Task<Result<std::vector<SingleSignOn::Grant>>> SingleSignOn::redeem(
    OidcAttempt attempt, std::string code, access::RequestContext context) {
  PREDA_CO_TRY(const std::string text, co_await fetch_id_token(attempt, std::move(code)));
  const auto token = oidc::parse_jwt(text);
  if (!token) co_return rejected_sign_in("invalid ID token: " + token.error().detail);
  if (oidc::string_member(token->claims, "iss") != options_.issuer ||
      oidc::string_member(token->claims, "nonce") != attempt.nonce())
    co_return rejected_sign_in("the ID token belongs to another issuer or sign-in. Sign in again");

  PREDA_CO_TRY(const auto state, co_await identities_.latest(env_.clock.now() + kIdentityTimeout));
  PREDA_CO_TRY(const auto roles, find_roles(*state));
  const std::string user = session_name_of(*token);
  s3::QueryRequest request{.context = std::move(context)};
  request.body = form_encoded({{"Action", "AssumeRoleWithWebIdentity"},
                               {"RoleSessionName", user},
                               {"WebIdentityToken", text}});
  std::vector<Grant> grants;
  for (const access::Record* role : roles) {
    if (!attempt.role.empty() && role->entity().name() != attempt.role) continue;
    Result<Grant> grant = co_await assume(role, request);
    if (grant)
      grants.push_back(*std::move(grant));
    else if (grant.error().code != ErrorCode::NotFound)
      co_return std::move(grant).error();
  }
  if (grants.empty())
    co_return rejected_sign_in(fmt::format(
        "no role trusts {}. Ask an administrator to add you to a role's trust policy", user));
  co_return grants;
}

// The caller is anonymous, so the cause of a failure is only logged.
Task<Result<std::string>> SingleSignOn::download(outbound::Request request) {
  if (download_count_ >= kDownloadsMax)
    co_return make_error(ErrorCode::Unavailable, "too many sign-ins are in progress. Try again");
  ++download_count_;
  Result<std::string> body =
      co_await client_.fetch(std::move(request), oidc::is_loopback_url(options_.issuer));
  --download_count_;
  if (body) co_return body;
  telemetry::log_warn("failed to call an identity provider",
                      {{"issuer", options_.issuer}, {"error", body.error().detail}});
  co_return make_error(ErrorCode::Unavailable, "failed to reach the identity provider " +
                                                   options_.issuer +
                                                   ". The node's log has the cause");
}

Task<Result<SingleSignOn::Endpoints>> SingleSignOn::discover() {
  if (env_.clock.now() < rediscover_at_) co_return endpoints_;
  const std::string& issuer = options_.issuer;
  const bool allows_loopback = oidc::is_loopback_url(issuer);
  const std::string url =
      issuer.substr(0, issuer.find_last_not_of('/') + 1) + "/.well-known/openid-configuration";
  outbound::Request request{"GET", url};
  PREDA_CO_TRY(const std::string text, co_await download(std::move(request)));
  PREDA_CO_TRY(const auto document, oidc::parse_object(text));
  Endpoints found{oidc::string_member(document, "authorization_endpoint"),
                  oidc::string_member(document, "token_endpoint")};
  if (oidc::string_member(document, "issuer") != issuer ||
      !oidc::check_url(found.authorization, allows_loopback))
    co_return make_error(ErrorCode::Conflict,
                         url +
                             " names another issuer, or no valid authorization endpoint. Check "
                             "console.oidc_issuer");
  endpoints_ = found;
  rediscover_at_ = env_.clock.now() + kRediscoverAfter;
  co_return found;
}

Task<Result<std::string>> SingleSignOn::fetch_id_token(OidcAttempt attempt, std::string code) {
  PREDA_CO_TRY(const Endpoints endpoints, co_await discover());
  const std::string form = form_encoded({{"grant_type", "authorization_code"},
                                         {"code", code},
                                         {"redirect_uri", attempt.redirect_uri},
                                         {"client_id", options_.client_id},
                                         {"code_verifier", attempt.verifier}});
  std::string authorization;
  if (!options_.client_secret.empty()) {
    authorization =
        "Basic " + to_base64(as_bytes(s3::encode_uri(options_.client_id, false) + ":" +
                                      s3::encode_uri(options_.client_secret.reveal(), false)));
  }
  outbound::Request request{"POST", endpoints.token, {}, Buffer::copy_of(form)};
  request.headers.add("content-type", "application/x-www-form-urlencoded");
  if (!authorization.empty()) request.headers.add("authorization", authorization);
  PREDA_CO_TRY(const std::string text, co_await download(std::move(request)));
  const auto response = oidc::parse_object(text);
  if (!response) co_return rejected_sign_in("the identity provider returned an invalid response");
  std::string token = oidc::string_member(*response, "id_token");
  if (token.empty() && oidc::string_member(*response, "error") == "invalid_client")
    co_return rejected_sign_in(
        "the identity provider rejected the console's client id or secret (invalid_client). An "
        "operator must correct them and restart the node");
  if (token.empty())
    co_return rejected_sign_in(
        fmt::format("the identity provider returned no ID token ({:.64}). Sign in again",
                    oidc::string_member(*response, "error")));
  co_return token;
}

// The roles of the first account whose trust policy names the provider.
Result<std::vector<const access::Record*>> SingleSignOn::find_roles(
    const access::AccessState& state) const {
  const std::string& account = state.first_account().id;
  for (const auto* provider : access::list_entities(state, access::Entity::PROVIDER, account)) {
    if (provider->entity().url() != options_.issuer) continue;
    auto roles = access::list_entities(state, access::Entity::ROLE, account);
    // JSON may escape the slashes of the ARN.
    const std::string& name = provider->entity().name();
    const std::string host = name.substr(0, name.find('/'));
    std::erase_if(roles, [&](const access::Record* role) {
      return role->entity().trust_policy().find(host) == std::string::npos;
    });
    return roles;
  }
  return make_error(ErrorCode::Conflict,
                    "the first account has no OpenID Connect provider for " + options_.issuer +
                        ". Create it with `aws iam create-open-id-connect-provider`");
}

// NotFound if the role does not trust the user.
Task<Result<SingleSignOn::Grant>> SingleSignOn::assume(const access::Record* role,
                                                       s3::QueryRequest request) {
  request.body += fmt::format("&RoleArn={}&DurationSeconds={}", s3::encode_uri(role->arn, false),
                              std::min(kRoleSessionMaxS, role->entity().session_max_s()));
  const s3::QueryResponse response = co_await sts_(std::move(request));
  if (response.status == 403) co_return make_error(ErrorCode::NotFound);
  if (response.status != 200)
    co_return make_error(response.status < 500 ? ErrorCode::Unauthorized : ErrorCode::Unavailable,
                         element_text(response.xml, "Message"));
  PREDA_CO_TRY(const auto credential,
               co_await identities_.lookup(element_text(response.xml, "AccessKeyId"),
                                           element_text(response.xml, "SessionToken"),
                                           env_.clock.now() + kIdentityTimeout));
  if (credential.identity == nullptr) co_return make_error(ErrorCode::NotFound);
  Grant grant{role->entity().name(), credential.identity->session};
  co_return grant;
}

}  // namespace predastore::console
