#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/host_port.h"
#include "base/result.h"

namespace predastore::net {

// Where a datagram goes to or comes from.
struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size_bytes = 0;
  // Which address of this host the peer talks to. Answers must leave from it, or the peer drops
  // them. Unset (zero): the kernel chooses. IPv4 is written as ::ffff:a.b.c.d.
  in6_addr own{};

  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  bool is_same(const SocketAddress& other) const;  // family, address and port; not `own`
  bool is_loopback() const;
  std::string to_string() const;  // "10.0.0.1:7700", "[fd00::1]:7700"
  static SocketAddress of(const sockaddr* address, socklen_t size_bytes);
};

// All addresses of a name that a socket of that family (AF_UNSPEC: any) can send to, in the order
// of the system's preference; at least one. For AF_INET6 those of IPv4 are among them. Asks the
// system's resolver unless the host is a number, so it may block.
Result<std::vector<SocketAddress>> resolve_all(const HostPort& target, int family,
                                               bool numeric_only);
Result<SocketAddress> resolve(const HostPort& target, int family, bool numeric_only);  // the first

// One UDP socket that never blocks: datagrams come in coalesced by the kernel (UDP_GRO) and several
// a call, and go out cut by it (UDP_SEGMENT), where the kernel can. Used on its loop only.
//
// The kernel keeps errors of earlier datagrams (a host that is down, a packet larger than the MTU)
// in a queue. While there is one the socket counts as readable, the next call fails in place of
// its own work, and the queue takes room from what is received. So it is emptied after every call
// that failed and after every wake-up that brought nothing.
class QuicSocket {
 public:
  // `is_joining`: another socket has the port, and has called allow_sharing().
  static Result<std::unique_ptr<QuicSocket>> open(boost::asio::io_context& io,
                                                  const SocketAddress& where, int buffer_bytes,
                                                  bool is_joining = false);
  // The first socket binds without this option, so that a second server still finds the port in
  // use.
  Result<void> allow_sharing();
  int descriptor() { return socket_.native_handle(); }

  using Datagram = std::function<void(const SocketAddress& from, ByteSpan bytes)>;
  using Refusal = std::function<void(const SocketAddress& to)>;
  // One system call's worth. True when there may be more.
  bool receive(const Datagram& sink);
  // Destinations at which nobody listens (ICMP port unreachable), as far as a receive() or send()
  // has met the error since the last call.
  void take_refusals(const Refusal& sink);

  enum class Sent { done, blocked, lost };  // lost: as if the network had dropped it
  // `bytes` are datagrams of `segment_bytes` each, the last one at most that long. When the socket
  // is full, `rest` is what it did not take.
  Sent send(const SocketAddress& to, ByteSpan bytes, std::size_t segment_bytes,
            ByteSpan* rest = nullptr);

  void wait_readable(std::function<void()> ready);
  void wait_writable(std::function<void()> ready);
  void close();  // no wait calls back any more

  const SocketAddress& local() const { return local_; }
  std::uint16_t local_port() const;
  std::size_t receive_buffer_bytes() const { return receive_buffer_bytes_; }  // as granted
  // Whether packets that are too large are refused and not cut in pieces: then sizes can be tried.
  bool can_probe() const { return can_probe_; }

 private:
  explicit QuicSocket(boost::asio::io_context& io);
  Result<void> configure(int buffer_bytes);
  bool empty_error_queue();
  int send_message(const SocketAddress& to, ByteSpan bytes, std::size_t segment_bytes);

  boost::asio::ip::udp::socket socket_;
  SocketAddress local_;
  std::size_t receive_buffer_bytes_ = 0;
  bool can_segment_ = false;
  bool can_probe_ = false;
  std::vector<SocketAddress> refusals_;
  std::vector<std::byte> receive_memory_;
};

inline constexpr std::size_t kDatagramBatchMaxBytes = 65507;  // of one send
inline constexpr std::size_t kDatagramBatchMaxCount = 64;

}  // namespace predastore::net
