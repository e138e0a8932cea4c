#pragma once

#include "admin/dispatcher.h"
#include "http/server.h"

namespace predastore::node {

// Serves GET /metrics without authentication, and nothing else. `dispatcher` outlives the handler.
http::Handler answer_metrics(Clock& clock, admin::Dispatcher& dispatcher);

}  // namespace predastore::node
