#include "node/gateway/console_redirect.h"

#include <fmt/format.h>

#include <utility>

#include "base/host_port.h"
#include "config/console_config.h"

namespace predastore::node {

ConsoleRedirect::ConsoleRedirect(const Config& config, const s3::LiveSettings& settings)
    : settings_(&settings), has_tls_(!config.s3_tls_certificate_file.empty()) {
  const ConsoleOptions options = console_options_of(config);
  const auto s3_at = parse_host_port(config.s3_address);
  const auto console_at = parse_host_port(options.address);
  if (!s3_at || !console_at) return;
  url_ = options.url;
  s3_port_ = s3_at->port;
  const std::string& host = console_at->host;
  if (host == s3_at->host || host == "0.0.0.0" || host == "::") console_port_ = console_at->port;
}

std::string ConsoleRedirect::location_for(const http::RequestHead& request) const {
  const http::Headers& headers = request.headers;
  if (request.target != "/" || request.method != "GET" ||
      headers.find("authorization") != nullptr || !headers.get("accept").starts_with("text/html"))
    return {};
  auto at = parse_host_port(http::to_lower(headers.get("host")), has_tls_ ? 443 : 80);
  if (!at || settings_ == nullptr) return {};
  const auto settings = settings_->get();
  for (const std::string& domain : settings->domains) {
    if (at->host.ends_with(fmt::format(".{}", domain))) return {};  // addresses a bucket
  }
  if (!url_.empty()) return url_;
  // Behind a proxy or a remapped port, the console's port is unknown.
  if (console_port_ == 0 || at->port != s3_port_ || headers.find("x-forwarded-for") != nullptr)
    return {};
  at->port = console_port_;
  std::string url = fmt::format("{}://{}/", has_tls_ ? "https" : "http", at->to_string());
  return is_http_url(url, UrlPath::allowed) ? url : std::string{};
}

Task<void> ConsoleRedirect::respond(http::Exchange* exchange, std::string location) {
  http::ResponseHead head;
  head.status = 307;
  head.headers.add("Location", std::move(location));
  head.headers.add("Cache-Control", "no-store");
  Buffer none;
  (void)co_await exchange->respond(std::move(head), std::move(none));
}

}  // namespace predastore::node
