#include "events/delivery/webhook_sink.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/parse.h"
#include "base/text.h"
#include "digest/hash.h"
#include "outbound/client.h"
#include "s3wire/dates.h"

namespace predastore::notify {
namespace {

constexpr std::uint32_t kWebhookConnections = 32;
constexpr int kRedirectsMax = 2;
constexpr std::int64_t kPauseMaxSeconds = 600;
constexpr std::size_t kWebhookResponseMaxBytes = 64 * 1024;

Error invalid_webhook(std::string text) {
  return make_error(ErrorCode::InvalidArgument, std::move(text));
}

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

Result<void> check_webhook_url(const std::string& text) {
  const auto url = outbound::parse_url(text);
  if (!url || has_control_character(text) || text.find(' ') != std::string::npos)
    return invalid_webhook(
        "invalid webhook URL: use http[s]://HOST[:PORT]/PATH, without credentials or spaces");
  if (!url->ip_address.empty() && !outbound::is_webhook_address(url->ip_address))
    return invalid_webhook(
        "a webhook cannot use a link-local address or a cloud metadata service. For the host of a "
        "Podman container, specify host.containers.internal");
  return {};
}

// Rootless Podman gives its host a link-local address. The operator allows that one address by
// specifying Podman's name for it. No other name may resolve to it.
std::function<bool(std::string_view)> address_filter_for(const outbound::Url& url) {
  const std::string host = http::to_lower(url.server.host);
  const bool names_host = host == "host.containers.internal" || host == "host.docker.internal";
  return [names_host](std::string_view address) {
    return outbound::is_webhook_address(address) || (names_host && address == "169.254.1.2");
  };
}

// As in MinIO, a token of several words includes its scheme.
Result<std::string> authorization_of(const events::Target& target) {
  const std::string token{trim_blanks(target.token)};
  if (has_control_character(token))
    return invalid_webhook("the token must be one line without control characters");
  if (target.user.empty() && target.password.empty())
    return token.empty() || token.find(' ') != std::string::npos ? token : "Bearer " + token;
  if (!token.empty()) return invalid_webhook("specify either a token, or a user and password");
  if (target.user.find(':') != std::string::npos)
    return invalid_webhook("the user of a webhook must not contain a colon");
  return "Basic " + to_base64(as_bytes(target.user + ':' + target.password));
}

Result<std::string> signing_key_of(const std::string& secret) {
  constexpr std::string_view kPrefix = "whsec_";
  if (!secret.starts_with(kPrefix)) return secret;
  std::string encoded = secret.substr(kPrefix.size());
  encoded.append((4 - encoded.size() % 4) % 4, '=');
  auto key = from_base64(encoded);
  if (!key || key->empty())
    return invalid_webhook("a signing secret that starts with whsec_ must continue in base64");
  return *std::move(key);
}

std::string_view advice_for_status(unsigned status) {
  if (status / 100 == 3) return "; this redirect is not followed, so specify the final URL";
  if (status == 401 || status == 403) return "; check the target's credentials and signing secret";
  if (status == 404 || status == 405) return "; check the path of the target's URL";
  return {};
}

// Only a redirect that keeps the body, and that sends it and the credentials to the same server.
std::optional<std::string> redirect_of(const std::string& url, const outbound::Response& response) {
  if (response.status != 307 && response.status != 308) return std::nullopt;
  const outbound::Url from = outbound::parse_url(url).value();
  std::string location{response.headers.get("location")};
  if (location.starts_with('/') && !location.starts_with("//")) location.insert(0, from.origin);
  const auto to = outbound::parse_url(location);
  if (!check_webhook_url(location) || to->is_https != from.is_https ||
      !http::equal_ignoring_case(to->authority, from.authority))
    return std::nullopt;
  return from.origin + to->target;
}

Duration requested_pause(const outbound::Response& response, WallTime now) {
  if (response.status != 429 && response.status != 503) return {};
  const std::string_view value = response.headers.get("retry-after");
  std::int64_t seconds = response.status == 429 ? 1 : 0;
  if (const auto delay = parse_integer<std::int64_t>(value)) {
    seconds = *delay;
  } else if (const auto date = s3::parse_http_date(value)) {
    // By the receiver's clock, if it reports one.
    seconds =
        *date -
        s3::parse_http_date(response.headers.get("date")).value_or(now.time_since_epoch() / 1s);
  }
  return std::chrono::seconds{std::clamp<std::int64_t>(seconds, 0, kPauseMaxSeconds)};
}

class WebhookSink final : public Sink {
 public:
  struct Settings {
    std::string url{};
    std::vector<std::uint32_t> skip_statuses{};
    std::string authorization{};
    std::string signing_key{};
    std::size_t window = 0;
    Duration timeout{};
  };

  WebhookSink(Clock& clock, std::unique_ptr<outbound::Client> client, Settings settings)
      : clock_(clock), client_(std::move(client)), settings_(std::move(settings)) {}

  // Errors omit the response body, which may quote the URL or a credential.
  Task<Result<Receipt>> send(Message message) override {
    outbound::Request request = request_for(std::move(message));
    for (int redirects = 0;; ++redirects) {
      const Instant started = clock_.now();
      const Result<outbound::Response> sent = co_await client_->send(request);
      if (!sent) co_return explain_timeout(sent.error(), started);
      const outbound::Response& response = *sent;
      // The status decides. Reading the body only keeps the connection usable.
      (void)co_await response.stream->read_all(kWebhookResponseMaxBytes);
      const auto location = redirect_of(request.url, response);
      if (!location || redirects == kRedirectsMax) co_return outcome_of(response);
      request.url = *location;
    }
  }
  std::size_t window() const override { return settings_.window; }
  Instant paused_until() const override { return paused_until_; }
  void stop() override { client_->stop(); }

 private:
  outbound::Request request_for(Message message) const {
    outbound::Request request{.method = "POST", .url = settings_.url};
    const std::string timestamp = std::to_string(clock_.wall_now().time_since_epoch() / 1s);
    request.headers.add("content-type", "application/json");
    request.headers.add("webhook-id", message.id);
    request.headers.add("webhook-timestamp", timestamp);
    if (!settings_.signing_key.empty()) {
      const std::string signature = digest::hmac_sha256(
          settings_.signing_key, fmt::format("{}.{}.{}", message.id, timestamp, message.body));
      request.headers.add("webhook-signature", "v1," + to_base64(as_bytes(signature)));
    }
    if (!settings_.authorization.empty())
      request.headers.add("authorization", settings_.authorization);
    request.body = Buffer::take(std::move(message.body));
    return request;
  }

  // A TLS handshake has its own limit and error.
  Error explain_timeout(const Error& error, Instant started) const {
    if (error.code != ErrorCode::TimedOut || clock_.now() - started < settings_.timeout)
      return error;
    return make_error(ErrorCode::TimedOut,
                      fmt::format("the webhook timed out after {} s{}", settings_.timeout / 1s,
                                  client_->proxy_hint(outbound::parse_url(settings_.url).value())));
  }

  Result<Receipt> outcome_of(const outbound::Response& response) {
    const unsigned status = response.status;
    if (status / 100 == 2) return Receipt{};
    std::string text = fmt::format("the webhook returned HTTP {}", status);
    if (status == 413 || std::ranges::count(settings_.skip_statuses, status) != 0)
      return Receipt{std::move(text)};
    text.append(advice_for_status(status));
    if (const Duration pause = requested_pause(response, clock_.wall_now()); pause > 0s) {
      paused_until_ = std::max(paused_until_, clock_.now() + pause);
      text.append(fmt::format("; retry after {} s", pause / 1s));
    }
    if (!response.headers.get("x-amz-request-id").empty())
      text.append(
          "; this looks like an S3 service, so start the URL with s3+https:// or s3+http://");
    return make_error(ErrorCode::Unavailable, std::move(text));
  }

  Clock& clock_;
  std::unique_ptr<outbound::Client> client_;
  Settings settings_;
  Instant paused_until_{};
};

}  // namespace

Result<std::unique_ptr<Sink>> make_webhook_sink(Environment env, const events::Target& target) {
  PREDA_CHECK(check_webhook_url(target.url));
  if (target.client_cert_pem.empty() != target.client_key_pem.empty())
    return invalid_webhook("specify both the client certificate and its key");
  WebhookSink::Settings settings{.url = target.url, .skip_statuses = target.skip_statuses};
  PREDA_TRY(settings.authorization, authorization_of(target));
  PREDA_TRY(settings.signing_key, signing_key_of(target.signing_secret));
  settings.window = target.concurrency.value_or(kWebhookConnections);
  settings.timeout = send_timeout_of(target);
  outbound::Options options{
      .ca_pem = target.ca_pem,
      .idle_timeout = settings.timeout,
      .request_timeout = settings.timeout,
      .connections_max = settings.window,
      .allows_address = address_filter_for(outbound::parse_url(target.url).value()),
      .client_cert_pem = target.client_cert_pem,
      .client_key_pem = target.client_key_pem};
  PREDA_TRY(auto client, outbound::make_client(env, std::move(options)));
  return std::unique_ptr<Sink>{
      std::make_unique<WebhookSink>(env.clock, std::move(client), std::move(settings))};
}

}  // namespace predastore::notify
