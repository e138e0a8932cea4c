// Handshakes that only find out which node listens at an address.
#include "net/quic_endpoint.h"

namespace predastore::net {

// A probe outlives its callers, so a name server that hangs costs only one thread for each name.
Task<Result<Listener>> QuicEndpoint::identify(std::string address, Instant deadline) {
  const auto self = shared_from_this();
  if (is_stopped_) co_return make_error(ErrorCode::Cancelled, "the transport was stopped");
  std::shared_ptr<Probe> probe = probes_[address];
  if (!probe) {
    probe = probes_[address] = std::make_shared<Probe>(env_.clock);
    dials_.spawn(run_probe(self, address));
  }
  if (!probe->result) (void)co_await probe->ended.wait_until(deadline);
  if (!probe->result) co_return make_error(ErrorCode::TimedOut, "the handshake timed out");
  co_return *probe->result;
}

Task<void> QuicEndpoint::run_probe(std::shared_ptr<QuicEndpoint> self, std::string address) {
  const std::shared_ptr<Probe> probe = self->probes_.at(address);
  Result<Listener> result = co_await self->find_listener(address);
  probe->result.emplace(std::move(result));
  self->probes_.erase(address);
  probe->ended.notify_all();
}

Task<Result<Listener>> QuicEndpoint::find_listener(std::string address) {
  PREDA_CO_TRY(const std::vector<SocketAddress> sockets, co_await find_addresses(address));
  for (const SocketAddress& socket : sockets) {
    if (is_stopped_) break;
    PREDA_CO_TRY(const auto connection,
                 QuicConnection::dial(*this, credentials_, kAnyPeer, Lane::data, socket));
    want_flush(connection);
    // The handshake timeout closes the connection.
    while (connection->is_open() && !connection->is_ready())
      co_await connection->streams_changed().wait();
    if (!connection->is_ready()) continue;
    Listener listener{connection->certified_peer(), socket.to_string()};
    connection->close(make_error(ErrorCode::Cancelled, "the probe has ended"), true);
    co_return listener;
  }
  co_return make_error(ErrorCode::Unavailable, "no node of this cluster responded");
}

}  // namespace predastore::net
