#include "events/target_checks.h"

#include <algorithm>
#include <array>

#include "access/rules/validation.h"
#include "base/parse.h"
#include "base/text.h"
#include "events/s3_target.h"
#include "s3wire/query.h"

namespace predastore::events {
namespace {

constexpr std::size_t kTargetUrlMaxBytes = 4096;
constexpr std::size_t kCredentialMaxBytes = 8192;
constexpr std::size_t kTargetMaxBytes = 60 * 1024;  // fits a setting
constexpr std::size_t kSigningKeyMinBytes = 24;     // as in Standard Webhooks
constexpr std::uint32_t kTargetBatchMax = 1000;
constexpr std::uint32_t kConcurrencyMax = 256;
constexpr std::uint32_t kTimeoutMaxSeconds = 300;
constexpr std::uint32_t kBrokerTimeoutMinSeconds = 10;  // includes the time to connect

Error invalid_target(std::string reason) {
  return make_error(ErrorCode::InvalidArgument, std::move(reason));
}

Result<TargetType> type_of_url(std::string_view url) {
  using enum TargetType;
  if (url.starts_with("s3+http://") || url.starts_with("s3+https://")) return TargetType::s3;
  for (const TargetType type : {webhook, kafka, nats, amqp, redis}) {
    const std::string scheme{type == webhook ? "http" : name_of(type)};
    const char* const tls = type == kafka || type == nats ? "+tls://" : "s://";
    if (url.starts_with(scheme + "://") || url.starts_with(scheme + tls)) return type;
  }
  return invalid_target(
      "the URL must start with http://, kafka://, nats://, amqp:// or redis://, or for TLS with "
      "https://, "
      "kafka+tls://, nats+tls://, amqps:// or rediss://. For replication, use "
      "s3+https://HOST/BUCKET");
}

Result<void> set_url_credentials(std::string_view text, TargetUrl& url) {
  const bool has_password = text.find(':') != std::string_view::npos;
  const auto user = s3::decode_path(take_until(text, ':'));
  const auto password = s3::decode_path(text);
  if (!user || !password) return invalid_target("write % as %25 in the URL's credentials");
  (url.type == TargetType::nats && !has_password ? url.token : url.user) = user;
  if (has_password) url.password = password;
  return {};
}

Result<void> check_delivery_settings(const Target& target) {
  if (target.type == TargetType::s3 && (target.concurrency || target.timeout_seconds))
    return invalid_target("only webhooks and brokers have a concurrency and a timeout");
  if (target.concurrency == 0U || target.concurrency > kConcurrencyMax)
    return invalid_target(fmt::format("the concurrency must be 1 to {}", kConcurrencyMax));
  const std::uint32_t least = target.type == TargetType::webhook ? 1 : kBrokerTimeoutMinSeconds;
  if (target.timeout_seconds.value_or(least) < least || target.timeout_seconds > kTimeoutMaxSeconds)
    return invalid_target(
        fmt::format("the timeout must be {} to {} seconds", least, kTimeoutMaxSeconds));
  return {};
}

Result<void> check_webhook_settings(const Target& target) {
  if (target.batch < 1 || target.batch > kTargetBatchMax)
    return invalid_target(fmt::format("the batch must have 1 to {} records", kTargetBatchMax));
  if (std::ranges::any_of(target.skip_statuses, [](auto each) { return each < 400 || each > 599; }))
    return invalid_target("a status to skip must be between 400 and 599");
  const std::string_view secret = target.signing_secret;
  if (secret.empty()) return {};
  if (!secret.starts_with(kSigningSecretPrefix) ||
      from_base64(secret.substr(kSigningSecretPrefix.size())).value_or("").size() <
          kSigningKeyMinBytes)
    return invalid_target(
        "the signing secret must be whsec_ and at least 24 bytes in base64. Generate it with "
        "`echo whsec_$(openssl rand -base64 32)`");
  return {};
}

Result<void> check_s3_settings(const Target& target) {
  PREDA_CHECK(parse_s3_address(target.url));
  if (target.user.empty() || target.password.empty())
    return invalid_target("specify the access key as the user, and the secret key as the password");
  if (target.format != MessageFormat::aws || !target.client_cert_pem.empty())
    return invalid_target("an s3 target has no message format and no client certificate");
  return {};
}

}  // namespace

Result<void> check_target_name(std::string_view name) {
  if (access::NameRule{1, 64, "_-."}.accepts(name) && name[0] != '.' && name[0] != '-') return {};
  return invalid_target(
      "a target name must have 1 to 64 characters of A-Z a-z 0-9 _ - . and not start with - or .");
}

Result<TargetUrl> parse_target_url(std::string_view text) {
  if (text.size() > kTargetUrlMaxBytes) return invalid_target("the URL exceeds 4,096 bytes");
  TargetUrl url;
  PREDA_TRY(url.type, type_of_url(text));
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c >= 0x7f || c == '#'; }))
    return invalid_target("percent-encode white space, # and non-ASCII characters in the URL");
  const std::string_view scheme = text.substr(0, text.find("//") + 2);
  text.remove_prefix(scheme.size());
  std::string_view server = text.substr(0, text.find_first_of("/?"));
  const std::string_view path = text.substr(server.size());
  const bool is_webhook = url.type == TargetType::webhook;
  // Otherwise a password with a slash would be shown as a part of the address.
  if (!is_webhook && path.find('@') != std::string_view::npos)
    return invalid_target("percent-encode / and ? in the URL's credentials, and @ after its host");
  if (const std::size_t at = server.rfind('@'); at != std::string_view::npos) {
    PREDA_CHECK(set_url_credentials(server.substr(0, at), url));
    server.remove_prefix(at + 1);
  }
  const std::string_view host =
      server.ends_with(']') ? server : server.substr(0, server.rfind(':'));
  if (host.empty()) return invalid_target("the URL has no host");
  url.recipients = fmt::format("{}{}", scheme, host);
  std::string_view query = is_webhook ? "" : path;
  for (take_until(query, '?'); !query.empty();) {
    const std::string parameter = s3::decode_path(take_until(query, '&')).value_or("");
    if (parameter.starts_with("broker=")) url.recipients += " " + parameter;
  }
  url.url = fmt::format("{}{}{}", scheme, server, path);
  url.shown = is_webhook && path.size() > 1 ? fmt::format("{}{}/...", scheme, server) : url.url;
  return url;
}

Result<void> check_target(const Target& target) {
  PREDA_CHECK(check_target_name(target.name));
  PREDA_CHECK(check_delivery_settings(target));
  const std::array credentials{std::pair{"user", &target.user},
                               std::pair{"password", &target.password},
                               std::pair{"token", &target.token}};
  for (const auto& [what, value] : credentials) {
    if (!access::check_text(what, *value, kCredentialMaxBytes))
      return invalid_target(fmt::format("the {} must be one line of at most 8 KiB", what));
  }
  if (!target.password.empty() && target.user.empty() && target.type != TargetType::redis)
    return invalid_target("a password requires a user");
  if (!target.token.empty() && !target.user.empty() && target.type != TargetType::s3)
    return invalid_target("a target has either a token or a user. Unset one of them");
  if (target.client_cert_pem.empty() != target.client_key_pem.empty())
    return invalid_target("specify the client certificate and its key together");
  if (target.type == TargetType::s3) {
    PREDA_CHECK(check_s3_settings(target));
  }
  if (target.type == TargetType::webhook) {
    PREDA_CHECK(check_webhook_settings(target));
  } else if (!target.signing_secret.empty() || target.batch != 1 || !target.skip_statuses.empty()) {
    return invalid_target("only webhooks have a signing secret, a batch and statuses to skip");
  }
  const std::string stored = target.encode();
  if (stored.size() > kTargetMaxBytes)
    return invalid_target("the target exceeds 60 KiB. Specify only the certificates that it needs");
  if (Target::decode(stored) != target)
    return invalid_target("credentials and certificates must be UTF-8 text");
  return {};
}

}  // namespace predastore::events
