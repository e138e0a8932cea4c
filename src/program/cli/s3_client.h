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

// Whether something that speaks HTTP answers there, with a status below 500.
bool answers_http(ProductionHost& host, const S3Endpoint& endpoint);
// Also true if the node waits for a leader or for an upgrade, which needs the other nodes.
bool has_started(ProductionHost& host, const S3Endpoint& endpoint);

}  // namespace predastore::cli
