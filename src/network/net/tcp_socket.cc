#include "net/tcp_socket.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <system_error>

#include "net/tcp_failure.h"

namespace predastore::net {
namespace {

// Bounds the bytes that a commit has to wait behind on a slow link.
constexpr int kKernelUnsentMaxBytes = 512 * 1024;
constexpr int kKeepAliveSeconds = 1;
constexpr int kKeepAliveProbes = 30;  // is_tcp_stalled() applies first
// Retransmission timeouts of one segment, at least 6 s. Detects paths that drop only large packets.
constexpr unsigned kRetransmitsMax = 5;
constexpr int kListenBacklog = 256;

std::string errno_text() { return std::system_category().message(errno); }

// Each option is an optimization, and some kernels and sandboxes lack it.
void try_option(int fd, int level, int name, int value) {
  (void)::setsockopt(fd, level, name, &value, sizeof(value));
}

bool request_bbr(int fd) {
  constexpr std::string_view kName = "bbr";
  return ::setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, kName.data(), kName.size()) == 0;
}

void configure_connection(int fd, const SocketAddress& remote) {
  try_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  try_option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, kKernelUnsentMaxBytes);
  try_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, kKeepAliveSeconds);
  try_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, kKeepAliveSeconds);
  try_option(fd, IPPROTO_TCP, TCP_KEEPCNT, kKeepAliveProbes);
  try_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  // CUBIC takes random loss for congestion. Loopback has no loss.
  if (!remote.is_loopback()) (void)request_bbr(fd);
}

boost::asio::ip::tcp protocol_of(const SocketAddress& address) {
  using boost::asio::ip::tcp;
  return address.storage.ss_family == AF_INET6 ? tcp::v6() : tcp::v4();
}

template <class Socket>
Result<Socket> open_socket(boost::asio::io_context& io, const SocketAddress& local) {
  Socket socket{io};
  boost::system::error_code error;
  socket.open(protocol_of(local), error);
  if (!error) socket.non_blocking(true, error);
  if (error) return make_tcp_failure("failed to open a socket: " + error.message());
  if (local.storage.ss_family == AF_INET6)
    try_option(socket.native_handle(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  return socket;
}

SocketAddress without_port(SocketAddress address) {
  if (address.storage.ss_family == AF_INET6) {
    reinterpret_cast<sockaddr_in6&>(address.storage).sin6_port = 0;
  } else {
    reinterpret_cast<sockaddr_in&>(address.storage).sin_port = 0;
  }
  return address;
}

}  // namespace

Result<TcpAcceptor> listen_tcp(boost::asio::io_context& io, const SocketAddress& local) {
  PREDA_TRY(TcpAcceptor acceptor, open_socket<TcpAcceptor>(io, local));
  const int fd = acceptor.native_handle();
  try_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  if (::bind(fd, local.get(), local.size_bytes) != 0 || ::listen(fd, kListenBacklog) != 0) {
    const std::string reason = errno_text();
    return make_error(ErrorCode::Io, "failed to listen on " + local.to_string() + ": " + reason);
  }
  return acceptor;
}

Result<TcpSocket> accept_tcp(TcpAcceptor& acceptor, SocketAddress& remote) {
  remote.size_bytes = sizeof(remote.storage);
  const int fd = ::accept4(acceptor.native_handle(), remote.get(), &remote.size_bytes,
                           SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd < 0) {
    const bool is_transient = errno == EAGAIN || errno == ECONNABORTED || errno == EINTR;
    return make_error(is_transient ? ErrorCode::Unavailable : ErrorCode::Io, errno_text());
  }
  TcpSocket socket{acceptor.get_executor()};
  boost::system::error_code error;
  socket.assign(protocol_of(remote), fd, error);
  if (error) {
    ::close(fd);
    return make_error(ErrorCode::Io, error.message());
  }
  configure_connection(fd, remote);
  return socket;
}

Result<TcpSocket> connect_tcp(boost::asio::io_context& io, const SocketAddress& local,
                              const SocketAddress& remote) {
  PREDA_TRY(TcpSocket socket, open_socket<TcpSocket>(io, local));
  const int fd = socket.native_handle();
  configure_connection(fd, remote);
  try_option(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
  const SocketAddress source = without_port(local);
  if (::bind(fd, source.get(), source.size_bytes) != 0 ||
      (::connect(fd, remote.get(), remote.size_bytes) != 0 && errno != EINPROGRESS))
    return make_tcp_failure(errno_text());
  return socket;
}

Result<TcpSocket> move_tcp(TcpSocket socket, boost::asio::io_context& io) {
  boost::system::error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  const int fd = error ? -1 : socket.release(error);
  if (error) return make_tcp_failure(error.message());
  TcpSocket moved{io};
  moved.assign(protocol, fd, error);
  if (!error) return moved;
  ::close(fd);
  return make_tcp_failure(error.message());
}

bool is_bbr_available() {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool is_available = request_bbr(fd);
  ::close(fd);
  return is_available;
}

bool is_tcp_stalled(TcpSocket& socket, Duration silence_max) {
  tcp_info info{};
  socklen_t size_bytes = sizeof(info);
  if (::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size_bytes) != 0)
    return false;
  const std::chrono::milliseconds silence{
      std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv)};
  const bool is_retrying = info.tcpi_retransmits > 1 || info.tcpi_probes > 1;
  return (is_retrying && silence >= silence_max) || info.tcpi_retransmits >= kRetransmitsMax;
}

bool has_unacknowledged_bytes(TcpSocket& socket) {
  int size_bytes = 0;
  return ::ioctl(socket.native_handle(), SIOCOUTQ, &size_bytes) == 0 && size_bytes > 0;
}

void abort_tcp(TcpSocket& socket) {
  boost::system::error_code ignored;
  socket.set_option(TcpSocket::linger{true, 0}, ignored);
  socket.close(ignored);
}

}  // namespace predastore::net
