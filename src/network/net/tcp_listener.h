#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/tcp_connection.h"

namespace predastore::net {

// The accepting side of the TCP lane. It passes streams to the QUIC transport's accept queue. Owned
// by a shared_ptr and used on one loop.
class TcpListener : public std::enable_shared_from_this<TcpListener> {
 public:
  explicit TcpListener(std::shared_ptr<TcpLane> lane)
      : lane_(std::move(lane)), tasks_(lane_->env.executor, lane_->env.clock) {}

  // Opens the port unless it is open. After a failure, problem() has the reason.
  void listen();
  // Open connections remain until their peers close them, so no request is lost.
  void stop_listening();
  // `other` belongs to another loop, and gets a share of the connections of Lane::shard.
  void add_loop(const std::shared_ptr<TcpListener>& other);
  void check_connections();
  void close(const Error& reason);

  const std::string& problem() const { return problem_; }
  std::size_t connection_count() const { return connections_.size(); }
  std::size_t handshake_count() const;
  bool has_unsent_ends() const;

 private:
  struct OtherLoop {
    boost::asio::io_context* io;
    std::weak_ptr<TcpListener> listener;  // locked only on its loop
  };
  // The loop that serves a connection holds its ticket, which counts against the limits.
  struct Ticket {
    NodeId peer;
    std::optional<std::size_t> loop;  // in other_loops_; none: this loop
  };
  using HeldTicket = std::shared_ptr<const Ticket>;

  void accept_when_ready();
  void accept_one();
  bool make_room();
  static Task<void> authenticate(std::shared_ptr<TcpListener> self,
                                 std::shared_ptr<TcpConnection> connection, SocketAddress remote);
  Result<void> assign(const std::shared_ptr<TcpConnection>& connection);
  Result<HeldTicket> issue_ticket(const TcpPeer& peer);
  void adopt(std::shared_ptr<TcpConnection> connection, HeldTicket ticket);
  static Task<void> serve(std::shared_ptr<TcpListener> self,
                          std::shared_ptr<TcpConnection> connection, HeldTicket ticket);
  void log_rejection(const SocketAddress& remote, const std::string& reason);

  std::shared_ptr<TcpLane> lane_;
  std::optional<TcpAcceptor> acceptor_;
  bool is_accepting_ = false;
  std::string problem_;
  std::list<std::shared_ptr<TcpConnection>> connections_;  // oldest first
  std::vector<OtherLoop> other_loops_;
  std::vector<std::weak_ptr<const Ticket>> tickets_;
  Instant rejection_logged_at_{};
  TaskGroup tasks_;
};

}  // namespace predastore::net
