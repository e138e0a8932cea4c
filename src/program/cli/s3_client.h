#pragma once

#include <optional>
#include <string>

#include "config/config.h"
#include "env/host.h"
#include "http/tls.h"

namespace predastore::cli {

struct S3Answer {
  unsigned status = 0;
  std::string body;
};

struct S3Endpoint {
  std::string address;  // HOST:PORT
  std::string region;
  std::optional<http::TlsClientOptions> tls;  // over HTTPS
  std::string url() const;
};

// Sends one signed request to a node of this cluster. `path` is not encoded and has no query.
Result<S3Answer> s3_request(ProductionHost& host, const S3Endpoint& endpoint,
                            const node::RootKey& key, const std::string& method,
                            const std::string& path, const std::string& body);

// Whether a node responds there with a status below 500, or waits for the other nodes.
bool has_started(ProductionHost& host, const S3Endpoint& endpoint);

}  // namespace predastore::cli
