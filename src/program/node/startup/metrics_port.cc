#include "node/startup/metrics_port.h"

#include <memory>
#include <utility>

#include "admin/dispatcher.h"
#include "base/parse.h"
#include "env/call_on.h"
#include "node/gateway/shared_query.h"

namespace predastore::node {
namespace {

constexpr Duration kScrapePause = 250ms;
constexpr std::string_view kMinioMetricsPaths =
    "/minio/v2/metrics/cluster /minio/v2/metrics/node /minio/metrics/v3 /minio/prometheus/metrics";

Task<Scrape> scrape_metrics(admin::Dispatcher* dispatcher) {
  const admin::RouteMatch match = dispatcher->find_route("GET", "/metrics");
  const admin::Caller anonymous;
  auto response = co_await dispatcher->dispatch(match, anonymous, "");
  Scrape scrape;
  scrape.head.status = response ? 200 : 503;
  scrape.head.headers.add("Content-Type", std::string{match.route->options.content_type});
  if (response) scrape.body = std::move(response->body);
  co_return scrape;
}

// Responds with 404 if `scraper` is null.
Task<void> send_metrics(http::Exchange* exchange, const Scraper* scraper) {
  Scrape scrape;
  scrape.head.status = 404;
  if (scraper != nullptr) scrape = co_await (*scraper)();
  Buffer body = Buffer::take(std::move(scrape.body));
  (void)co_await exchange->respond(std::move(scrape.head), std::move(body));
}

}  // namespace

Scraper make_scraper(Environment home, admin::Dispatcher& dispatcher) {
  auto scrapes = std::make_shared<SharedQuery<Scrape>>(
      home.clock, kScrapePause, std::bind_front(scrape_metrics, &dispatcher));
  return [scrapes, executor = home.executor] {
    auto fetch = [query = scrapes.get()] { return query->fetch(); };
    return call_on(executor, fetch);
  };
}

http::Handler answer_minio_metrics(Scraper scraper, http::Handler next) {
  auto held = std::make_shared<const Scraper>(std::move(scraper));
  return [held, next = std::move(next)](http::Exchange& exchange) -> Task<void> {
    const http::RequestHead& request = exchange.request();
    // A signed request addresses an object in a bucket named "minio".
    const bool is_scrape = request.method == "GET" && request.target.starts_with("/minio/") &&
                           list_contains(kMinioMetricsPaths, ' ', request.target) &&
                           !request.headers.get("Authorization").starts_with("AWS");
    return is_scrape ? send_metrics(&exchange, held.get()) : next(exchange);
  };
}

http::Handler answer_metrics(Environment env, admin::Dispatcher& dispatcher) {
  auto held = std::make_shared<const Scraper>(make_scraper(env, dispatcher));
  return [held](http::Exchange& exchange) {
    const http::RequestHead& request = exchange.request();
    const bool is_scrape = request.method == "GET" && request.path() == "/metrics";
    return send_metrics(&exchange, is_scrape ? held.get() : nullptr);
  };
}

}  // namespace predastore::node
