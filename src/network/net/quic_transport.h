#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "crypto/certificates.h"
#include "env/environment.h"
#include "net/loss_meter.h"
#include "net/prober.h"
#include "net/quic_socket.h"
#include "net/transport.h"

namespace predastore::net {

class SharedPort;

struct QuicOptions {
  std::string listen_host = "127.0.0.1";
  std::uint16_t listen_port = 0;  // 0: any free one, told by local_port()
  NodeId self;                    // must be the node that cert_pem names
  std::string ca_pem;             // only certificates of this authority are talked to
  std::string cert_pem;           // without one (and its key) every member refuses this endpoint
  std::string key_pem;
  // Empty admits every node of this authority; false refuses departed ones and certificates that
  // count no more. Asked in the middle of handshakes and of opening streams, also on connections
  // that are open: it must not call the transport. Before a peer is dialled only its id is known.
  std::function<bool(const crypto::Holder&)> admits;
  // How people call a node, for the log. Empty, or an empty answer: its id is shown.
  std::function<std::string(NodeId)> name_of;
  // Called with the verified address of each client, before it is authenticated. It must not call
  // the transport. May be empty.
  std::function<void(const SocketAddress&)> on_dialed;
  // Called when an authenticated peer rejects this node because it was removed. It must not call
  // the transport. May be empty.
  std::function<void(NodeId peer)> on_rejected_as_removed;

  std::uint64_t stream_window_bytes =
      1024 * 1024;  // what a peer may send of one stream ahead of its reader
  std::uint64_t connection_window_bytes = 8 * 1024 * 1024;
  std::uint64_t streams_max = 256;  // that one peer may have open on one lane
  std::size_t unsent_max_bytes =
      256 * 1024;             // write() waits while a stream has more than this unsent
  bool large_packets = true;  // negotiate packets that span several datagrams
  int socket_buffer_bytes = 8 * 1024 * 1024;
  std::shared_ptr<LossMeter> loss;  // may be null
  Duration handshake_timeout = 3s;
  Duration idle_timeout = 10s;
  Duration keep_alive = 1s;
  // A connection to a peer that was silent for longer is given up, with all that waits on it.
  Duration silence_max = 3s;
  Duration retry_after =
      1s;  // how long open() answers Unavailable at once after a connection failed
  Duration dropped_ca_grace = 5s;  // for the open streams; see set_trusted()

  // Whether `admits` rejects the node with any certificate.
  bool is_removed(NodeId node) const;
};

// What an endpoint holds at this moment.
struct QuicCounts {
  std::size_t connections = 0;        // of both directions, with those below
  std::size_t half_open = 0;          // accepted, and the peer has not proved who it is
  std::size_t streams = 0;            // not over yet
  std::size_t streams_to_accept = 0;  // not taken by accept() yet
};

class QuicTransport : public Transport, public Prober {
 public:
  virtual std::uint16_t local_port() const = 0;
  virtual const SocketAddress& local_address() const = 0;
  // Where the dialled data connection to `peer` leads; none unless it is established.
  virtual std::optional<SocketAddress> connected_address(NodeId peer) const = 0;
  // Queues a stream of another transport for accept().
  virtual void deliver(std::unique_ptr<Stream> stream) = 0;
  virtual QuicCounts counts() const = 0;
  // Shown on connections that begin from now on. InvalidArgument: it is not this node's, or cannot
  // be used; the old one stays.
  virtual Result<void> use_certificate(const crypto::CertificatePair& pair) = 0;
  // Takes effect with the next use_certificate(). New streams then move to new connections, and
  // those of a dropped CA are closed after `dropped_ca_grace`.
  virtual void set_trusted(const std::string& ca_pem) = 0;
  // Lets this node's transports on other loops call join_port().
  virtual Result<std::shared_ptr<SharedPort>> share_port() = 0;
  // Accepts shard connections on `port`, and dials such connections for Lane::shard. `io` is the
  // loop of this transport.
  virtual Result<void> join_port(boost::asio::io_context& io, std::shared_ptr<SharedPort> port) = 0;
};

// One UDP socket on `io`, which must be the loop behind env.executor. TLS 1.3 with certificates on
// both sides; a peer that has none of this authority is refused before any byte of a stream is
// handed up. Destruction closes everything at once; stop() says goodbye and ends accept() first.
Task<Result<std::unique_ptr<QuicTransport>>> open_quic_transport(Environment env,
                                                                 boost::asio::io_context& io,
                                                                 QuicOptions options);

}  // namespace predastore::net
