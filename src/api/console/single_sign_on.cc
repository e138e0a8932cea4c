#include "console/single_sign_on.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/identity/session_token.h"
#include "access/rules/entities.h"
#include "base/codec.h"
#include "base/parse.h"
#include "base/text.h"
#include "console/xml_elements.h"
#include "digest/hash.h"
#include "iam/oidc/person.h"
#include "iam/oidc/web_identity.h"
#include "iam/service.h"
#include "s3wire/query.h"
#include "telemetry/log.h"

namespace predastore::console {
namespace {

namespace oidc = iam::oidc;

constexpr const char* kProviderOfUsers = "sso";
constexpr const char* kProviderOfRoles = "default";
constexpr std::size_t kDownloadsMax = 16;
constexpr Duration kRediscoverAfter = 1min;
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

Error too_many_sign_ins() {
  return make_error(ErrorCode::Unavailable, "too many sign-ins are in progress. Try again");
}

// The caller is anonymous, so the cause is only logged.
Error unreachable_provider(const oidc::Location& location, const Error& cause) {
  telemetry::log_warn("failed to call an identity provider",
                      {{"issuer", location.name()}, {"error", cause.detail}});
  return make_error(ErrorCode::Unavailable, "failed to reach the identity provider " +
                                                location.name() + ". The node's log has the cause");
}

// Some providers reject a scope that they do not know. MinIO requests all that they announce.
std::string requested_scopes(const meta::pb::SignOn& settings, const oidc::Discovery& provider) {
  if (list_contains(settings.scopes(), ' ', "openid")) return settings.scopes();
  if (!settings.scopes().empty()) return "openid " + settings.scopes();
  if (provider.scopes.empty()) return "openid profile email";
  std::string scopes = "openid";
  for (const std::string& each : provider.scopes) {
    if (each == "openid" || each == "offline_access") continue;
    if (access::is_from_minio(settings) || each == "profile" || each == "email" ||
        each == settings.claim())
      scopes += " " + each;
  }
  return scopes;
}

// The roles of the first account whose trust policy names the provider.
Result<std::vector<const access::Record*>> find_roles(const access::AccessState& state,
                                                      const std::string& issuer) {
  const std::string& account = state.first_account().id;
  for (const auto* provider : access::list_entities(state, access::Entity::PROVIDER, account)) {
    if (provider->entity().url() != issuer) continue;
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
                    "the first account has no OpenID Connect provider for " + issuer +
                        ". Create it with `aws iam create-open-id-connect-provider`");
}

}  // namespace

std::string OidcAttempt::state() const { return hash_base64url("state " + verifier); }
std::string OidcAttempt::nonce() const { return hash_base64url("nonce " + verifier); }

std::string OidcAttempt::encode() const {
  Encoder encoder;
  encoder.string(verifier).string(redirect_uri).string(role).string(provider);
  return to_base64(as_bytes(encoder.str()));
}

std::optional<OidcAttempt> OidcAttempt::decode(std::string_view cookie) {
  const std::string bytes = from_base64(cookie).value_or("");
  Decoder decoder{as_bytes(bytes)};
  OidcAttempt attempt;
  for (std::string* field : {&attempt.verifier, &attempt.redirect_uri, &attempt.role})
    *field = decoder.string();
  attempt.provider = kProviderOfRoles;  // 0.7.0 omits this one
  if (!decoder.finished()) attempt.provider = decoder.string();
  if (!decoder.finished()) return std::nullopt;
  return attempt;
}

// What one request knows about its provider, and has received from it.
struct SingleSignOn::Flow {
  OidcAttempt attempt{};
  access::AccessStatePtr state{};
  const access::Record* provider = nullptr;  // null if the person gets a role
  std::vector<const access::Record*> roles{};
  OidcOptions options{};
  oidc::Location location{};
  oidc::Discovery endpoints{};
  oidc::Jwt id_token{};
  std::string access_token{};
  std::string user_info{};

  outbound::Request token_request(const std::string& code, bool has_secret_in_form) const {
    const std::string_view secret = options.client_secret.reveal();
    std::string form = form_encoded({{"grant_type", "authorization_code"},
                                     {"code", code},
                                     {"redirect_uri", attempt.redirect_uri},
                                     {"code_verifier", attempt.verifier}});
    // Okta rejects a request that names the client both in the header and in the form.
    const bool has_header = !secret.empty() && !has_secret_in_form;
    if (!has_header) form += "&" + form_encoded({{"client_id", options.client_id}});
    if (has_secret_in_form) form += "&" + form_encoded({{"client_secret", secret}});
    outbound::Request request{"POST", endpoints.token_url, {}, Buffer::copy_of(form)};
    request.headers.add("content-type", "application/x-www-form-urlencoded");
    if (!has_header) return request;
    const std::string pair =
        s3::encode_uri(options.client_id, false) + ":" + s3::encode_uri(secret, false);
    request.headers.add("authorization", "Basic " + to_base64(as_bytes(pair)));
    return request;
  }
};

SingleSignOn::SingleSignOn(Environment env, access::AccessCache& identities,
                           std::optional<OidcOptions> for_roles)
    : env_(std::move(env)),
      identities_(identities),
      for_roles_(std::move(for_roles)),
      provider_keys_(env_),
      sts_(iam::make_service(env_, identities, provider_keys_)) {}

std::vector<admin::api::SignInProvider> SingleSignOn::offered(
    const access::AccessState* state) const {
  std::vector<admin::api::SignInProvider> providers;
  if (const access::Record* own = state != nullptr ? access::find_sign_on(*state) : nullptr)
    providers.push_back({kProviderOfUsers, own->entity().sign_on().display_name()});
  if (for_roles_)
    providers.push_back(
        {kProviderOfRoles, for_roles_->name + (providers.empty() ? "" : " (role)")});
  return providers;
}

Task<Result<std::string>> SingleSignOn::authorization_url(OidcAttempt attempt) {
  PREDA_CO_TRY(const Flow flow, co_await prepare(attempt));
  const std::string query = form_encoded({{"response_type", "code"},
                                          {"client_id", flow.options.client_id},
                                          {"redirect_uri", flow.attempt.redirect_uri},
                                          {"scope", flow.options.scopes},
                                          {"state", attempt.state()},
                                          {"nonce", attempt.nonce()},
                                          {"code_challenge", hash_base64url(attempt.verifier)},
                                          {"code_challenge_method", "S256"}});
  const std::string& url = flow.endpoints.authorization_url;
  const bool has_query = url.find('?') != std::string::npos;
  co_return url + (has_query ? "&" : "?") + query;
}

Task<Result<std::vector<SingleSignOn::Grant>>> SingleSignOn::redeem(
    OidcAttempt attempt, std::string code, access::RequestContext context) {
  PREDA_CO_TRY(Flow flow, co_await prepare(std::move(attempt)));
  PREDA_CO_CHECK(co_await fetch_tokens(&flow, std::move(code)));
  if (flow.provider != nullptr) {
    // The token wins a conflict, so UserInfo can only add what the token lacks.
    const oidc::Lacking lacking =
        oidc::find_lacking(flow.id_token.claims, flow.provider->entity().sign_on());
    if (lacking != oidc::Lacking::nothing) {
      const Result<void> completed = co_await fetch_user_info(&flow);
      if (!completed && lacking == oidc::Lacking::grants) co_return completed.error();
    }
    co_return co_await grant_user(&flow);
  }
  // STS grants a role for the token alone.
  const Result<void> fetched = co_await fetch_user_info(&flow);
  auto grants = co_await grant_roles(&flow, std::move(context));
  if (!grants && !fetched)
    grants.error().detail += ". Also, the provider's UserInfo request failed";
  co_return grants;
}

Task<Result<SingleSignOn::Flow>> SingleSignOn::prepare(OidcAttempt attempt) {
  Flow flow;
  flow.attempt = std::move(attempt);
  PREDA_CO_TRY(flow.state, co_await identities_.latest(env_.clock.now() + kIdentityTimeout));
  if (flow.attempt.provider == kProviderOfRoles && for_roles_) {
    flow.options = *for_roles_;
    flow.location = oidc::Location::of_issuer(flow.options.issuer, true);
    PREDA_CO_TRY(flow.roles, find_roles(*flow.state, flow.options.issuer));
    PREDA_CO_CHECK(co_await discover(&flow));
    co_return flow;
  }
  flow.provider = access::find_sign_on(*flow.state);
  if (flow.attempt.provider != kProviderOfUsers || flow.provider == nullptr)
    co_return make_error(ErrorCode::NotFound,
                         "there is no such provider. Configure one with `predastore sso set`");
  const meta::pb::SignOn& settings = flow.provider->entity().sign_on();
  flow.location = oidc::Location::of_sign_on(flow.provider->entity());
  PREDA_CO_CHECK(co_await discover(&flow));
  flow.options.client_id = settings.client_id();
  flow.options.client_secret = crypto::Secret{settings.secret()};
  flow.options.scopes = requested_scopes(settings, flow.endpoints);
  if (access::is_from_minio(settings)) {
    std::string& uri = flow.attempt.redirect_uri;
    if (uri.ends_with('/')) uri.pop_back();
    uri += kMinioCallbackPath;
  }
  co_return flow;
}

Task<Result<void>> SingleSignOn::discover(Flow* flow) {
  Discovered& known = discovered_[flow->attempt.provider];
  if (known.location != flow->location || env_.clock.now() >= known.until) {
    if (download_count_ >= kDownloadsMax) co_return too_many_sign_ins();
    ++download_count_;
    auto found = co_await client_.discover(flow->location);
    --download_count_;
    if (!found && found.error().code == ErrorCode::Conflict) co_return found.error();
    if (!found) co_return unreachable_provider(flow->location, found.error());
    if (!flow->location.check_endpoint(found->authorization_url))
      co_return make_error(ErrorCode::Conflict,
                           flow->location.discovery_url + " names no valid authorization endpoint");
    known.location = flow->location;
    known.document = *std::move(found);
    known.until = env_.clock.now() + kRediscoverAfter;
  }
  flow->endpoints = known.document;
  co_return Result<void>{};
}

Task<Result<std::string>> SingleSignOn::download(const Flow* flow, outbound::Request request) {
  if (download_count_ >= kDownloadsMax) co_return too_many_sign_ins();
  ++download_count_;
  Result<std::string> body = co_await client_.fetch(std::move(request), flow->location);
  --download_count_;
  if (!body) co_return unreachable_provider(flow->location, body.error());
  co_return body;
}

// A client is registered for one of two ways to send its secret, and discovery does not say which.
Task<Result<void>> SingleSignOn::fetch_tokens(Flow* flow, std::string code) {
  boost::json::object response;
  std::string error;
  std::string explanations;
  bool is_client_rejected = false;
  for (bool has_secret_in_form = false;; has_secret_in_form = true) {
    outbound::Request request = flow->token_request(code, has_secret_in_form);
    PREDA_CO_TRY(const std::string body, co_await download(flow, std::move(request)));
    auto parsed = oidc::parse_object(body);
    if (!parsed) co_return rejected_sign_in("the identity provider returned an invalid response");
    response = *std::move(parsed);
    error = oidc::string_member(response, "error");
    explanations += fmt::format("{}{:.64}: {:.1000}", has_secret_in_form ? "; then " : "", error,
                                oidc::string_member(response, "error_description"));
    is_client_rejected = error == "invalid_client" || error == "unauthorized_client";
    if (has_secret_in_form || !is_client_rejected || flow->options.client_secret.empty()) break;
  }
  const std::string text = oidc::string_member(response, "id_token");
  if (is_client_rejected || text.empty()) {
    // The caller is anonymous, so the explanation is only logged.
    telemetry::log_warn("failed to get an ID token from an identity provider",
                        {{"issuer", flow->location.name()}, {"error", explanations}});
    if (!is_client_rejected)
      co_return rejected_sign_in(
          fmt::format("the identity provider returned no ID token ({:.64}). Sign in again. If that "
                      "fails too, the node's log has the provider's explanation",
                      error));
    const char* remedy = "and restart the node";
    if (flow->provider != nullptr && !access::is_from_minio(flow->provider->entity().sign_on()))
      remedy = "with `predastore sso set`";
    co_return rejected_sign_in(
        fmt::format("the identity provider rejected the console's client id or secret ({}). An "
                    "operator must correct them {}",
                    error, remedy));
  }
  auto token = oidc::parse_jwt(text, text.size());  // the download has a limit
  if (!token) co_return rejected_sign_in("invalid ID token: " + token.error().detail);
  if (oidc::string_member(token->claims, "iss") != flow->endpoints.issuer ||
      oidc::string_member(token->claims, "nonce") != flow->attempt.nonce())
    co_return rejected_sign_in("the ID token belongs to another issuer or sign-in. Sign in again");
  flow->id_token = *std::move(token);
  flow->access_token = oidc::string_member(response, "access_token");
  co_return Result<void>{};
}

Task<Result<void>> SingleSignOn::fetch_user_info(Flow* flow) {
  if (flow->endpoints.user_info_url.empty()) co_return Result<void>{};
  const std::string& token = flow->access_token;
  if (token.empty() || !access::check_text("access token", token, token.size()))
    co_return rejected_sign_in("the identity provider returned no valid access token");
  outbound::Request request{"GET", flow->endpoints.user_info_url};
  request.headers.add("authorization", "Bearer " + token);
  PREDA_CO_TRY(std::string text, co_await download(flow, std::move(request)));
  if (!oidc::parse_object(text))
    co_return rejected_sign_in(
        "the provider's UserInfo response is not JSON. An operator must turn off its signing for "
        "this client");
  flow->user_info = std::move(text);
  co_return Result<void>{};
}

Task<Result<std::vector<SingleSignOn::Grant>>> SingleSignOn::grant_user(const Flow* flow) {
  const auto now_ms = [this] { return env_.clock.wall_now().time_since_epoch().count(); };
  PREDA_CO_TRY(const auto keys,
               co_await provider_keys_.keys_for(flow->location, flow->id_token,
                                                env_.clock.now() + kIdentityTimeout));
  const std::int64_t received_ms = now_ms();
  const auto verify = [&] {
    return oidc::verify_person_token(flow->id_token, *flow->provider, *keys, received_ms,
                                     flow->user_info);
  };
  const auto claims = co_await run_blocking(env_.blocking, verify);
  if (!claims) co_return rejected_sign_in(claims.error().detail);
  PREDA_CO_TRY(const auto person,
               oidc::read_person(*claims, flow->provider->entity(), oidc::TokenSource::code_flow));
  PREDA_CO_TRY(
      const std::string user_id,
      co_await oidc::commit_sign_in(&identities_, person, env_.clock.now() + kIdentityTimeout));
  auto session = std::make_shared<meta::pb::SessionToken>();
  session->set_user(user_id);
  session->set_provider(person.provider_id);
  session->set_subject(person.subject);
  session->set_issued_ms(now_ms());
  session->set_expires_ms(session->issued_ms() + access::kConsoleSessionMax / 1ms);
  std::vector<Grant> grants(1);
  grants.front().session = std::move(session);
  co_return grants;
}

Task<Result<std::vector<SingleSignOn::Grant>>> SingleSignOn::grant_roles(
    const Flow* flow, access::RequestContext context) {
  const std::string user = session_name_of(flow->id_token);
  s3::QueryRequest request{.context = std::move(context), .user_info = flow->user_info};
  request.body = form_encoded({{"Action", "AssumeRoleWithWebIdentity"},
                               {"RoleSessionName", user},
                               {"WebIdentityToken", flow->id_token.text}});
  std::vector<Grant> grants;
  for (const access::Record* role : flow->roles) {
    if (!flow->attempt.role.empty() && role->entity().name() != flow->attempt.role) continue;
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
