#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "env/task.h"
#include "net/quic_socket.h"

namespace predastore::net {

class QuicEndpoint;

using ConnectionId = std::uint64_t;  // all that this side hands out have these 8 bytes
inline constexpr std::size_t kConnectionIdBytes = sizeof(ConnectionId);
// A client requests a shard connection with a first destination id of this length. The first byte
// of that id selects the loop.
inline constexpr std::size_t kShardRequestIdBytes = 18;

// A random id whose packets are routed to `member` of a shared port.
ConnectionId make_connection_id(std::size_t member);

// The endpoints of several event loops on one UDP port (SO_REUSEPORT). Member 0 opened the port,
// and the others serve only shard connections. The kernel routes packets by connection id, but not
// ICMP errors or all packets that it has coalesced, so members forward those. Any thread.
class SharedPort {
 public:
  explicit SharedPort(const SocketAddress& local) : address_(local) {}

  const SocketAddress& address() const { return address_; }
  // Returns the member's number. The kernel numbers sockets in the order of their bind() calls, so
  // members must be added in that order.
  Result<std::size_t> add(QuicSocket& socket, Executor loop, std::weak_ptr<QuicEndpoint> endpoint);
  void remove(std::size_t member);

  std::size_t owner_of(ByteSpan destination_id) const;
  // Drops the datagram if too many are waiting.
  void forward(std::size_t member, const SocketAddress& from, ByteSpan bytes);
  void broadcast_refusal(std::size_t sender, const SocketAddress& to);

 private:
  struct Member {
    Executor loop;
    std::weak_ptr<QuicEndpoint> endpoint;  // locked only on its loop
    std::atomic<std::size_t> queued_count = 0;
  };

  void post(std::size_t member, std::function<void(QuicEndpoint&)> call);

  const SocketAddress address_;
  std::mutex mutex_;
  std::vector<std::shared_ptr<Member>> members_;  // null after remove()
  std::atomic<std::size_t> member_count_ = 0;
};

}  // namespace predastore::net
