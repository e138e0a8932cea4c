#include "events/delivery/brokers/broker_socket.h"

#include <fmt/format.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <system_error>

namespace predastore::notify {
namespace {

constexpr std::size_t kTlsRecordBytes = 16 * 1024;
constexpr int kKeepaliveSeconds = 30;

Error unreachable_broker(int number) {
  return broker_error("the server is unreachable: " + std::system_category().message(number));
}

}  // namespace

Result<void> BrokerSocket::connect(const BrokerAddress& broker) {
  namespace ip = boost::asio::ip;
  boost::system::error_code invalid;
  const ip::tcp::endpoint peer{ip::make_address(broker.ip, invalid), broker.name.port};
  if (invalid) return unreachable_broker(EINVAL);
  socket_ =
      Descriptor{::socket(peer.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (descriptor() < 0) return unreachable_broker(errno);
  const int on = 1;
  ::setsockopt(descriptor(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(descriptor(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL})
    ::setsockopt(descriptor(), IPPROTO_TCP, option, &kKeepaliveSeconds, sizeof kKeepaliveSeconds);
  if (::connect(descriptor(), peer.data(), static_cast<socklen_t>(peer.size())) != 0 &&
      errno != EINPROGRESS)
    return unreachable_broker(errno);
  PREDA_CHECK(wait_for(POLLOUT, kBrokerConnectTimeout));
  int failure = 0;
  socklen_t size = sizeof failure;
  ::getsockopt(descriptor(), SOL_SOCKET, SO_ERROR, &failure, &size);
  if (failure != 0) return unreachable_broker(failure);
  return {};
}

Result<void> BrokerSocket::start_tls(const std::string& host, const TlsFiles& files) {
  const LibraryHandle<SSL_CTX, SSL_CTX_free> context{SSL_CTX_new(TLS_client_method())};
  if (!context) return broker_error("out of memory");
  PREDA_CHECK(tls_.configure(context.get(), host, files));
  // Existing NATS targets may rely on the default CAs in addition to their own.
  SSL_CTX_set_default_verify_paths(context.get());
  session_.reset(SSL_new(context.get()));
  if (!session_ || SSL_set_fd(session_.get(), descriptor()) != 1)
    return broker_error("out of memory");
  for (;;) {
    ERR_clear_error();
    const int status = SSL_connect(session_.get());
    if (status == 1) return {};
    PREDA_CHECK(tls_.check_certificate());
    PREDA_TRY(const int events, awaited_events(status, 0));
    if (!wait_for(events, kBrokerConnectTimeout))
      return broker_error("the TLS handshake timed out");
  }
}

Result<void> BrokerSocket::write(std::string_view bytes, Duration idle_timeout) {
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.size(), kTlsRecordBytes);
    ERR_clear_error();
    const long count = session_ ? SSL_write(session_.get(), bytes.data(), static_cast<int>(size))
                                : ::send(descriptor(), bytes.data(), size, MSG_NOSIGNAL);
    if (count > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(count));
      continue;
    }
    PREDA_TRY(const int events, awaited_events(count, POLLOUT));
    PREDA_CHECK(wait_for(events, idle_timeout));
  }
  return {};
}

// It takes a complete TLS record, so OpenSSL keeps no input that a poll would miss.
Result<std::string> BrokerSocket::read() {
  std::array<char, kTlsRecordBytes> bytes{};
  ERR_clear_error();
  const long count = session_ ? SSL_read(session_.get(), bytes.data(), kTlsRecordBytes)
                              : ::recv(descriptor(), bytes.data(), bytes.size(), 0);
  if (count > 0) return std::string{bytes.data(), static_cast<std::size_t>(count)};
  PREDA_CHECK(awaited_events(count, POLLIN));
  return std::string{};
}

Result<void> BrokerSocket::wait_for_input(Duration timeout) const {
  return wait_for(POLLIN, timeout);
}

Result<void> BrokerSocket::wait_for(int events, Duration timeout) const {
  constexpr int kSliceMs = 250;
  pollfd watched{descriptor(), static_cast<short>(events), 0};
  for (; timeout > 0s && !mailbox_.is_closed(); timeout -= kSliceMs * 1ms) {
    if (::poll(&watched, 1, kSliceMs) > 0) return {};
  }
  return broker_error("timed out");
}

Result<int> BrokerSocket::awaited_events(long status, int plain_events) const {
  if (session_) {
    const int cause = SSL_get_error(session_.get(), static_cast<int>(status));
    if (cause == SSL_ERROR_WANT_READ) return POLLIN;
    if (cause == SSL_ERROR_WANT_WRITE) return POLLOUT;
    const char* reason = ERR_reason_error_string(ERR_peek_error());
    if (cause == SSL_ERROR_SSL && reason != nullptr)
      return broker_error(fmt::format("TLS failed: {}", reason));
  } else if (status < 0 && (errno == EAGAIN || errno == EINTR)) {
    return plain_events;
  }
  return broker_error("the connection was lost");
}

}  // namespace predastore::notify
