#include "net/tcp_listener.h"

#include <algorithm>
#include <boost/asio/post.hpp>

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

void TcpListener::add_loop(const std::shared_ptr<TcpListener>& other) {
  other_loops_.push_back({&other->lane_->io, other});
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
  const TcpProtocol protocol =
      lane_->unencrypted_until == kNever ? TcpProtocol::unencrypted : TcpProtocol::shard;
  connections_.push_back(
      std::make_shared<TcpConnection>(lane_, *std::move(socket), TcpSide::server, protocol));
  tasks_.spawn(authenticate(shared_from_this(), connections_.back(), remote));
}

// Anyone who reaches the port can start handshakes, so they are few, and the oldest is evicted.
bool TcpListener::make_room() {
  std::erase_if(tickets_, [](const auto& ticket) { return ticket.expired(); });
  const std::size_t handshakes = handshake_count();
  if (tickets_.size() + handshakes < lane_->options.accepted_max && handshakes < kHandshakesMax)
    return true;
  const auto oldest = std::ranges::find_if(connections_, is_in_handshake);
  if (oldest == connections_.end() ||
      lane_->env.clock.now() - (*oldest)->idle_since() < kHandshakeGrace)
    return false;
  (*oldest)->abort(make_tcp_failure("too many handshakes"));
  connections_.erase(oldest);
  return true;
}

Task<void> TcpListener::authenticate(std::shared_ptr<TcpListener> self,
                                     std::shared_ptr<TcpConnection> connection,
                                     SocketAddress remote) {
  const TcpLane& lane = *self->lane_;
  Result<void> usable =
      co_await connection->handshake(lane.env.clock.now() + lane.common.handshake_timeout);
  self->connections_.remove(connection);
  if (usable) usable = self->assign(connection);
  if (usable) co_return;
  self->log_rejection(remote, usable.error().detail);
  connection->close(usable.error());
}

Result<void> TcpListener::assign(const std::shared_ptr<TcpConnection>& connection) {
  PREDA_TRY(HeldTicket ticket, issue_ticket(connection->peer()));
  const std::optional<std::size_t> index = ticket->loop;
  if (!index) {
    PREDA_CHECK(connection->start());
    adopt(connection, std::move(ticket));
    return {};
  }
  const OtherLoop& loop = other_loops_[*index];
  PREDA_TRY(TlsChannel::Detached detached, connection->detach(*loop.io));
  boost::asio::post(*loop.io, [weak = loop.listener, moved = std::move(detached),
                               peer = connection->peer(), ticket]() mutable {
    const auto other = weak.lock();
    if (!other || !other->lane_->admits(peer)) return;
    other->adopt(std::make_shared<TcpConnection>(other->lane_, std::move(moved), peer), ticket);
  });
  return {};
}

// Selects the loop with the fewest connections.
Result<TcpListener::HeldTicket> TcpListener::issue_ticket(const TcpPeer& peer) {
  std::size_t peer_count = 0;
  std::size_t own_count = 0;
  std::vector<std::size_t> counts(other_loops_.size());
  for (const auto& weak : tickets_) {
    const HeldTicket held = weak.lock();
    if (!held) continue;
    if (held->peer == peer.holder.node) ++peer_count;
    ++(held->loop ? counts[*held->loop] : own_count);
  }
  if (peer_count >= lane_->options.accepted_per_peer_max)
    return make_tcp_failure("the peer has too many connections");
  Ticket ticket{peer.holder.node, std::nullopt};
  const auto least = std::ranges::min_element(counts);
  if (peer.protocol != TcpProtocol::bulk && least != counts.end() &&
      (!lane_->options.keeps_shard_connections || *least <= own_count))
    ticket.loop = static_cast<std::size_t>(least - counts.begin());
  HeldTicket issued = std::make_shared<const Ticket>(ticket);
  tickets_.emplace_back(issued);
  return issued;
}

void TcpListener::adopt(std::shared_ptr<TcpConnection> connection, HeldTicket ticket) {
  connections_.push_back(connection);
  tasks_.spawn(serve(shared_from_this(), std::move(connection), std::move(ticket)));
}

Task<void> TcpListener::serve(std::shared_ptr<TcpListener> self,
                              std::shared_ptr<TcpConnection> connection, HeldTicket ticket) {
  const TcpLane& lane = *self->lane_;
  for (;;) {
    const Result<void> usable =
        co_await connection->recycle(lane.env.clock.now() + lane.options.recycle_timeout);
    if (!usable) break;
    const bool has_request = co_await connection->wait_for_request();
    if (!has_request || !lane.admits(connection->peer())) break;
    lane.quic->deliver(connection->open_stream());
    const bool is_open = co_await connection->wait_for_release();
    if (!is_open) break;
  }
  connection->close(make_tcp_failure("the connection was closed"));
  self->connections_.remove(connection);
  ticket.reset();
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
