#include "cli/joining/console_notice.h"

#include <fmt/format.h>

#include "outbound/url.h"

namespace predastore::cli {

void print_console_url(const std::string& url) {
  fmt::print("console: {}\n", url);
  const auto endpoint = outbound::parse_endpoint(url);
  if (!endpoint || endpoint->is_loopback || endpoint->is_https) return;
  fmt::print(
      "  sign-in needs HTTPS or a tunnel: run `ssh -L {0}:{1} {2}` and open http://localhost:{0}\n"
      "  or set s3.tls_certificate and s3.tls_key, or on a trusted network console.allow_http = "
      "true\n",
      endpoint->server.port, endpoint->server.to_string(), endpoint->server.host);
}

}  // namespace predastore::cli
