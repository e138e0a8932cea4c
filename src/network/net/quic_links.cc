// The dialling half of an endpoint: where peers are, connections to them, and streams on those.
#include <algorithm>
#include <iterator>

#include "net/quic_endpoint.h"
#include "telemetry/log.h"

namespace predastore::net {
namespace {

// While a peer has not been reached since its last failure, callers wait only this long for the
// next attempt, which goes on without them.
constexpr Duration kRedialPatience = 500ms;
constexpr Duration kGoodbyePatience = 250ms;  // for what was finished and is still on the way

Error gone(std::string why) { return make_error(ErrorCode::Unavailable, std::move(why)); }
Error stopped() { return make_error(ErrorCode::Cancelled, "the transport was stopped"); }

}  // namespace

void QuicEndpoint::set_address(NodeId node, std::string address) {
  std::string& known = addresses_[node];
  if (known == address) return;
  known = std::move(address);
  for (auto& [key, link] : links_) {
    if (key.first != node) continue;
    // A handshake with the previous address would only time out.
    link->untried.clear();
    if (const auto connection = link->connection; connection && !connection->is_ready())
      connection->close(gone("the peer's address has changed"), true);
    link->refuse_until = {};
  }
}

std::optional<SocketAddress> QuicEndpoint::connected_address(NodeId peer) const {
  const auto found = links_.find({peer, Lane::data});
  if (found == links_.end()) return std::nullopt;
  const std::shared_ptr<QuicConnection>& connection = found->second->connection;
  if (!connection || !connection->is_ready()) return std::nullopt;
  return connection->remote();
}

std::shared_ptr<QuicEndpoint::Link> QuicEndpoint::link_to(NodeId peer, Lane lane) {
  auto& link = links_[{peer, lane}];
  if (!link) link = std::make_shared<Link>(env_.clock);
  return link;
}

Task<Result<std::unique_ptr<Stream>>> QuicEndpoint::open(NodeId peer, Lane lane, Instant deadline) {
  auto self = shared_from_this();
  if (peer == options_.self)
    co_return make_error(ErrorCode::Unsupported, "a node cannot connect to itself");
  if (is_stopped_) co_return stopped();
  if (!addresses_.contains(peer)) co_return gone("the peer's address is unknown");
  if (options_.is_removed(peer)) co_return gone("the peer was removed from the cluster");
  const std::shared_ptr<Link> link = link_to(peer, connection_lane(lane));
  const Instant patience_ends =
      link->has_failed ? std::min(deadline, env_.clock.now() + kRedialPatience) : deadline;
  for (;;) {
    if (is_stopped_) co_return stopped();
    const Instant now = env_.clock.now();
    const std::shared_ptr<QuicConnection> connection = link->connection;
    if (connection && connection->is_ready() && !connection->is_peer_admitted()) {
      connection->close(gone("the peer's certificate is no longer accepted"), true);
      continue;
    }
    if (connection && connection->is_ready()) {
      std::shared_ptr<QuicConnection> carrier;
      if (lane == Lane::shard) carrier = shard_connection(*connection);
      if (!carrier) carrier = connection;
      auto stream = carrier->open_stream(lane);
      if (stream) co_return std::move(stream);
      const bool notified = co_await carrier->streams_changed().wait_until(deadline);
      if (!notified) co_return gone("the peer's stream limit was reached");
      continue;
    }
    if (now < link->refuse_until) co_return gone(link->why);
    if (!connection && !link->is_dialling) {
      link->is_dialling = true;
      dials_.spawn(dial(self, link, {peer, connection_lane(lane)}));
    }
    const bool notified = co_await link->changed.wait_until(patience_ends);
    if (!notified)
      co_return gone(link->why.empty() ? "timed out connecting to the peer" : link->why);
  }
}

// Null until the connection is established. No request waits for that, and the data connection
// alone decides where the peer is and whether it is up.
std::shared_ptr<QuicConnection> QuicEndpoint::shard_connection(const QuicConnection& data) {
  if (!shard_server_) return nullptr;
  const LinkKey key{data.peer(), Lane::shard};
  const std::shared_ptr<Link> link = link_to(key.first, key.second);
  if (std::shared_ptr<QuicConnection> connection = link->connection) {
    // One that predates the data connection may lead to the peer's previous process.
    if (connection->began_at() < data.began_at() || !connection->is_peer_admitted())
      connection->close(gone("the connection to the peer was replaced"), true);
    if (connection->is_ready()) return connection;
  } else if (env_.clock.now() >= link->refuse_until) {
    link->untried = {data.remote()};
    if (const Result<void> begun = dial_next(*link, key); !begun)
      fail_link(*link, key, begun.error());
  }
  return nullptr;
}

// Replaces the connections that either side will close when it drops a CA. No request waits for
// that, and open streams continue on the old connection.
void QuicEndpoint::dial_successors(bool has_new_identity) {
  if (is_stopped_) return;
  for (const auto& [key, link] : links_) {
    const std::shared_ptr<QuicConnection> old = link->connection;
    if (!old || !old->is_ready() || key.second == Lane::shard ||
        (!has_new_identity && old->is_trusted_by(options_.ca_pem)))
      continue;
    if (const auto pending = link->successor.lock())
      pending->close(gone("the certificates have changed"), true);
    auto next = QuicConnection::dial(*this, credentials_, key.first, key.second, old->remote());
    if (!next) continue;
    link->successor = *next;
    want_flush(*std::move(next));
  }
}

void QuicEndpoint::promote_successor(Link& link, LinkKey key) {
  link.connection = std::exchange(link.successor, {}).lock();
  // shard_connection() would close the older connection with its streams.
  const auto shard = links_.find({key.first, Lane::shard});
  if (key.second == Lane::data && shard != links_.end()) shard->second->connection.reset();
}

void QuicEndpoint::close_untrusted(const std::string& ca_pem) {
  for (const auto& connection : connections()) {
    if (connection->is_open() && !connection->is_trusted_by(ca_pem))
      connection->close(gone("the CA of the peer's certificate is no longer trusted"), true);
  }
  if (shard_server_) shard_server_->close_untrusted(ca_pem);
}

Task<void> QuicEndpoint::dial(std::shared_ptr<QuicEndpoint> self, std::shared_ptr<Link> link,
                              LinkKey key) {
  auto addresses = co_await self->find_addresses(self->addresses_[key.first]);
  link->is_dialling = false;
  if (self->is_stopped_) {
    link->changed.notify_all();
    co_return;
  }
  if (!addresses) {
    self->fail_link(*link, key, addresses.error());
    co_return;
  }
  std::stable_partition(addresses->begin(), addresses->end(),
                        [&link](const auto& address) { return address.is_same(link->reached); });
  link->untried.assign(addresses->begin(), addresses->end());
  const Result<void> begun = self->dial_next(*link, key);
  if (!begun) self->fail_link(*link, key, begun.error());
}

Result<void> QuicEndpoint::dial_next(Link& link, LinkKey key) {
  Error why = gone("failed to resolve the peer's host name");
  while (!link.untried.empty()) {
    const SocketAddress address = link.untried.front();
    link.untried.pop_front();
    auto connection = QuicConnection::dial(*this, credentials_, key.first, key.second, address);
    if (!connection) {
      why = std::move(connection).error();
      continue;
    }
    link.connection = *connection;
    want_flush(*connection);
    return {};
  }
  return why;
}

Task<Result<std::vector<SocketAddress>>> QuicEndpoint::find_addresses(std::string address) {
  PREDA_CO_TRY(HostPort target, parse_host_port(address));
  const int family = local().storage.ss_family;
  auto numeric = resolve_all(target, family, true);
  if (numeric) co_return std::move(numeric);
  NameResolver::Lookup lookup = [target, family] { return resolve_all(target, family, false); };
  co_return co_await resolver_.run(std::move(lookup));
}

void QuicEndpoint::fail_link(Link& link, LinkKey key, const Error& why) {
  link.connection.reset();
  link.untried.clear();
  link.has_failed = true;
  link.why = why.detail;
  link.refuse_until = env_.clock.now() + options_.retry_after;
  link.changed.notify_all();
  if (key.second != Lane::shard) note_lost(key, why.detail);
}

// One line when a peer is lost and one when it is back, however often it is tried in between.
void QuicEndpoint::note_lost(LinkKey key, const std::string& why) {
  if (is_stopped_ || !lost_since_.emplace(key.first, env_.clock.now()).second) return;
  telemetry::log_warn(
      "lost the connection to a node",
      {{"peer", name_of(key.first)}, {"address", addresses_[key.first]}, {"why", why}});
}

void QuicEndpoint::note_reached(LinkKey key, const std::string& address) {
  const auto found = lost_since_.find(key.first);
  if (found == lost_since_.end()) return;
  const auto away =
      std::chrono::duration_cast<std::chrono::milliseconds>(env_.clock.now() - found->second);
  lost_since_.erase(found);
  telemetry::log_info(
      "reconnected to a node",
      {{"peer", name_of(key.first)}, {"address", address}, {"after_ms", away.count()}});
}

std::string QuicEndpoint::name_of(NodeId node) const {
  std::string name = options_.name_of ? options_.name_of(node) : std::string{};
  return name.empty() ? std::to_string(node.value()) : name;
}

Task<void> QuicEndpoint::stop() {
  auto self = shared_from_this();
  if (!is_stopped_) {
    is_stopped_ = true;
    incoming_changed_.notify_all();
    for (auto& [key, link] : links_) link->changed.notify_all();
    incoming_.clear();
  }
  const Instant deadline = env_.clock.now() + kGoodbyePatience;
  while (!is_closed_ && env_.clock.now() < deadline) {
    auto all = connections();
    if (shard_server_) std::ranges::copy(shard_server_->connections(), std::back_inserter(all));
    const bool is_waiting = std::any_of(all.begin(), all.end(), [](const auto& connection) {
      return connection->has_unacknowledged_ends();
    });
    if (!is_waiting) break;
    co_await sleep_for(env_.clock, 2ms);
  }
  close();
}

void QuicEndpoint::close() {
  if (is_closed_) return;
  is_stopped_ = true;
  incoming_changed_.notify_all();
  incoming_.clear();
  for (const auto& connection : connections())
    connection->close(gone("the transport was closed"), true);
  for (auto& [key, link] : links_) {
    link->connection.reset();
    link->changed.notify_all();
  }
  resolver_.stop();
  env_.clock.cancel(distrust_timer_);
  is_closed_ = true;
  dirty_.clear();
  pending_send_.reset();
  socket_->close();
  if (port_) port_->remove(port_member_);
  if (shard_server_) shard_server_->close();
}

}  // namespace predastore::net
