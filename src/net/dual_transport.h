#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "net/quic_transport.h"

namespace predastore::net {

struct TcpOptions {
  bool is_listening = true;  // false for the transports of additional event loops
  // These two bound the open files. A stream beyond the limits uses QUIC.
  std::size_t accepted_max = 512;
  std::size_t dialled_max = 512;
  std::size_t accepted_per_peer_max = 320;
  std::size_t dialled_per_peer_max = 64;
  Duration connect_wait = 250ms;   // for the first connection to a peer; then open() uses QUIC
  Duration recycle_timeout = 10s;  // for the rest of a stream that its user has released
  Duration idle_timeout = 60s;     // of all but one connection to a peer
  Duration check_interval = 500ms;
  std::uint64_t key_update_bytes = std::uint64_t{16} << 30U;
};

struct TcpStatus {
  bool is_enabled = false;
  std::string problem;                      // why this node accepts no TCP connections
  std::map<NodeId, std::string> fallbacks;  // the peers that only QUIC reaches, with the reason
  std::size_t dialled_count = 0;
  std::size_t accepted_count = 0;
  std::size_t handshake_count = 0;  // accepted and not yet authenticated
  std::uint64_t stream_count = 0;   // opened over TCP since the start
};

struct TcpLane;
class TcpListener;
class TcpPool;

// QUIC with an optional TLS 1.3 over TCP lane for Lane::bulk, on the same port number. A stream
// uses QUIC whenever no TCP connection is available. Used on one loop.
class DualTransport final : public Transport {
 public:
  // `io` is the loop behind env.executor. The TCP lane is initially disabled.
  static Task<Result<std::unique_ptr<DualTransport>>> create(Environment env,
                                                             boost::asio::io_context& io,
                                                             QuicOptions common, TcpOptions tcp);
  DualTransport(std::unique_ptr<QuicTransport> quic, std::shared_ptr<TcpLane> lane);
  DualTransport(const DualTransport&) = delete;
  DualTransport& operator=(const DualTransport&) = delete;
  ~DualTransport() override;

  void set_address(NodeId node, std::string address) override;
  Task<Result<std::unique_ptr<Stream>>> open(NodeId peer, Lane lane, Instant deadline) override;
  Task<Result<std::unique_ptr<Stream>>> accept() override { return quic_->accept(); }
  Task<void> stop() override;

  // Streams in flight finish on their lane.
  void set_tcp_enabled(bool is_enabled);
  TcpStatus tcp_status() const;
  // For new connections of both lanes; see QuicTransport::use_certificate.
  Result<void> use_certificate(const crypto::CertificatePair& pair);
  QuicTransport& quic() { return *quic_; }

 private:
  static Task<Result<std::unique_ptr<Stream>>> open_bulk(std::shared_ptr<TcpLane> lane,
                                                         std::shared_ptr<TcpPool> pool, NodeId peer,
                                                         Instant deadline);
  void maintain();
  void close_tcp();

  std::unique_ptr<QuicTransport> quic_;
  std::shared_ptr<TcpLane> lane_;
  std::shared_ptr<TcpListener> listener_;
  std::shared_ptr<TcpPool> pool_;
  Clock::TimerId timer_ = 0;
  bool is_stopping_ = false;
};

}  // namespace predastore::net
