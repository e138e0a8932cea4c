#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "net/tcp_connection.h"

namespace predastore::net {

// The latest broken stream to each peer, on any event loop of a node. Thread-safe.
class BrokenStreams {
 public:
  // `seen` is the caller's count of the peer's broken streams, which both methods update.
  void add(NodeId node, const Error& reason, std::uint64_t& seen);
  std::optional<Error> take_unseen(NodeId node, std::uint64_t& seen) const;

 private:
  struct Latest {
    std::uint64_t count = 0;
    std::optional<Error> reason;
  };

  mutable std::mutex mutex_;
  std::map<NodeId, Latest> latest_;
};

// The dialling side of the TCP lane: a bounded pool of connections for each peer. It dials only
// peers that QUIC is connected to, at the same address, so QUIC alone resolves names and decides
// whether a peer is up. Owned by a shared_ptr and used on one loop.
class TcpPool : public std::enable_shared_from_this<TcpPool> {
 public:
  explicit TcpPool(std::shared_ptr<TcpLane> lane)
      : lane_(std::move(lane)), tasks_(lane_->env.executor, lane_->env.clock) {}

  void add_peer(NodeId node) { peers_.try_emplace(node, lane_->env.clock); }
  // None disables the pool. A change closes idle connections now, and the others when their
  // streams end.
  void set_protocol(std::optional<TcpProtocol> protocol);
  void replace_connections();  // likewise
  bool is_enabled() const { return protocol_.has_value(); }
  // Null if the caller must use QUIC. Waits briefly for a connection, unless the last one failed.
  Task<std::unique_ptr<Stream>> open(NodeId node, Instant deadline);
  // Closes stalled, revoked and surplus connections, and keeps one to every reachable peer.
  void maintain();
  void close(const Error& reason);
  // A client's retry can arrive on any loop, so the pools of all loops must fall back together.
  void fall_back_with(const TcpPool& home) { broken_ = home.broken_; }

  // The peers that repeatedly failed on TCP, with the reason.
  std::map<NodeId, std::string> fallbacks() const;
  std::uint64_t stream_count() const { return stream_count_; }

 private:
  using Connections = std::vector<std::shared_ptr<TcpConnection>>;
  struct Peer {
    explicit Peer(Clock& clock) : changed(clock) {}
    Connections connections;
    Connections idle;  // the most recently used is last
    std::size_t dialling_count = 0;
    std::size_t waiting_count = 0;
    unsigned failure_count = 0;  // since the last successful handshake
    std::string failure;
    std::uint64_t broken_streams_seen = 0;
    Instant retry_at{};
    Signal changed;
  };

  std::unique_ptr<Stream> take_idle(Peer& peer);
  void maintain_peer(NodeId node, Peer& peer);
  void dial(NodeId node, Peer& peer);
  bool close_surplus();
  static Task<void> run(std::shared_ptr<TcpPool> self, NodeId node,
                        std::shared_ptr<TcpConnection> connection);
  Task<Result<void>> establish(NodeId node, std::shared_ptr<TcpConnection> connection);
  void note_success(NodeId node, Peer& peer);
  void note_failure(NodeId node, Peer& peer, const Error& reason);
  void note_broken_streams(NodeId node, Peer& peer);
  void fall_back(NodeId node, Peer& peer, const Error& reason);
  void follow_other_loops(NodeId node, Peer& peer);
  static void close_idle(Peer& peer);

  std::shared_ptr<TcpLane> lane_;
  std::shared_ptr<BrokenStreams> broken_ = std::make_shared<BrokenStreams>();
  std::optional<TcpProtocol> protocol_;
  std::map<NodeId, Peer> peers_;  // never erased: coroutines refer to the entries
  std::uint64_t stream_count_ = 0;
  std::uint64_t generation_ = 0;  // connections of an earlier one get no further streams
  TaskGroup tasks_;
};

}  // namespace predastore::net
