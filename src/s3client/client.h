#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/clock.h"
#include "s3client/documents.h"
#include "s3client/signing.h"
#include "s3client/transport.h"

namespace predastore::s3client {

struct ClientOptions {
  Endpoint endpoint;
  std::string region = "us-east-1";
  Credentials credentials;        // empty: anonymous requests
  std::function<WallTime()> now;  // called on the thread that sends
  int attempts_max = 5;
  Duration first_backoff = 250ms;  // doubles with each retry
};

struct ObjectName {
  std::string bucket;
  std::string key;

  std::string path() const { return "/" + bucket + "/" + key; }
};

struct Request {
  std::string method;
  std::string path;  // /BUCKET/KEY, not encoded
  Query query{};
  Headers headers{};
  std::string_view body{};
  bool is_cleanup = false;  // attempted once, even after Transport::cancel()
};

// A client for any S3 service, with path-style addressing. Every body carries Content-MD5 and a
// signed SHA-256. Network errors, throttling and server errors are retried. All calls block, so a
// server must use a dedicated thread.
class Client {
 public:
  // `transport` outlives this.
  Client(Transport& transport, ClientOptions options);

  // Returns the final response, whatever its status.
  Result<Response> send(const Request& request);
  // Like send(), but an S3 error is an Error: NotFound (404), Unauthorized (403) or Unavailable.
  Result<Response> call(const Request& request);

  // Visits every object whose key starts with `prefix.key`, holding one page at a time.
  Result<void> list(const ObjectName& prefix,
                    const std::function<void(const ListedObject&)>& visit);
  Result<void> remove(const ObjectName& name);

 private:
  Error failure(const Request& request, const Error& cause) const;

  Transport& transport_;
  ClientOptions options_;
};

}  // namespace predastore::s3client
