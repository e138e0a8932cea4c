#include "net/quic_socket.h"

#include <arpa/inet.h>
#include <linux/errqueue.h>
#include <netdb.h>
#include <netinet/udp.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <optional>
#include <system_error>
#include <utility>

#include "env/temporary_process.h"

namespace predastore::net {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kReceiveCount = 16;
constexpr std::size_t kReceiveBytes = 65536;
constexpr std::size_t kControlBytes = 128;
constexpr std::size_t kRefusalsMax = 64;
constexpr int kSendTries = 4;

Error socket_error(const char* what) {
  return make_error(ErrorCode::Io,
                    std::string{what} + ": " + std::system_category().message(errno));
}

Error bind_error(const SocketAddress& where, int number) {
  std::string text = "failed to bind the cluster's UDP address " + where.to_string() + ": " +
                     std::system_category().message(number);
  text += number == EADDRINUSE ? ". Stop the process that uses it, or change" : ". Check";
  text += " the cluster address in the node's configuration";
  if (number == EADDRINUSE) text += " (with `predastore server DIR`, pass another --s3-port)";
  return make_error(ErrorCode::Io, std::move(text));
}

bool set_option(int fd, int level, int name, int value) {
  return ::setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

// IPv4 addresses are written as in6_addr, ::ffff:a.b.c.d.
in6_addr mapped(const in_addr& address) {
  in6_addr result{};
  result.s6_addr[10] = result.s6_addr[11] = 0xff;
  std::memcpy(&result.s6_addr[12], &address, sizeof(address));
  return result;
}

template <class T>
T payload_of(const cmsghdr* control) {
  T value{};
  std::memcpy(&value, CMSG_DATA(control), sizeof(value));
  return value;
}

// What the kernel tells beside a datagram, or several that it has put together.
struct Received {
  std::size_t segment_bytes = 0;  // 0: it is one
  in6_addr own{};
};

Received read_controls(msghdr& message) {
  Received result;
  for (cmsghdr* control = CMSG_FIRSTHDR(&message); control != nullptr;
       control = CMSG_NXTHDR(&message, control)) {
    const int level = control->cmsg_level;
    const int type = control->cmsg_type;
    if (level == SOL_UDP && type == UDP_GRO) {
      result.segment_bytes = static_cast<std::size_t>(std::max(payload_of<int>(control), 0));
    } else if (level == IPPROTO_IP && type == IP_PKTINFO) {
      result.own = mapped(payload_of<in_pktinfo>(control).ipi_addr);
    } else if (level == IPPROTO_IPV6 && type == IPV6_PKTINFO) {
      result.own = payload_of<in6_pktinfo>(control).ipi6_addr;
    }
  }
  return result;
}

std::optional<sock_extended_err> error_in(msghdr& message) {
  for (cmsghdr* control = CMSG_FIRSTHDR(&message); control != nullptr;
       control = CMSG_NXTHDR(&message, control)) {
    const bool is_error =
        (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_RECVERR) ||
        (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_RECVERR);
    if (is_error) return payload_of<sock_extended_err>(control);
  }
  return std::nullopt;
}

// Control messages of one call to send.
class Controls {
 public:
  explicit Controls(msghdr& message) : message_(message) {}

  template <class T>
  void add(int level, int type, const T& value) {
    PREDA_ASSERT(size_bytes_ + CMSG_SPACE(sizeof(T)) <= memory_.size());
    auto* header = reinterpret_cast<cmsghdr*>(memory_.data() + size_bytes_);
    header->cmsg_level = level;
    header->cmsg_type = type;
    header->cmsg_len = CMSG_LEN(sizeof(T));
    std::memcpy(CMSG_DATA(header), &value, sizeof(value));
    size_bytes_ += CMSG_SPACE(sizeof(T));
    message_.msg_control = memory_.data();
    message_.msg_controllen = size_bytes_;
  }

 private:
  msghdr& message_;
  alignas(cmsghdr) std::array<std::byte, kControlBytes> memory_{};
  std::size_t size_bytes_ = 0;
};

bool is_wildcard(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET)
    return reinterpret_cast<const sockaddr_in&>(address.storage).sin_addr.s_addr == INADDR_ANY;
  return IN6_IS_ADDR_UNSPECIFIED(&reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr);
}

}  // namespace

SocketAddress SocketAddress::of(const sockaddr* address, socklen_t size_bytes) {
  SocketAddress result;
  PREDA_ASSERT(size_bytes <= sizeof(result.storage));
  std::memcpy(&result.storage, address, size_bytes);
  result.size_bytes = size_bytes;
  return result;
}

bool SocketAddress::is_same(const SocketAddress& other) const {
  if (storage.ss_family != other.storage.ss_family) return false;
  if (storage.ss_family == AF_INET) {
    const auto& mine = reinterpret_cast<const sockaddr_in&>(storage);
    const auto& theirs = reinterpret_cast<const sockaddr_in&>(other.storage);
    return mine.sin_port == theirs.sin_port && mine.sin_addr.s_addr == theirs.sin_addr.s_addr;
  }
  const auto& mine = reinterpret_cast<const sockaddr_in6&>(storage);
  const auto& theirs = reinterpret_cast<const sockaddr_in6&>(other.storage);
  return mine.sin6_port == theirs.sin6_port &&
         std::memcmp(&mine.sin6_addr, &theirs.sin6_addr, sizeof(mine.sin6_addr)) == 0;
}

bool SocketAddress::is_loopback() const {
  if (storage.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(storage);
    return ntohl(v4.sin_addr.s_addr) >> 24 == 127;
  }
  const in6_addr& v6 = reinterpret_cast<const sockaddr_in6&>(storage).sin6_addr;
  return IN6_IS_ADDR_LOOPBACK(&v6) || (IN6_IS_ADDR_V4MAPPED(&v6) && v6.s6_addr[12] == 127);
}

std::string SocketAddress::to_string() const {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (storage.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(storage);
    ::inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
    return std::string{text.data()} + ":" + std::to_string(ntohs(v4.sin_port));
  }
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(storage);
  const std::string port = std::to_string(ntohs(v6.sin6_port));
  if (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)) {
    ::inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], text.data(), text.size());
    return std::string{text.data()} + ":" + port;
  }
  ::inet_ntop(AF_INET6, &v6.sin6_addr, text.data(), text.size());
  return "[" + std::string{text.data()} + "]:" + port;
}

Result<std::vector<SocketAddress>> resolve_all(const HostPort& target, int family,
                                               bool numeric_only) {
  addrinfo hints{};
  hints.ai_family = family;
  hints.ai_socktype = SOCK_DGRAM;
  hints.ai_flags = AI_NUMERICSERV | (numeric_only ? AI_NUMERICHOST : 0);
  // A socket of IPv6 reaches IPv4 too, by addresses that are written its way.
  if (family == AF_INET6) hints.ai_flags |= AI_V4MAPPED | AI_ALL;
  addrinfo* found = nullptr;
  const int failure =
      ::getaddrinfo(target.host.c_str(), std::to_string(target.port).c_str(), &hints, &found);
  if (failure != 0 || found == nullptr)
    return make_error(ErrorCode::Unavailable, target.host + ": " + ::gai_strerror(failure));
  std::vector<SocketAddress> addresses;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next)
    addresses.push_back(SocketAddress::of(one->ai_addr, one->ai_addrlen));
  ::freeaddrinfo(found);
  return addresses;
}

Result<SocketAddress> resolve(const HostPort& target, int family, bool numeric_only) {
  PREDA_TRY(const auto addresses, resolve_all(target, family, numeric_only));
  return addresses.front();
}

QuicSocket::QuicSocket(asio::io_context& io)
    : socket_(io), receive_memory_(kReceiveCount * kReceiveBytes) {}

Result<std::unique_ptr<QuicSocket>> QuicSocket::open(asio::io_context& io,
                                                     const SocketAddress& where, int buffer_bytes,
                                                     bool is_joining) {
  std::unique_ptr<QuicSocket> result{new QuicSocket{io}};
  const bool is_v6 = where.storage.ss_family == AF_INET6;
  boost::system::error_code error;
  result->socket_.open(is_v6 ? asio::ip::udp::v6() : asio::ip::udp::v4(), error);
  if (!error) result->socket_.non_blocking(true, error);
  if (error) return make_error(ErrorCode::Io, "failed to open a UDP socket: " + error.message());
  // [::] serves IPv4 as well, whatever the system's default is.
  if (is_v6) (void)set_option(result->socket_.native_handle(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (is_joining) {
    PREDA_CHECK(result->allow_sharing());
  }
  const int fd = result->socket_.native_handle();
  const auto bind = [&] { return ::bind(fd, where.get(), where.size_bytes) == 0; };
  // Not at first: for port 0, the kernel could then choose a port that `predastore run` holds.
  if (!bind() && !(is_temporary_process() && set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) && bind()))
    return bind_error(where, errno);
  PREDA_CHECK(result->configure(buffer_bytes));
  return result;
}

Result<void> QuicSocket::allow_sharing() {
  if (set_option(descriptor(), SOL_SOCKET, SO_REUSEPORT, 1)) return {};
  return socket_error("failed to set SO_REUSEPORT");
}

Result<void> QuicSocket::configure(int buffer_bytes) {
  const int fd = socket_.native_handle();
  local_.size_bytes = sizeof(local_.storage);
  if (::getsockname(fd, local_.get(), &local_.size_bytes) != 0) return socket_error("getsockname");
  // A socket of IPv6 needs the options of IPv4 as well, for peers that it reaches by that. Old
  // kernels and sandboxes lack some of them: each only makes this faster or quicker to notice.
  const bool is_v6 = local_.storage.ss_family == AF_INET6;
  (void)set_option(fd, IPPROTO_IP, IP_RECVERR, 1);
  can_probe_ = set_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
  if (is_v6) {
    (void)set_option(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
    can_probe_ = set_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE) && can_probe_;
  }
  if (is_wildcard(local_)) {
    const bool is_told = is_v6 ? set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1)
                               : set_option(fd, IPPROTO_IP, IP_PKTINFO, 1);
    if (!is_told) return socket_error("failed to set UDP socket options");
  }
  (void)set_option(fd, SOL_UDP, UDP_GRO, 1);
  can_segment_ = set_option(fd, SOL_UDP, UDP_SEGMENT, 0);  // 0: only as single calls ask for it
  // The kernel grants what its limits allow, and tells twice that, for its own overhead.
  (void)set_option(fd, SOL_SOCKET, SO_RCVBUF, buffer_bytes);
  (void)set_option(fd, SOL_SOCKET, SO_SNDBUF, buffer_bytes);
  int granted = 0;
  socklen_t size = sizeof(granted);
  if (::getsockopt(fd, SOL_SOCKET, SO_RCVBUF, &granted, &size) != 0)
    return socket_error("SO_RCVBUF");
  receive_buffer_bytes_ = static_cast<std::size_t>(granted) / 2;
  return {};
}

std::uint16_t QuicSocket::local_port() const {
  const bool is_v6 = local_.storage.ss_family == AF_INET6;
  return ntohs(is_v6 ? reinterpret_cast<const sockaddr_in6&>(local_.storage).sin6_port
                     : reinterpret_cast<const sockaddr_in&>(local_.storage).sin_port);
}

bool QuicSocket::receive(const Datagram& sink) {
  std::array<mmsghdr, kReceiveCount> messages{};
  std::array<iovec, kReceiveCount> vectors{};
  std::array<SocketAddress, kReceiveCount> from;
  alignas(cmsghdr) std::array<std::array<std::byte, kControlBytes>, kReceiveCount> controls;
  for (std::size_t i = 0; i < kReceiveCount; ++i) {
    vectors[i] = {receive_memory_.data() + i * kReceiveBytes, kReceiveBytes};
    msghdr& header = messages[i].msg_hdr;
    header.msg_name = &from[i].storage;
    header.msg_namelen = sizeof(from[i].storage);
    header.msg_iov = &vectors[i];
    header.msg_iovlen = 1;
    header.msg_control = controls[i].data();
    header.msg_controllen = kControlBytes;
  }
  const int count =
      ::recvmmsg(socket_.native_handle(), messages.data(), kReceiveCount, MSG_DONTWAIT, nullptr);
  if (count < 0) {
    // EAGAIN as well: an error may be all that the socket became readable for.
    const bool is_empty = errno == EAGAIN || errno == EWOULDBLOCK;
    empty_error_queue();
    return !is_empty;
  }
  for (std::size_t i = 0; i < static_cast<std::size_t>(count); ++i) {
    from[i].size_bytes = messages[i].msg_hdr.msg_namelen;
    if ((messages[i].msg_hdr.msg_flags & MSG_TRUNC) != 0) continue;
    const ByteSpan all{receive_memory_.data() + i * kReceiveBytes, messages[i].msg_len};
    const Received about = read_controls(messages[i].msg_hdr);
    from[i].own = about.own;
    const std::size_t step = about.segment_bytes == 0 ? all.size() : about.segment_bytes;
    for (std::size_t begin = 0; begin < all.size(); begin += step)
      sink(from[i], all.subspan(begin, std::min(step, all.size() - begin)));
  }
  return static_cast<std::size_t>(count) == kReceiveCount;
}

// Whether there were errors that the network told of: the kernel gives them to the next call,
// whatever that was about.
bool QuicSocket::empty_error_queue() {
  bool is_from_network = false;
  for (;;) {
    SocketAddress to;
    std::array<std::byte, 64> packet;
    alignas(cmsghdr) std::array<std::byte, 512> control;
    iovec vector{packet.data(), packet.size()};
    msghdr message{};
    message.msg_name = &to.storage;
    message.msg_namelen = sizeof(to.storage);
    message.msg_iov = &vector;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    if (::recvmsg(socket_.native_handle(), &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
      return is_from_network;
    to.size_bytes = message.msg_namelen;
    const auto error = error_in(message);
    if (!error || error->ee_origin == SO_EE_ORIGIN_LOCAL) continue;
    is_from_network = true;
    const bool is_known = std::any_of(refusals_.begin(), refusals_.end(),
                                      [&to](const auto& other) { return other.is_same(to); });
    if (error->ee_errno == ECONNREFUSED && !is_known && refusals_.size() < kRefusalsMax)
      refusals_.push_back(to);
  }
}

void QuicSocket::take_refusals(const Refusal& sink) {
  for (const SocketAddress& to : std::exchange(refusals_, {})) sink(to);
}

QuicSocket::Sent QuicSocket::send(const SocketAddress& to, ByteSpan bytes,
                                  std::size_t segment_bytes, ByteSpan* rest) {
  const auto outcome = [](int error) {
    if (error == 0) return Sent::done;
    return error == EAGAIN || error == EWOULDBLOCK ? Sent::blocked : Sent::lost;
  };
  if (rest != nullptr) *rest = bytes;
  if (can_segment_ || bytes.size() <= segment_bytes) {
    const int error = send_message(to, bytes, segment_bytes);
    // EIO is how a network device without checksum offload refuses to cut.
    if (error != EIO || bytes.size() <= segment_bytes) return outcome(error);
    can_segment_ = false;
  }
  Sent last = Sent::done;
  for (std::size_t begin = 0; begin < bytes.size(); begin += segment_bytes) {
    const ByteSpan one = bytes.subspan(begin, std::min(segment_bytes, bytes.size() - begin));
    last = outcome(send_message(to, one, one.size()));
    if (last != Sent::blocked) continue;
    if (rest != nullptr) *rest = bytes.subspan(begin);
    return last;
  }
  return last;
}

// 0, or why it was not sent. ENOBUFS, a full queue of the device, is loss like any other on the
// way: the socket would count as writable all the time, and trying again at once only burns time.
int QuicSocket::send_message(const SocketAddress& to, ByteSpan bytes, std::size_t segment_bytes) {
  iovec vector{const_cast<std::byte*>(bytes.data()), bytes.size()};
  msghdr message{};
  message.msg_name = const_cast<sockaddr*>(to.get());
  message.msg_namelen = to.size_bytes;
  message.msg_iov = &vector;
  message.msg_iovlen = 1;
  Controls controls{message};
  if (bytes.size() > segment_bytes)
    controls.add(SOL_UDP, UDP_SEGMENT, static_cast<std::uint16_t>(segment_bytes));
  if (!IN6_IS_ADDR_UNSPECIFIED(&to.own)) {
    if (local_.storage.ss_family == AF_INET6) {
      controls.add(IPPROTO_IPV6, IPV6_PKTINFO, in6_pktinfo{to.own, 0});
    } else {
      in_pktinfo source{};
      std::memcpy(&source.ipi_spec_dst, &to.own.s6_addr[12], sizeof(source.ipi_spec_dst));
      controls.add(IPPROTO_IP, IP_PKTINFO, source);
    }
  }
  int error = 0;
  for (int tries = 0; tries < kSendTries; ++tries) {
    if (::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT) >= 0) return 0;
    error = errno;
    if (error == EINTR) continue;
    if (error == EAGAIN || error == EWOULDBLOCK || error == ENOBUFS) break;
    // Told in place of sending: the error of an earlier datagram, to any destination.
    if (!empty_error_queue()) break;
  }
  return error;
}

void QuicSocket::wait_readable(std::function<void()> ready) {
  socket_.async_wait(asio::ip::udp::socket::wait_read,
                     [call = std::move(ready)](boost::system::error_code error) {
                       if (!error) call();
                     });
}

void QuicSocket::wait_writable(std::function<void()> ready) {
  socket_.async_wait(asio::ip::udp::socket::wait_write,
                     [call = std::move(ready)](boost::system::error_code error) {
                       if (!error) call();
                     });
}

void QuicSocket::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

}  // namespace predastore::net
