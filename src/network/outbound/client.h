#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "env/environment.h"
#include "http/message.h"
#include "outbound/url.h"

namespace predastore::outbound {

struct Options {
  std::string ca_pem{};    // empty: the system's CAs, or SSL_CERT_FILE and SSL_CERT_DIR
  bool uses_proxy = true;  // by http_proxy, https_proxy, all_proxy and no_proxy; never for loopback
  Duration connect_timeout = 10s;
  Duration idle_timeout = 60s;  // without a byte in either direction while the caller waits
  std::optional<Duration> request_timeout{};  // until the end of the response
  std::size_t connections_max = 4;            // further connections are closed after their request
  bool skips_invalid_headers = true;          // of a response; otherwise the request fails
  // Decides about an IP address in a URL, and about each one that the client connects to, including
  // a proxy's. Behind a proxy it cannot check host names, because the proxy resolves them.
  std::function<bool(std::string_view address)> allows_address{};
  std::string client_cert_pem{};  // with its chain, for mutual TLS
  std::string client_key_pem{};
  bool verifies_server = true;  // false only for `mc --insecure`
};

class Body;

// The body of a request, read while it is sent. Its error becomes that of the request.
struct UploadStream {
  Body* body = nullptr;  // outlives send()
  std::uint64_t size_bytes = 0;
};

struct Request {
  std::string method = "GET";
  std::string url{};  // its path is sent unchanged
  http::Headers headers{};
  Buffer body{};
  UploadStream upload{};  // replaces `body`; such a request is never repeated
  // Whether it may be sent again if a reused connection closes without a response.
  bool is_repeatable = true;
};

// Received only as fast as it is read. Destroying it before its end closes the connection.
class Body {
 public:
  virtual ~Body() = default;
  // 1..max_bytes bytes, or none at the end. One call at a time.
  virtual Task<Result<Buffer>> read(std::size_t max_bytes) = 0;
  // No value if the body is longer than `max_bytes`.
  Task<Result<std::optional<Buffer>>> read_all(std::size_t max_bytes);
};

struct Response {
  unsigned status = 0;
  http::Headers headers{};
  std::unique_ptr<Body> stream{};  // from send()
  Buffer body{};                   // from fetch()
};

// HTTP/1.1 requests to external services. It reuses connections and follows no redirect. Used on
// one loop, by any number of coroutines; it outlives their calls and bodies.
//
// Any HTTP status is a response. Errors contain no path, header value or proxy password:
//   Unavailable      no connection to the server or through the proxy, or a forbidden address
//   Unauthorized     the server's certificate is not trusted
//   Unsupported      the server does not speak HTTP, or TLS
//   Io, TimedOut     the connection broke or stalled; the server may have executed the request
//   InvalidArgument  the URL or a header is invalid
//   Cancelled        after stop()
class Client {
 public:
  virtual ~Client() = default;
  // Returns when the response headers have arrived.
  virtual Task<Result<Response>> send(Request request) = 0;
  // Also reads the body. Io if that is longer than `body_max_bytes`.
  Task<Result<Response>> fetch(Request request, std::size_t body_max_bytes);
  // Running and later calls fail promptly, including those of bodies.
  virtual void stop() = 0;
  // A suffix for errors that a proxy may have caused. Empty if no proxy is set for the URL.
  virtual std::string proxy_hint(const Url&) const { return {}; }
};

// Replaces the real network: see Environment::external_network.
class Network {
 public:
  virtual ~Network() = default;
  virtual std::unique_ptr<Client> make_client(Environment env, Options options) = 0;
};

// InvalidArgument for an invalid CA or client certificate. Opens no connection.
Result<std::unique_ptr<Client>> make_client(Environment env, Options options);

}  // namespace predastore::outbound
