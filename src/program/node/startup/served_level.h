#pragma once

#include <optional>

#include "env/environment.h"
#include "http/server.h"

namespace predastore::node {

class Node;

// Waits until the node is in service. If that is slow, the S3 port responds meanwhile: to liveness
// probes with 200, and to everything else with 503.
Task<void> wait_for_served_level(Environment env, Node* node,
                                 std::optional<http::TlsServerOptions> s3_tls);

}  // namespace predastore::node
