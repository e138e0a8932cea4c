#pragma once

#include <boost/asio/ip/tcp.hpp>

#include "env/clock.h"
#include "net/quic_socket.h"

// Options and kernel state of the TCP lane's sockets.
namespace predastore::net {

using TcpSocket = boost::asio::ip::tcp::socket;
using TcpAcceptor = boost::asio::ip::tcp::acceptor;

Result<TcpAcceptor> listen_tcp(boost::asio::io_context& io, const SocketAddress& local);
// Unavailable: no connection is waiting. Io: the process lacks descriptors or memory.
Result<TcpSocket> accept_tcp(TcpAcceptor& acceptor, SocketAddress& remote);
// Starts to connect from the IP address of `local`. The first send or receive reports a failure.
Result<TcpSocket> connect_tcp(boost::asio::io_context& io, const SocketAddress& local,
                              const SocketAddress& remote);
// Registers the socket with another event loop.
Result<TcpSocket> move_tcp(TcpSocket socket, boost::asio::io_context& io);

bool is_bbr_available();

// The peer's kernel has not responded to retransmissions or probes for `silence_max`. A peer that
// merely reads slowly still responds, which is why TCP_USER_TIMEOUT is unsuitable.
bool is_tcp_stalled(TcpSocket& socket, Duration silence_max);
bool has_unacknowledged_bytes(TcpSocket& socket);
// Closes the socket with a reset, which discards unsent bytes.
void abort_tcp(TcpSocket& socket);

}  // namespace predastore::net
