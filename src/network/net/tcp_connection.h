#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "net/tcp_frames.h"
#include "net/tcp_lane.h"
#include "net/tls_channel.h"

namespace predastore::net {

// A connection of the TCP lane. It carries one stream at a time, so TCP provides the flow control.
// Its owner calls handshake() and start(), and then recycle() before every stream. Owned by a
// shared_ptr and used on one loop.
class TcpConnection : public std::enable_shared_from_this<TcpConnection> {
 public:
  // `protocol`: see make_lane_session().
  TcpConnection(std::shared_ptr<TcpLane> lane, TcpSocket socket, TcpSide side,
                TcpProtocol protocol);
  // Continues an accepted connection after detach(), on the loop of `lane`.
  TcpConnection(std::shared_ptr<TcpLane> lane, TlsChannel::Detached detached, TcpPeer proven);

  // Authenticates the peer and checks that it is admitted.
  Task<Result<void>> handshake(Instant deadline);
  // One of these follows the handshake. start() switches to the negotiated protocol, and detach()
  // releases the socket to the loop `io`.
  Result<void> start();
  Result<TlsChannel::Detached> detach(boost::asio::io_context& io);
  // Discards the rest of the previous stream. Then the server sends READY, and the client waits for
  // it. An error closes the connection, after the peer has received a finished stream.
  Task<Result<void>> recycle(Instant deadline);
  // Server: waits for the first frame of a stream. False if the connection was closed.
  Task<bool> wait_for_request();
  std::unique_ptr<Stream> open_stream();
  // Waits until a stream has been opened and destroyed. False if the connection was closed.
  Task<bool> wait_for_release();

  // Closes the connection if it has stalled or the peer is no longer admitted.
  Result<void> check();
  void close(const Error& reason);
  void abort(const Error& reason);

  const TcpPeer& peer() const { return peer_; }
  bool is_authenticated() const { return peer_.holder.role == crypto::Role::node; }
  bool is_open() const { return channel_->is_open(); }
  bool has_unsent_end() const { return is_finished_ && channel_->has_unsent(); }
  // Set if the network or the peer ended the connection during a stream.
  std::optional<Error> take_stream_failure() { return std::exchange(stream_failure_, {}); }
  // When the connection was created or last recycled.
  Instant idle_since() const { return idle_since_; }

 private:
  class Handle;
  enum class Use : std::uint8_t { idle, streaming, released };

  Task<Result<void>> write(BufferChain chain, Instant deadline);
  Task<Result<void>> finish();
  Task<Result<Buffer>> read(std::size_t max_bytes, Instant deadline);
  Task<Result<void>> read_exactly(MutableByteSpan into, Instant deadline);
  void release();

  void attach(TlsChannel::Detached detached);
  Task<bool> yield();
  Result<bool> read_header();
  Result<bool> find_payload();
  Result<std::size_t> read_payload(MutableByteSpan into);
  Task<Result<void>> discard_stream(Instant deadline);
  Task<void> linger(Instant deadline);
  Error fail(const Error& reason);
  Clock& clock() const { return lane_->env.clock; }

  std::shared_ptr<TcpLane> lane_;
  std::shared_ptr<TlsChannel> tls_;  // null once the connection is unencrypted
  std::shared_ptr<TcpChannel> channel_;
  const TcpSide side_;
  TcpPeer peer_;
  FrameParser parser_;
  Use use_ = Use::idle;
  bool is_finished_ = false;
  std::size_t pending_calls_ = 0;
  std::size_t turn_bytes_ = 0;  // transferred since other work on the loop last had a turn
  std::optional<Error> write_timeout_;
  std::optional<Error> stream_failure_;
  Instant idle_since_;
  Signal released_;
};

}  // namespace predastore::net
