#include "node/startup/metrics_port.h"

#include <utility>

#include "cluster/health/cluster_view.h"
#include "cluster/health/verdict.h"
#include "node/node.h"

namespace predastore::node {
namespace {

Task<void> send_metrics(http::Exchange* exchange, Node* node,
                        std::function<admin::LocalNumbers()> local, Instant deadline) {
  http::ResponseHead head;
  head.status = 404;
  Buffer body;
  if (exchange->request().method == "GET" && exchange->request().path() == "/metrics") {
    const cluster::ClusterReport report = co_await node->view().look(deadline);
    head.status = 200;
    head.headers.add("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
    body = Buffer::take(admin::metrics_text(report, cluster::judge(report), local()));
  }
  (void)co_await exchange->respond(std::move(head), std::move(body));
}

}  // namespace

http::Handler answer_metrics(Clock& clock, Node& node, std::function<admin::LocalNumbers()> local) {
  return [&clock, &node, local = std::move(local)](http::Exchange& exchange) {
    return send_metrics(&exchange, &node, local, clock.now() + 1500ms);
  };
}

}  // namespace predastore::node
