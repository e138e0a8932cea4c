#include "cli/joining/console_notice.h"

#include <fmt/format.h>

#include "base/host_port.h"
#include "s3client/transport.h"

namespace predastore::cli {

void print_console_url(const std::string& url) {
  fmt::print("console: {}\n", url);
  const auto endpoint = s3client::parse_endpoint(url);
  if (!endpoint || endpoint->is_loopback || url.starts_with("https")) return;
  const auto address = parse_host_port(endpoint->authority);
  if (!address) return;
  fmt::print(
      "  sign-in needs HTTPS or a tunnel: run `ssh -L {0}:{1} {2}` and open http://localhost:{0}\n"
      "  or set s3.tls_certificate and s3.tls_key, or on a trusted network console.allow_http = "
      "true\n",
      address->port, endpoint->authority, address->host);
}

}  // namespace predastore::cli
