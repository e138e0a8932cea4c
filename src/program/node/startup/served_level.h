#pragma once

#include <optional>
#include <string_view>

#include "env/environment.h"
#include "http/server.h"

namespace predastore::node {

class Node;

// The body of the 503 that S3 clients get during the wait.
inline constexpr std::string_view kWaitingResponse =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>ServiceUnavailable</Code><Message>"
    "The cluster is starting or being upgraded. Please try again later.</Message></Error>";

// Waits until the node is in service. If that is slow, the S3 port responds meanwhile: to liveness
// probes with 200, and to everything else with 503.
Task<void> wait_for_served_level(Environment env, Node* node,
                                 std::optional<http::TlsServerOptions> s3_tls);

}  // namespace predastore::node
