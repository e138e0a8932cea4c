#pragma once

#include <functional>

#include "admin/metrics.h"
#include "http/server.h"

namespace predastore::node {

class Node;

// Serves GET /metrics without authentication, and nothing else. `node` outlives the handler.
http::Handler answer_metrics(Clock& clock, Node& node, std::function<admin::LocalNumbers()> local);

}  // namespace predastore::node
