#include "net/shared_port.h"

#include <linux/filter.h>

#include <array>
#include <bit>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <system_error>

#include "net/quic_endpoint.h"

namespace predastore::net {
namespace {

// An id that starts with this byte continues with its member. All other ids belong to member 0.
constexpr std::uint8_t kRoutedIdMark = 0xd5;
constexpr std::uint32_t kPortMembersMax = 256;
constexpr std::size_t kForwardedMax = 128;  // for each member

// The program sees the UDP payload and returns the number of a socket. It needs no privileges.
Result<void> route_by_connection_id(int fd) {
  std::array<sock_filter, 11> program{{
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, 0},
      {BPF_JMP | BPF_JSET, 2, 0, 0x80},
      {BPF_LD | BPF_H | BPF_ABS, 0, 0, 1},  // a short header: the id starts at byte 1
      {BPF_JMP | BPF_JA, 0, 0, 3},
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, 5},  // a long header: the id's length, and then the id
      {BPF_JMP | BPF_JEQ, 0, 4, kConnectionIdBytes},
      {BPF_LD | BPF_H | BPF_ABS, 0, 0, 6},
      {BPF_ALU | BPF_SUB, 0, 0, kRoutedIdMark * kPortMembersMax},
      {BPF_JMP | BPF_JGE, 1, 0, kPortMembersMax},  // the mark is missing
      {BPF_RET | BPF_A, 0, 0, 0},
      {BPF_RET | BPF_K, 0, 0, 0},
  }};
  const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  if (::setsockopt(fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &filter, sizeof(filter)) == 0)
    return {};
  const std::string reason = std::system_category().message(errno);
  return make_error(ErrorCode::Io, "failed to set SO_ATTACH_REUSEPORT_CBPF: " + reason);
}

}  // namespace

ConnectionId make_connection_id(std::size_t member) {
  std::array<std::uint8_t, kConnectionIdBytes> id{};
  fill_secret(id.data(), id.size());
  if (member != 0) id[0] = kRoutedIdMark;
  if (id[0] == kRoutedIdMark) id[1] = static_cast<std::uint8_t>(member);
  return std::bit_cast<ConnectionId>(id);
}

Result<std::size_t> SharedPort::add(QuicSocket& socket, Executor loop,
                                    std::weak_ptr<QuicEndpoint> endpoint) {
  const std::lock_guard lock{mutex_};
  PREDA_ASSERT(members_.size() < kPortMembersMax);
  // The program belongs to the group of sockets, which the second bind() creates.
  if (members_.size() == 1) {
    PREDA_CHECK(route_by_connection_id(socket.descriptor()));
  }
  members_.push_back(std::make_shared<Member>());
  members_.back()->loop = std::move(loop);
  members_.back()->endpoint = std::move(endpoint);
  return member_count_++;
}

void SharedPort::remove(std::size_t member) {
  const std::lock_guard lock{mutex_};
  members_[member] = nullptr;
}

std::size_t SharedPort::owner_of(ByteSpan destination_id) const {
  const std::size_t count = member_count_;
  if (destination_id.size() == kShardRequestIdBytes && count > 1)
    return 1 + std::to_integer<std::size_t>(destination_id[0]) % (count - 1);
  if (destination_id.size() != kConnectionIdBytes || destination_id[0] != std::byte{kRoutedIdMark})
    return 0;
  const auto member = std::to_integer<std::size_t>(destination_id[1]);
  return member < count ? member : 0;
}

void SharedPort::forward(std::size_t member, const SocketAddress& from, ByteSpan bytes) {
  post(member, [from, copy = Buffer::copy_of(bytes)](QuicEndpoint& endpoint) {
    endpoint.on_datagram(from, copy, endpoint.env().clock.now());
  });
}

void SharedPort::broadcast_refusal(std::size_t sender, const SocketAddress& to) {
  for (std::size_t member = 0; member < member_count_; ++member) {
    if (member != sender) post(member, [to](QuicEndpoint& endpoint) { endpoint.on_refusal(to); });
  }
}

void SharedPort::post(std::size_t member, std::function<void(QuicEndpoint&)> call) {
  const std::lock_guard lock{mutex_};
  const std::shared_ptr<Member>& target = members_[member];
  if (!target || target->queued_count >= kForwardedMax) return;
  ++target->queued_count;
  boost::asio::post(target->loop, [target, run = std::move(call)] {
    --target->queued_count;
    if (const auto endpoint = target->endpoint.lock()) run(*endpoint);
  });
}

}  // namespace predastore::net
