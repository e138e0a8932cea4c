#include "node/startup/metrics_port.h"

#include <utility>

namespace predastore::node {
namespace {

Task<void> send_metrics(http::Exchange* exchange, admin::Dispatcher* dispatcher) {
  http::ResponseHead head;
  head.status = 404;
  Buffer body;
  if (exchange->request().method == "GET" && exchange->request().path() == "/metrics") {
    const admin::RouteMatch match = dispatcher->find_route("GET", "/metrics");
    const admin::Caller anonymous;
    auto response = co_await dispatcher->dispatch(match, anonymous, "");
    head.status = response ? 200 : 503;
    head.headers.add("Content-Type", std::string{match.route->options.content_type});
    if (response) body = Buffer::take(std::move(response->body));
  }
  (void)co_await exchange->respond(std::move(head), std::move(body));
}

}  // namespace

http::Handler answer_metrics(admin::Dispatcher& dispatcher) {
  return [&dispatcher](http::Exchange& exchange) { return send_metrics(&exchange, &dispatcher); };
}

}  // namespace predastore::node
