#include "net/tcp_listener.h"

#include <algorithm>

#include "net/tcp_failure.h"
#include "telemetry/log.h"

namespace predastore::net {
namespace {

constexpr std::size_t kHandshakesMax = 64;
constexpr Duration kHandshakeGrace = 500ms;  // a younger handshake is not evicted for a new one

bool is_in_handshake(const std::shared_ptr<TcpConnection>& connection) {
  return connection->is_open() && !connection->is_authenticated();
}

}  // namespace

void TcpListener::listen() {
  if (!acceptor_) {
    auto opened = listen_tcp(lane_->io, lane_->quic->local_address());
    if (!opened) {
      if (problem_.empty())
        telemetry::log_warn("failed to open the TCP lane", {{"why", opened.error().detail}});
      problem_ = opened.error().detail;
      return;
    }
    acceptor_.emplace(*std::move(opened));
    problem_.clear();
  }
  accept_when_ready();
}

void TcpListener::stop_listening() {
  acceptor_.reset();
  is_accepting_ = false;
  problem_.clear();
}

void TcpListener::accept_when_ready() {
  if (std::exchange(is_accepting_, true)) return;
  acceptor_->async_wait(TcpAcceptor::wait_read,
                        [weak = weak_from_this()](boost::system::error_code error) {
                          const auto self = weak.lock();
                          if (self && self->acceptor_ && !error) self->accept_one();
                        });
}

void TcpListener::accept_one() {
  is_accepting_ = false;
  SocketAddress remote;
  auto socket = accept_tcp(*acceptor_, remote);
  // Without descriptors, an immediate retry would spin. The next listen() resumes.
  if (!socket && socket.error().code == ErrorCode::Io) return;
  accept_when_ready();
  if (!socket) return;
  if (!make_room()) {
    log_rejection(remote, "too many TCP connections");
    return;
  }
  connections_.push_back(
      std::make_shared<TcpConnection>(lane_, *std::move(socket), TlsChannel::Side::server));
  tasks_.spawn(serve(shared_from_this(), connections_.back(), remote));
}

// Anyone who reaches the port can start handshakes, so they are few, and the oldest is evicted.
bool TcpListener::make_room() {
  if (connections_.size() < lane_->options.accepted_max && handshake_count() < kHandshakesMax)
    return true;
  const auto oldest = std::ranges::find_if(connections_, is_in_handshake);
  if (oldest == connections_.end() ||
      lane_->env.clock.now() - (*oldest)->idle_since() < kHandshakeGrace)
    return false;
  (*oldest)->abort(make_tcp_failure("too many handshakes"));
  connections_.erase(oldest);
  return true;
}

Task<void> TcpListener::serve(std::shared_ptr<TcpListener> self,
                              std::shared_ptr<TcpConnection> connection, SocketAddress remote) {
  const TcpLane& lane = *self->lane_;
  Result<void> usable =
      co_await connection->handshake(lane.env.clock.now() + lane.common.handshake_timeout);
  if (usable) usable = self->check_peer_limit(connection->peer().node);
  if (!usable) self->log_rejection(remote, usable.error().detail);
  while (usable) {
    usable = co_await connection->recycle(lane.env.clock.now() + lane.options.recycle_timeout);
    if (!usable) break;
    const bool has_request = co_await connection->wait_for_request();
    if (!has_request || !lane.admits(connection->peer())) break;
    lane.quic->deliver(connection->open_stream());
    const bool is_open = co_await connection->wait_for_release();
    if (!is_open) break;
  }
  connection->close(make_tcp_failure("the connection was closed"));
  self->connections_.remove(connection);
}

Result<void> TcpListener::check_peer_limit(NodeId peer) const {
  const auto count = std::ranges::count_if(
      connections_, [peer](const auto& connection) { return connection->peer().node == peer; });
  if (std::cmp_greater(count, lane_->options.accepted_per_peer_max))
    return make_tcp_failure("the peer has too many connections");
  return {};
}

// At most one line a second, because anyone who reaches the port can cause them.
void TcpListener::log_rejection(const SocketAddress& remote, const std::string& reason) {
  const Instant now = lane_->env.clock.now();
  if (lane_->quic == nullptr || now - rejection_logged_at_ < 1s) return;
  rejection_logged_at_ = now;
  telemetry::log_warn("rejected a connection to the cluster port",
                      {{"from", remote.to_string()}, {"why", reason}});
}

void TcpListener::check_connections() {
  for (const auto& connection : connections_) (void)connection->check();
}

void TcpListener::close(const Error& reason) {
  stop_listening();
  for (const auto& connection : connections_) connection->close(reason);
}

std::size_t TcpListener::handshake_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(connections_, is_in_handshake));
}

bool TcpListener::has_unsent_ends() const {
  return std::ranges::any_of(connections_, &TcpConnection::has_unsent_end);
}

}  // namespace predastore::net
