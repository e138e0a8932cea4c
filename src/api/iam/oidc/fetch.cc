#include "iam/oidc/fetch.h"

#include <fmt/format.h>

#include <utility>

#include "access/policy/ip_range.h"

namespace predastore::iam::oidc {

bool is_loopback_url(const std::string& url) {
  const auto endpoint = outbound::parse_url(url);
  return endpoint && endpoint->is_loopback;
}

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

Task<Result<std::string>> ProviderClient::fetch(outbound::Request request, bool allows_loopback) {
  constexpr std::size_t kDocumentMaxBytes = 256 * 1024;
  PREDA_CO_CHECK(check_url(request.url, allows_loopback));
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
