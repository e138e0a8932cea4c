#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/buffer.h"

// Carries one QUIC packet in several UDP datagrams (docs/internals/formats/quic.md#large-packets).
// QUIC authenticates the reassembled packet, so a damaged or forged fragment only loses a packet.
//
//   fragment := index:u8 connection_id:8 serial:u32 packet_bytes:u16 stride_bytes:u16 payload
//
// The connection id is where a short header has it, so fragments are routed like packets.
namespace predastore::net {

inline constexpr std::size_t kFragmentHeaderBytes = 17;
inline constexpr std::size_t kFragmentsMax = 16;  // of one packet
inline constexpr std::size_t kFragmentedMaxBytes = 18'000;

// QUIC sets the bit 0x40 in the first byte of every packet.
inline bool is_fragment(ByteSpan datagram) {
  return !datagram.empty() && std::to_integer<std::size_t>(datagram[0]) < kFragmentsMax;
}

struct Fragmentation {
  std::size_t packet_bytes = 0;
  std::size_t datagram_bytes = 0;  // of each fragment but the last

  constexpr std::size_t stride_bytes() const { return datagram_bytes - kFragmentHeaderBytes; }
  constexpr std::size_t count() const { return (packet_bytes - 1) / stride_bytes() + 1; }
  constexpr std::size_t total_bytes() const {
    return packet_bytes + count() * kFragmentHeaderBytes;
  }
};

// Replaces the short-header packet at the start of `memory` with its consecutive fragments.
void fragment_in_place(MutableByteSpan memory, Fragmentation sizes, std::uint32_t serial);

// Reassembles the packets of all connections of an endpoint, from fragments in any order.
class PacketAssembler {
 public:
  static constexpr std::size_t kPartialMax = 64;  // a further packet evicts the oldest

  // Returns the packet that `fragment` completes, valid until the next call, or an empty span.
  // Ignores a malformed fragment.
  ByteSpan add(ByteSpan fragment);
  std::size_t partial_count() const { return partial_.size(); }

 private:
  using Name = std::array<std::byte, kFragmentHeaderBytes - 1>;  // the header without the index
  using Memory = std::unique_ptr<std::array<std::byte, kFragmentedMaxBytes>>;
  struct Partial {
    Name name;
    std::uint32_t received = 0;  // a bit for each index
    Memory memory;
  };
  std::vector<Partial>::iterator find_or_add(const Name& name);

  std::vector<Partial> partial_;  // the oldest first
  Memory completed_;
};

}  // namespace predastore::net
