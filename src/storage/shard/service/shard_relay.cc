#include "shard/service/shard_relay.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "shard/service/shard_messages.h"

namespace predastore::shard {
namespace {

constexpr std::size_t kRelayAttemptsMax = 3;
constexpr Duration kRouteLifetime = 5s;
constexpr Duration kRelayTimeoutMax = 30s;

// Whether the result describes the shard, so that another relay would return the same.
bool is_from_target(const Result<Buffer>& response) {
  if (response) return true;
  const ErrorCode code = response.error().code;
  return code == ErrorCode::NotFound || code == ErrorCode::Corruption || code == ErrorCode::Io;
}

}  // namespace

void ShardRelay::attach(rpc::Server& server, Peers peers) {
  peers_ = std::move(peers);
  server.handle(rpc::MessageType::relay_fetch_shard,
                [this](rpc::Call call) { return serve(std::move(call)); });
}

bool ShardRelay::has_route(NodeId target, Pool pool) const {
  const auto route = routes_.find({target, pool});
  return route != routes_.end() && env_.clock.now() < route->second.expires_at;
}

// Starts with the relay that worked last, or else with a random node.
std::vector<NodeId> ShardRelay::candidates(NodeId target, Pool pool) {
  std::vector<NodeId> nodes = peers_ ? peers_() : std::vector<NodeId>{};
  std::erase(nodes, target);
  if (nodes.size() < 2) return nodes;
  const auto route = routes_.find({target, pool});
  const auto first =
      route != routes_.end()
          ? std::ranges::find(nodes, route->second.relay)
          : nodes.begin() + static_cast<std::ptrdiff_t>(env_.random.below(nodes.size()));
  std::rotate(nodes.begin(), first, nodes.end());
  nodes.resize(std::min(nodes.size(), kRelayAttemptsMax));
  return nodes;
}

Task<Result<Buffer>> ShardRelay::fetch(NodeId target, FetchRequest request, Instant deadline) {
  const Buffer body = Buffer::take(encode_relay_request({target, request}));
  const Pool pool = request.key.pool;
  const std::vector<NodeId> relays = candidates(target, pool);
  for (const NodeId relay : relays) {
    const Instant now = env_.clock.now();
    if (now >= deadline) break;
    // An unresponsive relay must leave time for the next one.
    const Instant until = relay == relays.back() ? deadline : now + (deadline - now) / 2;
    BufferChain message{body};
    auto response = co_await client_.call(relay, rpc::MessageType::relay_fetch_shard,
                                          std::move(message), until, net::Lane::bulk);
    if (is_from_target(response)) {
      if (!has_route(target, pool))
        routes_[{target, pool}] = {relay, env_.clock.now() + kRouteLifetime};
      co_return response;
    }
    routes_.erase({target, pool});
  }
  routes_.erase({target, pool});
  co_return make_error(ErrorCode::Unavailable, "no other node can relay the shard");
}

Task<void> ShardRelay::serve(rpc::Call call) {
  call.set_deadline(std::min(call.deadline(), env_.clock.now() + kRelayTimeoutMax));
  const auto request = decode_relay_request(call.body());
  if (!request) {
    co_await call.answer(request.error());
    co_return;
  }
  BufferChain message{Buffer::take(encode_fetch_request(request->fetch))};
  auto response = co_await client_.call(request->target, rpc::MessageType::fetch_shard,
                                        std::move(message), call.deadline(), net::Lane::shard);
  if (!response) {
    co_await call.answer(response.error());
    co_return;
  }
  BufferChain body{*std::move(response)};
  co_await call.answer(std::move(body));
}

}  // namespace predastore::shard
