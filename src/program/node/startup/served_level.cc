#include "node/startup/served_level.h"

#include <utility>

#include "cluster/upgrades/level_gate.h"
#include "node/gateway/health.h"
#include "node/node.h"
#include "node/startup/side_server.h"

namespace predastore::node {
namespace {

Task<void> answer_unavailable(http::Exchange& exchange) {
  http::ResponseHead head;
  head.status = 503;
  head.headers.add("Content-Type", "application/xml");
  Buffer body = Buffer::copy_of(kWaitingResponse);
  (void)co_await exchange.respond(std::move(head), std::move(body));
}

Task<Result<void>> enter_service(Node* node) {
  co_await node->wait_until_in_service();
  co_return Result<void>{};
}

}  // namespace

Task<void> wait_for_served_level(Environment env, Node* node,
                                 std::optional<http::TlsServerOptions> s3_tls) {
  // Compose files wait for MinIO's liveness path, and then use the declared key.
  const bool declares_key = node->config().startup.root_key.has_value();
  const http::Handler waiting = answer_liveness(answer_unavailable);
  const http::Handler answer = [node, declares_key, waiting](http::Exchange& exchange) {
    const bool is_starting = declares_key && !node->level_gate().is_probably_below();
    return is_starting && is_probe(exchange.request()) ? answer_starting(exchange)
                                                       : waiting(exchange);
  };
  auto step = enter_service(node);
  (void)co_await serve_if_slow(env, node->config().s3_address, std::move(s3_tls), answer,
                               std::move(step));
}

}  // namespace predastore::node
