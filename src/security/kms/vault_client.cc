#include "kms/vault_client.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/json/codec.h"
#include "base/text.h"
#include "env/backoff.h"

namespace predastore::kms {

BOOST_DESCRIBE_STRUCT(TransitKey, (), (type, derived, latest_version))

namespace {

// The description of a key lists all its versions, at about 20 bytes each.
constexpr std::size_t kVaultResponseMaxBytes = 1 << 20;
constexpr std::size_t kVaultFileMaxBytes = 1 << 20;
constexpr std::size_t kVaultErrorMaxBytes = 200;
constexpr std::uint64_t kVaultConnectionsMax = 16;
constexpr Backoff kVaultBackoff{100ms, 10s};
constexpr std::int64_t kTokenWarningSeconds = 7L * 86'400;

struct TransitData {
  std::optional<std::string> plaintext{};
  std::optional<std::string> ciphertext{};
  std::optional<std::string> associated_data{};
  std::optional<std::uint32_t> key_version{};
};
BOOST_DESCRIBE_STRUCT(TransitData, (), (plaintext, ciphertext, associated_data, key_version))

struct TransitResponse {
  TransitData data{};
  std::vector<std::string> errors{};
};
BOOST_DESCRIBE_STRUCT(TransitResponse, (), (data, errors))

struct TransitKeyResponse {
  TransitKey data{};
};
BOOST_DESCRIBE_STRUCT(TransitKeyResponse, (), (data))

struct TokenLifetime {
  bool renewable = false;
  std::int64_t ttl = 0;
  std::int64_t creation_ttl = 0;
  std::int64_t explicit_max_ttl = 0;  // no renewal extends a token beyond it
};
BOOST_DESCRIBE_STRUCT(TokenLifetime, (), (renewable, ttl, creation_ttl, explicit_max_ttl))

struct TokenRenewal {
  std::int64_t lease_duration = 0;
};
BOOST_DESCRIBE_STRUCT(TokenRenewal, (), (lease_duration))

struct TokenResponse {
  TokenLifetime data{};
  TokenRenewal auth{};
};
BOOST_DESCRIBE_STRUCT(TokenResponse, (), (data, auth))

Error malformed_response(const VaultOptions& options) {
  return make_error(ErrorCode::Unavailable,
                    fmt::format("{} did not return a valid Vault response", options.address));
}

// Vault's messages have several lines, and appear in `status` and in logs.
Error error_of_response(unsigned status, std::string_view body) {
  TransitResponse response;
  (void)decode_json(body, response);
  std::string message;
  for (const char c : fmt::format("{}", fmt::join(response.errors, "; "))) {
    const bool is_visible = c > ' ' && c <= '~';
    if (is_visible || !message.ends_with(' ')) message += is_visible ? c : ' ';
  }
  message = trim_blanks(message.substr(0, kVaultErrorMaxBytes));
  const ErrorCode code = status == 400   ? ErrorCode::InvalidArgument
                         : status == 403 ? ErrorCode::Unauthorized
                         : status == 404 ? ErrorCode::NotFound
                                         : ErrorCode::Unavailable;
  return make_error(
      code, fmt::format("HTTP status {}{}{}", status, message.empty() ? "" : ": ", message));
}

// The request has the token, so a redirect must not lead it out of TLS.
Result<outbound::Url> redirect_target(const outbound::Url& from, std::string_view location) {
  auto target = parse_vault_address(location.substr(0, location.find("/v1/")));
  if (target && (target->is_https || !from.is_https)) return target;
  return make_error(
      ErrorCode::Unavailable,
      "the server redirected to an invalid or unencrypted address. Check its api_addr");
}

}  // namespace

VaultClient::VaultClient(Environment env, VaultOptions options)
    : env_(env), options_(std::move(options)), connections_(env.clock, kVaultConnectionsMax) {}

Task<Result<TransitKey>> VaultClient::fetch_key(std::string name, Instant deadline) {
  auto request = call(transit_path("keys", name), {}, deadline);
  PREDA_CO_TRY(const crypto::Secret body, co_await std::move(request));
  TransitKeyResponse response;
  if (!decode_json(body.reveal(), response) || response.data.latest_version == 0)
    co_return malformed_response(options_);
  co_return std::move(response.data);
}

Task<Result<void>> VaultClient::rotate_key(std::string name, Instant deadline) {
  auto request = call(transit_path("keys", name) + "/rotate", crypto::Secret{"{}"}, deadline);
  PREDA_CO_CHECK(co_await std::move(request));
  co_return Result<void>{};
}

Task<Result<std::string>> VaultClient::encrypt(std::string name, std::uint32_t version,
                                               crypto::Secret plaintext,
                                               std::string associated_data, Instant deadline) {
  const TransitData data{.plaintext = to_base64(as_bytes(plaintext.reveal())),
                         .associated_data = to_base64(as_bytes(associated_data)),
                         .key_version = version};
  auto request = call(transit_path("encrypt", name), crypto::Secret{encode_json(data)}, deadline);
  PREDA_CO_TRY(const crypto::Secret body, co_await std::move(request));
  TransitResponse response;
  if (!decode_json(body.reveal(), response) || !response.data.ciphertext)
    co_return malformed_response(options_);
  co_return *std::move(response.data.ciphertext);
}

Task<Result<crypto::Secret>> VaultClient::decrypt(std::string name, std::string ciphertext,
                                                  std::string associated_data, Instant deadline) {
  TransitData data{.ciphertext = std::move(ciphertext)};
  if (!associated_data.empty()) data.associated_data = to_base64(as_bytes(associated_data));
  auto request = call(transit_path("decrypt", name), crypto::Secret{encode_json(data)}, deadline);
  PREDA_CO_TRY(const crypto::Secret body, co_await std::move(request));
  TransitResponse response;
  if (!decode_json(body.reveal(), response) || !response.data.plaintext)
    co_return malformed_response(options_);
  const crypto::Secret encoded{*std::move(response.data.plaintext)};
  auto plaintext = from_base64(encoded.reveal());
  if (!plaintext) co_return malformed_response(options_);
  co_return crypto::Secret{*std::move(plaintext)};
}

// A token without an expiry has a TTL of 0.
Task<Result<std::optional<std::chrono::seconds>>> VaultClient::keep_token_alive(Instant deadline) {
  auto lookup = call("auth/token/lookup-self", {}, deadline);
  PREDA_CO_TRY(const crypto::Secret body, co_await std::move(lookup));
  TokenResponse token;
  if (!decode_json(body.reveal(), token)) co_return malformed_response(options_);
  std::int64_t ttl = token.data.ttl;
  if (token.data.renewable && ttl <= token.data.creation_ttl / 2) {
    auto request = call("auth/token/renew-self", crypto::Secret{"{}"}, deadline);
    PREDA_CO_TRY(const crypto::Secret renewed, co_await std::move(request));
    if (!decode_json(renewed.reveal(), token)) co_return malformed_response(options_);
    ttl = token.auth.lease_duration;
  }
  std::optional<std::chrono::seconds> remaining;
  if (ttl > 0 && ttl <= std::min(token.data.creation_ttl / 4, kTokenWarningSeconds))
    remaining.emplace(ttl);
  else if (token.data.explicit_max_ttl > 0 && token.data.explicit_max_ttl <= kTokenWarningSeconds)
    remaining.emplace(token.data.explicit_max_ttl);
  co_return remaining;
}

Task<Result<crypto::Secret>> VaultClient::call(std::string path, crypto::Secret body,
                                               Instant deadline) {
  deadline = std::min(deadline, env_.clock.now() + std::chrono::seconds{options_.timeout_seconds});
  auto response = co_await call_active_server(path, std::move(body), deadline);
  if (!response)
    response.error().detail.insert(
        0, fmt::format("Vault request {}/v1/{} failed: ", options_.address, path));
  co_return response;
}

// A standby server redirects to the active one. A rate limit is retried until the deadline.
Task<Result<crypto::Secret>> VaultClient::call_active_server(std::string path, crypto::Secret body,
                                                             Instant deadline) {
  PREDA_CO_TRY(outbound::Url endpoint, parse_vault_address(options_.address));
  bool is_redirected = false;
  for (Backoff backoff = kVaultBackoff;;) {
    const Duration pause = backoff.next();
    PREDA_CO_TRY(const auto response, co_await exchange(endpoint, path, body, deadline));
    if (response.status == 200 || response.status == 204)
      co_return crypto::Secret{std::string{response.body.text()}};
    if (response.status == 307 && !std::exchange(is_redirected, true)) {
      PREDA_CO_TRY(endpoint, redirect_target(endpoint, response.headers.get("location")));
    } else if (response.status == 429 && env_.clock.now() + pause < deadline) {
      co_await sleep_for(env_.clock, pause);
    } else {
      co_return error_of_response(response.status, response.body.text());
    }
  }
}

// Requests are rare, because bucket keys are cached. Each one therefore has its own connection.
Task<Result<outbound::Response>> VaultClient::exchange(outbound::Url endpoint, std::string path,
                                                       crypto::Secret body, Instant deadline) {
  const Result<void> admitted = co_await connections_.acquire(1, deadline);
  if (!admitted) co_return make_error(ErrorCode::Unavailable, "timed out");
  const SemaphoreHold connection{connections_, 1};

  PREDA_CO_TRY(const crypto::Secret token_text, co_await load_file(options_.token_file, "token"));
  std::string_view token = token_text.reveal();
  token = trim_blanks(token.substr(0, token.find_first_of("\r\n")));
  if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
    co_return make_error(ErrorCode::Unauthorized,
                         fmt::format("{} does not contain a token", options_.token_file));
  outbound::Request request{body.empty() ? "GET" : "POST", endpoint.origin + "/v1/" + path};
  request.body = Buffer::copy_of(body.reveal());
  request.headers.add("X-Vault-Token", std::string{token});
  request.headers.add("X-Vault-Request", "true");
  if (!options_.vault_namespace.empty())
    request.headers.add("X-Vault-Namespace", options_.vault_namespace);

  outbound::Options client_options;
  if (endpoint.is_https && !options_.ca_file.empty()) {
    PREDA_CO_TRY(const crypto::Secret ca, co_await load_file(options_.ca_file, "CA"));
    client_options.ca_pem = ca.reveal();
  }
  client_options.connect_timeout = client_options.idle_timeout = 1s * options_.timeout_seconds;
  client_options.request_timeout = deadline - env_.clock.now();
  const auto client = outbound::make_client(env_, std::move(client_options));
  if (!client) co_return make_error(ErrorCode::Unavailable, client.error().detail);
  auto response = co_await (*client)->fetch(std::move(request), kVaultResponseMaxBytes);
  if (!response) response.error().code = ErrorCode::Unavailable;
  co_return response;
}

Task<Result<crypto::Secret>> VaultClient::load_file(std::string path, const char* what) {
  const auto bytes = co_await read_file(env_.files, path, kVaultFileMaxBytes);
  if (!bytes)
    co_return make_error(ErrorCode::Unavailable, fmt::format("cannot read the {} file {}: {}", what,
                                                             path, bytes.error().to_string()));
  co_return crypto::Secret{std::string{bytes->text()}};
}

std::string VaultClient::transit_path(std::string_view operation, std::string_view name) const {
  return fmt::format("{}/{}/{}", options_.mount, operation, name);
}

}  // namespace predastore::kms
