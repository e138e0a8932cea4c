#include "iam/oidc/fetch.h"

#include <fmt/format.h>

#include <utility>

#include "access/identity/record.h"
#include "access/policy/ip_range.h"
#include "iam/oidc/jwt.h"

namespace predastore::iam::oidc {

Result<void> check_url(const std::string& url, bool allows_loopback) {
  const auto endpoint = outbound::parse_url(url);
  if (!endpoint || endpoint->target.find_first_of("?#") == 0 ||
      (!endpoint->is_loopback && !endpoint->is_https))
    return make_error(ErrorCode::InvalidArgument,
                      "invalid provider URL: use https://HOST[:PORT][/PATH]");
  if (endpoint->is_loopback && !allows_loopback)
    return make_error(ErrorCode::InvalidArgument,
                      "invalid provider URL: a loopback host is allowed only for a local issuer in "
                      "the cluster's first account");
  return {};
}

bool is_allowed_address(std::string_view address, bool allows_loopback) {
  using access::policy::IpRange;
  const auto parsed = IpRange::parse(address);
  if (!parsed) return false;
  const auto is_in = [&](const char* range) { return IpRange::parse(range)->contains(*parsed); };
  if (is_in("127.0.0.0/8") || is_in("::1")) return allows_loopback;
  return !is_in("0.0.0.0/8") && !is_in("::") && outbound::is_webhook_address(address);
}

Location Location::of_issuer(const std::string& issuer, bool is_of_first_account) {
  return {issuer.substr(0, issuer.find_last_not_of('/') + 1) + "/.well-known/openid-configuration",
          issuer, is_of_first_account};
}

Location Location::of_document(const std::string& discovery_url) {
  return {.discovery_url = discovery_url, .allows_loopback = true};
}

Location Location::of_sign_on(const meta::pb::Entity& provider) {
  const std::string& url = provider.sign_on().minio_config_url();
  return url.empty() ? of_issuer(provider.url(), true) : of_document(url);
}

Result<void> Location::check_endpoint(const std::string& url) const {
  if (issuer.empty() && discovery_url.starts_with("http://") && outbound::parse_url(url)) return {};
  // A remote document must not direct requests to the node's local services, which have no HTTPS.
  const auto document = outbound::parse_url(discovery_url);
  return check_url(url, allows_loopback && document && document->is_loopback);
}

Task<Result<Discovery>> ProviderClient::discover(Location location) {
  outbound::Request request{"GET", location.discovery_url};
  PREDA_CO_TRY(const std::string text, co_await fetch(std::move(request), location));
  const auto document = parse_object(text);
  if (!document || string_member(*document, "issuer").empty())
    co_return make_error(ErrorCode::Conflict,
                         location.discovery_url + " is not a discovery document of OpenID Connect");
  Discovery found;
  found.issuer = string_member(*document, "issuer");
  if (!location.issuer.empty() && found.issuer != location.issuer)
    co_return make_error(
        ErrorCode::Conflict,
        fmt::format(
            "the discovery document of {} names another issuer. Use exactly that URL: {:.255}",
            location.issuer, found.issuer));
  found.keys_url = string_member(*document, "jwks_uri");
  found.authorization_url = string_member(*document, "authorization_endpoint");
  found.token_url = string_member(*document, "token_endpoint");
  found.user_info_url = string_member(*document, "userinfo_endpoint");
  found.scopes = values_of(document->if_contains("scopes_supported"));
  co_return found;
}

Task<Result<std::string>> ProviderClient::fetch(outbound::Request request, Location location) {
  constexpr std::size_t kDocumentMaxBytes = 256 * 1024;
  PREDA_CO_CHECK(location.check_endpoint(request.url));
  const bool allows_loopback = location.allows_loopback;
  std::unique_ptr<outbound::Client>& client = clients_[allows_loopback];
  if (client == nullptr) {
    outbound::Options options{.request_timeout = 5s};
    options.allows_address = [allows_loopback](std::string_view address) {
      return is_allowed_address(address, allows_loopback);
    };
    PREDA_CO_TRY(client, outbound::make_client(env_, std::move(options)));
  }
  // Kubernetes serves its keys only with the second type.
  request.headers.add("accept", "application/json, application/jwk-set+json");
  const auto response = co_await client->fetch(request, kDocumentMaxBytes);
  const unsigned status = response ? response->status : 0;
  if (status == 200 || (request.method == "POST" && (status == 400 || status == 401)))
    co_return std::string{response->body.text()};
  const std::string cause =
      response ? fmt::format("HTTP status {}", status) : response.error().detail;
  co_return make_error(ErrorCode::Unavailable,
                       fmt::format("{} {}: {}", request.method, request.url, cause));
}

}  // namespace predastore::iam::oidc
