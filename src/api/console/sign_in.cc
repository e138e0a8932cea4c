// The routes below `session`.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/access_keys.h"
#include "access/identity/credentials.h"
#include "access/identity/session_token.h"
#include "console/backend.h"
#include "digest/hash.h"
#include "telemetry/log.h"

namespace predastore::console {
namespace {

constexpr std::chrono::milliseconds kKeySessionLifetime = access::kConsoleSessionMax;
constexpr std::chrono::seconds kOidcAttemptLifetime = 15min;
constexpr std::size_t kVerifierLength = 64;
constexpr std::size_t kRedirectUriMaxBytes = 1024;
constexpr std::size_t kRoleNameMaxBytes = 64;
constexpr Duration kSignInTimeout = 10s;
constexpr Duration kSignInPageTimeout = 3s;
constexpr std::string_view kSignInAction = "predastore:SignIn";

std::string address_subject(const Request& request) { return "address " + request.client.ip; }

}  // namespace

Task<Result<Response>> Backend::show_session(const Request& request) {
  const auto session = co_await find_session(request, SessionStore::Staleness::accept);
  if (session && session->has_value()) co_return json_reply(describe(request, &**session));
  admin::api::Session body = describe(request, nullptr);
  if (!session) {
    body.refusal = session.error().detail;
    co_return json_reply(body);
  }
  const Result<void> admitted = co_await admit_sign_in(request, kSignInPageTimeout);
  body.providers = single_sign_on_.offered(sessions_.known_state());
  if (!admitted) body.refusal = admitted.error().detail;
  co_return json_reply(body);
}

Task<Result<Response>> Backend::sign_in(const Request& request) {
  admin::api::SignIn body;
  PREDA_CO_CHECK(decode_json(request.body, body, {.is_strict = true}));
  PREDA_CO_CHECK(co_await admit_sign_in(request, kSignInTimeout));
  if (!access::is_root_key_id(body.access_key_id)) body.access_key_id.clear();
  const std::vector<std::string> subjects{address_subject(request), "key " + body.access_key_id};
  if (auto throttled = throttle(subjects)) co_return *std::move(throttled);
  const std::string no_token;
  PREDA_CO_TRY(const access::Credential key,
               co_await parts_.identities.lookup(body.access_key_id, no_token,
                                                 parts_.env.clock.now() + kSignInTimeout));
  // Concurrent attempts may have failed during the lookup.
  if (auto throttled = throttle(subjects)) co_return *std::move(throttled);
  const std::string_view secret = key.identity ? key.identity->secret.reveal() : std::string_view{};
  const bool is_equal =
      digest::constant_time_equal(digest::sha256(secret), digest::sha256(body.secret_access_key));
  if (key.identity == nullptr || !is_equal)
    co_return reject_sign_in(request, subjects, "the access key id or the secret key is incorrect");
  limiter_.forget(subjects.back());
  meta::pb::SessionToken token;
  token.set_key(body.access_key_id);
  token.set_key_fingerprint(access::key_fingerprint(secret));
  token.set_issued_ms(now_ms());
  token.set_expires_ms(now_ms() + kKeySessionLifetime.count());
  co_return co_await open_session(request, token);
}

Task<Result<Response>> Backend::start_oidc(const Request& request) {
  admin::api::StartOidc body;
  PREDA_CO_CHECK(decode_json(request.body, body, {.is_strict = true}));
  PREDA_CO_CHECK(co_await admit_sign_in(request, kSignInTimeout));
  const Origin page = page_origin(request.head, options_);
  OidcAttempt attempt{.redirect_uri = std::move(body.redirect_uri),
                      .role = body.role.value_or(""),
                      .provider = std::move(body.provider)};
  if (origin_of(attempt.redirect_uri) != page || attempt.redirect_uri.size() > kRedirectUriMaxBytes)
    co_return make_error(ErrorCode::InvalidArgument, "redirect_uri must be the URL of the console");
  if (attempt.role.size() > kRoleNameMaxBytes)
    co_return make_error(ErrorCode::InvalidArgument, "a role name has at most 64 characters");
  PREDA_CO_TRY(const crypto::Secret verifier, crypto::random_secret_text(kVerifierLength));
  attempt.verifier = verifier.reveal();
  admin::api::OidcRedirect redirect;
  PREDA_CO_TRY(redirect.url, co_await single_sign_on_.authorization_url(attempt));
  Response reply = json_reply(redirect);
  reply.headers.add("Set-Cookie",
                    oidc_cookie_.header(page, attempt.encode(), kOidcAttemptLifetime));
  co_return reply;
}

Task<Result<Response>> Backend::finish_oidc(const Request& request) {
  admin::api::FinishOidc body;
  PREDA_CO_CHECK(decode_json(request.body, body, {.is_strict = true}));
  PREDA_CO_CHECK(co_await admit_sign_in(request, kSignInTimeout));
  const std::vector<std::string> subjects{address_subject(request)};
  if (auto throttled = throttle(subjects)) co_return *std::move(throttled);
  const auto attempt = OidcAttempt::decode(oidc_cookie_.find(request.head.headers));
  if (!attempt || !digest::constant_time_equal(attempt->state(), body.state))
    co_return reject_sign_in(
        request, subjects,
        "this sign-in has expired, or started in another browser. Sign in again");
  const access::RequestContext context = context_of(request);
  const auto grants = co_await single_sign_on_.redeem(*attempt, body.code, context);
  if (!grants && grants.error().code == ErrorCode::Unauthorized)
    co_return reject_sign_in(request, subjects, grants.error().detail);
  if (!grants) co_return grants.error();
  if (grants->size() > 1) {
    admin::api::Session choice = describe(request, nullptr);
    for (const SingleSignOn::Grant& grant : *grants) choice.roles.push_back(grant.role);
    co_return json_reply(choice);
  }
  PREDA_CO_TRY(Response reply, co_await open_session(request, *grants->front().session));
  reply.headers.add("Set-Cookie", oidc_cookie_.header(page_origin(request.head, options_), {}, 0s));
  co_return reply;
}

Task<Result<Response>> Backend::sign_out(const Request& request, const Session& session) {
  PREDA_CO_CHECK(co_await sessions_.end(session));
  audit(request, {.action = "predastore:SignOut",
                  .identity = session.identity.get(),
                  .is_allowed = true,
                  .status = 204});
  Response reply{.status = 204};
  reply.headers.add("Set-Cookie",
                    session_cookie_.header(page_origin(request.head, options_), {}, 0s));
  co_return reply;
}

Task<Result<void>> Backend::admit_sign_in(const Request& request, Duration timeout) {
  const Origin page = page_origin(request.head, options_);
  if (!page.is_https && !page.is_loopback && !options_.allows_http)
    co_return make_error(
        ErrorCode::Unauthorized,
        "sign-in over plain HTTP is allowed only on localhost, because it would expose the secret "
        "key. Set s3.tls_certificate, use an HTTPS proxy or an SSH tunnel, or on a trusted network "
        "set console.allow_http = true (PREDASTORE_CONSOLE_ALLOW_HTTP=true)");
  // Without a current state, no session can be opened.
  PREDA_CO_CHECK(co_await sessions_.current_state(timeout));
  co_return Result<void>{};
}

std::optional<Response> Backend::throttle(const std::vector<std::string>& subjects) const {
  std::chrono::seconds wait{0};
  for (const std::string& subject : subjects)
    wait = std::max(wait, limiter_.wait_time(subject, parts_.env.clock.now()));
  if (wait == 0s) return std::nullopt;
  Response reply =
      error_response(429, fmt::format("too many failed sign-ins. Try again in {} s", wait.count()));
  reply.headers.add("Retry-After", std::to_string(wait.count()));
  return reply;
}

// Logs no key id, because users paste secret keys into the wrong field.
Response Backend::reject_sign_in(const Request& request, const std::vector<std::string>& subjects,
                                 std::string reason) {
  for (const std::string& subject : subjects)
    limiter_.record_failure(subject, parts_.env.clock.now());
  telemetry::log_warn("rejected a console sign-in",
                      {{"remote", request.client.ip}, {"reason", reason}});
  audit(request, {.action = kSignInAction, .reason = reason, .status = 401});
  return error_response(401, std::move(reason));
}

Task<Result<Response>> Backend::open_session(const Request& request,
                                             const meta::pb::SessionToken& token) {
  PREDA_CO_TRY(const std::string cookie, co_await sessions_.issue(token));
  PREDA_CO_TRY(const auto session,
               co_await sessions_.find(cookie, SessionStore::Staleness::reject));
  if (!session) co_return make_error(ErrorCode::Conflict, "the credentials have just been revoked");
  const std::string& arn = session->identity->arn;
  telemetry::log_info("opened a console session", {{"by", arn}, {"remote", request.client.ip}});
  audit(request, {.action = kSignInAction,
                  .identity = session->identity.get(),
                  .is_allowed = true,
                  .status = 200});
  Response reply = json_reply(describe(request, &*session));
  const std::chrono::seconds lifetime{(session->expires_ms - now_ms()) / 1000};
  reply.headers.add("Set-Cookie",
                    session_cookie_.header(page_origin(request.head, options_), cookie, lifetime));
  co_return reply;
}

}  // namespace predastore::console
