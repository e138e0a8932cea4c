#include "net/tcp_pool.h"

#include <algorithm>

#include "net/tcp_failure.h"
#include "telemetry/log.h"

namespace predastore::net {
namespace {

constexpr std::size_t kDiallingPerPeerMax = 8;
constexpr unsigned kBackoffDoublingsMax = 3;
// Nodes learn of the setting at different times, so a single failure is expected.
constexpr unsigned kFailuresToReport = 2;

Error unneeded() { return make_error(ErrorCode::Cancelled, "the connection is no longer needed"); }

}  // namespace

void BrokenStreams::add(NodeId node, const Error& reason, std::uint64_t& seen) {
  const std::lock_guard lock(mutex_);
  Latest& latest = latest_[node];
  latest.reason = reason;
  seen = ++latest.count;
}

std::optional<Error> BrokenStreams::take_unseen(NodeId node, std::uint64_t& seen) const {
  const std::lock_guard lock(mutex_);
  const auto found = latest_.find(node);
  if (found == latest_.end() || found->second.count == seen) return std::nullopt;
  seen = found->second.count;
  return found->second.reason;
}

void TcpPool::set_protocol(std::optional<TcpProtocol> protocol) {
  if (std::exchange(protocol_, protocol) != protocol) replace_connections();
}

void TcpPool::replace_connections() {
  ++generation_;
  for (auto& [node, peer] : peers_) {
    close_idle(peer);
    peer.failure_count = 0;
    peer.retry_at = {};
    peer.changed.notify_all();
  }
}

Task<std::unique_ptr<Stream>> TcpPool::open(NodeId node, Instant deadline) {
  const auto self = shared_from_this();
  const auto found = peers_.find(node);
  if (found == peers_.end()) co_return nullptr;
  Peer& peer = found->second;
  const Instant now = lane_->env.clock.now();
  // While TCP reaches the peer, a slow handshake means load or a lost packet. QUIC would be slower
  // for the whole stream, so the caller waits. QUIC must still have time left.
  const bool is_reachable = peer.connections.size() > peer.dialling_count;
  const Duration wait =
      is_reachable ? lane_->common.handshake_timeout : lane_->options.connect_wait;
  const Instant until = now + std::min(wait, (deadline - now) / 2);
  for (bool is_in_time = true; is_enabled() && lane_->quic->connected_address(node);) {
    note_broken_streams(node, peer);
    follow_other_loops(node, peer);
    if (auto stream = take_idle(peer)) co_return std::move(stream);
    if (!is_in_time || peer.failure_count > 0) break;
    if (peer.dialling_count <= peer.waiting_count) dial(node, peer);
    if (peer.dialling_count == 0) break;
    ++peer.waiting_count;
    is_in_time = co_await peer.changed.wait_until(until);
    --peer.waiting_count;
  }
  co_return nullptr;
}

std::unique_ptr<Stream> TcpPool::take_idle(Peer& peer) {
  while (!peer.idle.empty()) {
    const std::shared_ptr<TcpConnection> connection = std::move(peer.idle.back());
    peer.idle.pop_back();
    if (connection->is_open() && lane_->admits(connection->peer())) {
      ++stream_count_;
      return connection->open_stream();
    }
    connection->abort(unneeded());
  }
  return nullptr;
}

void TcpPool::dial(NodeId node, Peer& peer) {
  const auto remote = lane_->quic->connected_address(node);
  if (!protocol_ || !remote || peer.dialling_count >= kDiallingPerPeerMax ||
      peer.connections.size() >= lane_->options.dialled_per_peer_max ||
      (lane_->dialled_count >= lane_->options.dialled_max && !close_surplus()))
    return;
  auto socket = connect_tcp(lane_->io, lane_->quic->local_address(), *remote);
  if (!socket) {
    note_failure(node, peer, socket.error());
    return;
  }
  peer.connections.push_back(
      std::make_shared<TcpConnection>(lane_, *std::move(socket), TcpSide::client, *protocol_));
  ++peer.dialling_count;
  ++lane_->dialled_count;
  tasks_.spawn(run(shared_from_this(), node, peer.connections.back()));
}

// After a burst, the idle connections to one peer must not keep other peers on QUIC.
bool TcpPool::close_surplus() {
  for (auto& [node, peer] : peers_) {
    if (peer.idle.size() < 2) continue;
    peer.idle.front()->close(unneeded());
    peer.idle.erase(peer.idle.begin());
    return true;
  }
  return false;
}

Task<void> TcpPool::run(std::shared_ptr<TcpPool> self, NodeId node,
                        std::shared_ptr<TcpConnection> connection) {
  const TcpLane& lane = *self->lane_;
  Peer& peer = self->peers_.at(node);
  const std::uint64_t generation = self->generation_;
  Result<void> usable = co_await self->establish(node, connection);
  --peer.dialling_count;
  if (usable) {
    self->note_success(node, peer);
  } else {
    self->note_failure(node, peer, usable.error());
  }
  while (usable && generation == self->generation_ &&
         self->protocol_ == connection->peer().protocol) {
    peer.idle.push_back(connection);
    peer.changed.notify_one();
    const bool is_open = co_await connection->wait_for_release();
    if (!is_open) break;
    usable = co_await connection->recycle(lane.env.clock.now() + lane.options.recycle_timeout);
  }
  self->note_broken_streams(node, peer);
  connection->close(unneeded());
  std::erase(peer.idle, connection);
  std::erase(peer.connections, connection);
  --self->lane_->dialled_count;
  if (peer.dialling_count == 0) peer.changed.notify_all();
}

Task<Result<void>> TcpPool::establish(NodeId node, std::shared_ptr<TcpConnection> connection) {
  const Instant deadline = lane_->env.clock.now() + lane_->common.handshake_timeout;
  PREDA_CO_CHECK(co_await connection->handshake(deadline));
  if (connection->peer().holder.node != node)
    co_return make_tcp_failure("another node listens at the peer's address");
  PREDA_CO_CHECK(connection->start());
  // In TLS 1.3 the client finishes first. Only READY shows that the server has admitted it.
  co_return co_await connection->recycle(deadline);
}

void TcpPool::note_success(NodeId node, Peer& peer) {
  if (is_enabled() && peer.failure_count >= kFailuresToReport)
    telemetry::log_info("resumed TCP for shard data", {{"peer", lane_->name_of(node)}});
  peer.failure_count = 0;
}

void TcpPool::note_failure(NodeId node, Peer& peer, const Error& reason) {
  const Instant now = lane_->env.clock.now();
  // Connections that fail together count once.
  if (!is_enabled() || (peer.failure_count > 0 && now < peer.retry_at)) return;
  peer.retry_at =
      now + lane_->common.retry_after * (1U << std::min(peer.failure_count, kBackoffDoublingsMax));
  peer.failure = argument_of(reason);
  peer.changed.notify_all();
  if (++peer.failure_count == kFailuresToReport)
    telemetry::log_warn("fell back to QUIC for shard data",
                        {{"peer", lane_->name_of(node)}, {"why", peer.failure}});
}

void TcpPool::maintain() {
  for (auto& [node, peer] : peers_) maintain_peer(node, peer);
}

void TcpPool::maintain_peer(NodeId node, Peer& peer) {
  follow_other_loops(node, peer);
  // The kernel of a frozen process still acknowledges TCP, so only QUIC notices that failure.
  if (!lane_->quic->connected_address(node)) {
    const Error lost = make_error(ErrorCode::Unavailable, "lost the connection to the peer");
    for (const auto& connection : peer.connections) connection->abort(lost);
    peer.failure_count = 0;
    peer.retry_at = {};
    return;
  }
  for (const auto& connection : peer.connections) {
    const Result<void> checked = connection->check();
    if (!checked && connection->peer().protocol == protocol_)
      fall_back(node, peer, checked.error());
  }
  const Instant now = lane_->env.clock.now();
  while (peer.idle.size() > 1 &&
         now - peer.idle.front()->idle_since() >= lane_->options.idle_timeout) {
    peer.idle.front()->close(unneeded());
    peer.idle.erase(peer.idle.begin());
  }
  const bool needs_probe = peer.connections.empty() || peer.failure_count > 0;
  if (is_enabled() && needs_probe && peer.dialling_count == 0 && now >= peer.retry_at)
    dial(node, peer);
}

// Also called by open(), because a caller can retry before the connection's task has run.
void TcpPool::note_broken_streams(NodeId node, Peer& peer) {
  for (const auto& connection : peer.connections) {
    const auto failure = connection->take_stream_failure();
    if (failure && connection->peer().protocol == protocol_) fall_back(node, peer, *failure);
  }
}

// The idle connections probably share the fault, so a retried request must not get one of them.
void TcpPool::fall_back(NodeId node, Peer& peer, const Error& reason) {
  broken_->add(node, reason, peer.broken_streams_seen);
  close_idle(peer);
  note_failure(node, peer, reason);
}

void TcpPool::follow_other_loops(NodeId node, Peer& peer) {
  const std::optional<Error> reason = broken_->take_unseen(node, peer.broken_streams_seen);
  if (!reason) return;
  close_idle(peer);
  if (peer.failure_count == 0) note_failure(node, peer, *reason);
}

void TcpPool::close_idle(Peer& peer) {
  for (const auto& connection : std::exchange(peer.idle, {})) connection->close(unneeded());
}

void TcpPool::close(const Error& reason) {
  set_protocol(std::nullopt);
  for (auto& [node, peer] : peers_) {
    for (const auto& connection : peer.connections) connection->close(reason);
  }
}

std::map<NodeId, std::string> TcpPool::fallbacks() const {
  std::map<NodeId, std::string> reasons;
  for (const auto& [node, peer] : peers_) {
    if (peer.failure_count >= kFailuresToReport) reasons.emplace(node, peer.failure);
  }
  return reasons;
}

}  // namespace predastore::net
