#include "node/startup/served_level.h"

#include <string_view>
#include <utility>

#include "cluster/upgrades/level_gate.h"
#include "node/gateway/health.h"
#include "node/node.h"
#include "node/startup/side_server.h"

namespace predastore::node {
namespace {

constexpr std::string_view kUpgradePending =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>ServiceUnavailable</Code><Message>"
    "The cluster is being upgraded. Please try again later.</Message></Error>";

Task<void> answer_upgrade_pending(http::Exchange& exchange) {
  http::ResponseHead head;
  head.status = 503;
  head.headers.add("Content-Type", "application/xml");
  Buffer body = Buffer::copy_of(kUpgradePending);
  (void)co_await exchange.respond(std::move(head), std::move(body));
}

Task<Result<void>> enter_service(Node* node) {
  co_await node->wait_until_in_service();
  co_return Result<void>{};
}

}  // namespace

Task<void> wait_for_served_level(Environment env, Node* node,
                                 std::optional<http::TlsServerOptions> s3_tls) {
  const http::Handler upgrading = answer_liveness(answer_upgrade_pending);
  const http::Handler answer = [node, upgrading](http::Exchange& exchange) {
    return node->level_gate().is_probably_below() ? upgrading(exchange) : answer_starting(exchange);
  };
  auto step = enter_service(node);
  (void)co_await serve_if_slow(env, node->config().s3_address, std::move(s3_tls), answer,
                               std::move(step));
}

}  // namespace predastore::node
