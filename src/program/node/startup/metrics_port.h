#pragma once

#include <functional>
#include <string>

#include "http/server.h"

namespace predastore::admin {
class Dispatcher;
}

namespace predastore::node {

struct Scrape {
  http::ResponseHead head;
  std::string body;
};
using Scraper = std::function<Task<Scrape>()>;

// Scrapes on the loop of `home`, and may be called on any loop. `dispatcher` outlives the result.
Scraper make_scraper(Environment home, admin::Dispatcher& dispatcher);

// Serves MinIO's paths for metrics without authentication, and passes all else to `next`.
http::Handler answer_minio_metrics(Scraper scraper, http::Handler next);

// Serves GET /metrics without authentication, and nothing else. `dispatcher` outlives the handler.
http::Handler answer_metrics(Environment env, admin::Dispatcher& dispatcher);

}  // namespace predastore::node
