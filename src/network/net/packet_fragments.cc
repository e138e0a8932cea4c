#include "net/packet_fragments.h"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <cstring>

#include "base/assert.h"

namespace predastore::net {
namespace {

constexpr std::size_t kSerialOffset = 9;
constexpr std::size_t kPacketSizeOffset = 13;
constexpr std::size_t kStrideOffset = 15;

}  // namespace

void fragment_in_place(MutableByteSpan memory, Fragmentation sizes, std::uint32_t serial) {
  PREDA_ASSERT(sizes.packet_bytes <= kFragmentedMaxBytes && sizes.count() <= kFragmentsMax &&
               sizes.total_bytes() <= memory.size());
  const std::size_t stride = sizes.stride_bytes();
  std::array<unsigned char, kFragmentHeaderBytes> header{};
  std::memcpy(header.data(), memory.data(), kSerialOffset);
  boost::endian::store_little_u32(&header[kSerialOffset], serial);
  boost::endian::store_little_u16(&header[kPacketSizeOffset],
                                  static_cast<std::uint16_t>(sizes.packet_bytes));
  boost::endian::store_little_u16(&header[kStrideOffset], static_cast<std::uint16_t>(stride));
  // Start at the end, because each payload moves over the start of the next one.
  for (std::size_t index = sizes.count(); index-- > 0;) {
    std::byte* const fragment = memory.data() + index * sizes.datagram_bytes;
    std::memmove(fragment + header.size(), memory.data() + index * stride,
                 std::min(stride, sizes.packet_bytes - index * stride));
    header[0] = static_cast<unsigned char>(index);
    std::memcpy(fragment, header.data(), header.size());
  }
}

ByteSpan PacketAssembler::add(ByteSpan fragment) {
  if (fragment.size() <= kFragmentHeaderBytes) return {};
  const auto* header = reinterpret_cast<const unsigned char*>(fragment.data());
  const std::size_t index = header[0];
  const std::size_t packet_bytes = boost::endian::load_little_u16(header + kPacketSizeOffset);
  const std::size_t stride = boost::endian::load_little_u16(header + kStrideOffset);
  const std::size_t offset = index * stride;
  const ByteSpan payload = fragment.subspan(kFragmentHeaderBytes);
  if (packet_bytes > std::min(kFragmentedMaxBytes, kFragmentsMax * stride) ||
      offset >= packet_bytes || payload.size() != std::min(stride, packet_bytes - offset))
    return {};

  Name name;
  std::memcpy(name.data(), header + 1, name.size());
  const auto partial = find_or_add(name);
  // gcc would inline a memcpy of this bounded size as a slow `rep movs`.
  std::memmove(partial->memory->data() + offset, payload.data(), payload.size());
  partial->received |= 1U << index;
  const Fragmentation sizes{packet_bytes, stride + kFragmentHeaderBytes};
  if (partial->received != (1U << sizes.count()) - 1) return {};
  completed_ = std::move(partial->memory);
  partial_.erase(partial);
  return {completed_->data(), packet_bytes};
}

std::vector<PacketAssembler::Partial>::iterator PacketAssembler::find_or_add(const Name& name) {
  for (auto partial = partial_.end(); partial != partial_.begin();) {
    --partial;
    if (std::memcmp(partial->name.data(), name.data(), name.size()) == 0) return partial;
  }
  if (partial_.size() == kPartialMax) partial_.erase(partial_.begin());
  if (!completed_) completed_ = std::make_unique<Memory::element_type>();
  return partial_.insert(partial_.end(), Partial{name, 0, std::move(completed_)});
}

}  // namespace predastore::net
