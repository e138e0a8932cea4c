#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/clock.h"
#include "s3client/signing.h"

namespace predastore::s3client {

struct Endpoint {
  std::string origin;     // http(s)://HOST[:PORT]
  std::string authority;  // HOST[:PORT]
  bool is_loopback = false;
};
// InvalidArgument unless the text is http(s)://HOST[:PORT], with optional trailing slashes.
Result<Endpoint> parse_endpoint(std::string url);

struct HttpRequest {
  std::string method;
  std::string url;
  Headers headers;
  std::string_view body;
  bool ignores_cancel = false;  // for cleanup: after cancel() it gets a short timeout instead
};

struct Response {
  unsigned status = 0;
  Headers headers{};
  std::string body{};

  std::string header(const std::string& name) const;  // empty if absent
};

// Blocking HTTP. One thread at a time, except for cancel().
class Transport {
 public:
  virtual ~Transport() = default;
  // Any HTTP status is a response. Unavailable: a network error, which a retry may resolve.
  virtual Result<Response> send(const HttpRequest& request) = 0;
  virtual void pause(Duration duration) = 0;  // returns early after cancel()
  virtual void cancel() = 0;  // the current request and all later ones fail with Cancelled
};

struct TransportOptions {
  std::string ca_pem;      // empty: the system's CAs, or SSL_CERT_FILE and SSL_CERT_DIR
  bool uses_proxy = true;  // according to http_proxy, https_proxy, all_proxy and no_proxy
  std::chrono::seconds connect_timeout{10};
  std::chrono::seconds stall_timeout{60};
  std::chrono::seconds request_timeout{3600};
  std::size_t response_max_bytes = std::size_t{64} << 20;
  // If set, it decides about each IP address before a connection is opened.
  std::function<bool(std::string_view address)> allows_address{};
};
// Reuses connections, and never follows redirects.
std::unique_ptr<Transport> make_curl_transport(TransportOptions options);

}  // namespace predastore::s3client
