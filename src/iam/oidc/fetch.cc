#include "iam/oidc/fetch.h"

#include <fmt/format.h>

#include <utility>

#include "access/policy/ip_range.h"
#include "s3client/transport.h"

namespace predastore::iam::oidc {
namespace {

Result<s3client::Endpoint> endpoint_of(const std::string& url) {
  return s3client::parse_endpoint(
      url.substr(0, url.find('/', std::string_view{"https://"}.size())));
}

Result<std::string> call_provider(s3client::HttpRequest request, bool allows_loopback) {
  PREDA_CHECK(check_url(request.url, allows_loopback));
  s3client::TransportOptions options;
  options.uses_proxy = !is_loopback_url(request.url);
  options.connect_timeout = options.request_timeout = 5s;
  options.response_max_bytes = 256 * 1024;
  options.allows_address = [allows_loopback](std::string_view address) {
    return is_allowed_address(address, allows_loopback);
  };
  // Kubernetes serves its keys only with the second type.
  request.headers["accept"] = "application/json, application/jwk-set+json";
  auto response = s3client::make_curl_transport(std::move(options))->send(request);
  const unsigned status = response ? response->status : 0;
  if (status == 200 || (request.method == "POST" && (status == 400 || status == 401)))
    return std::move(response->body);
  const std::string cause =
      response ? fmt::format("HTTP status {}", status) : response.error().detail;
  return make_error(ErrorCode::Unavailable,
                    fmt::format("{} {}: {}", request.method, request.url, cause));
}

}  // namespace

bool is_loopback_url(const std::string& url) {
  const auto endpoint = endpoint_of(url);
  return endpoint && endpoint->is_loopback;
}

Result<void> check_url(const std::string& url, bool allows_loopback) {
  const auto endpoint = endpoint_of(url);
  if (!endpoint || (!endpoint->is_loopback && !url.starts_with("https://")))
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
  return !is_in("0.0.0.0/8") && !is_in("::") && !is_in("169.254.0.0/16") && !is_in("fe80::/10");
}

Result<std::string> fetch_document(const std::string& url, bool allows_loopback) {
  return call_provider({"GET", url, {}, {}}, allows_loopback);
}

Result<std::string> post_form(const std::string& url, std::string_view form,
                              const std::string& authorization, bool allows_loopback) {
  s3client::HttpRequest request{"POST", url, {}, form};
  request.headers["content-type"] = "application/x-www-form-urlencoded";
  if (!authorization.empty()) request.headers["authorization"] = authorization;
  return call_provider(std::move(request), allows_loopback);
}

}  // namespace predastore::iam::oidc
