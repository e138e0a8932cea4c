#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "net/testing/fragments.h"

// The input is a series of datagrams, each after a length byte. Then it serves as a packet.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace net = predastore::net;
  const predastore::ByteSpan input = std::as_bytes(std::span{data, size});
  net::PacketAssembler assembler;
  for (predastore::ByteSpan rest = input; !rest.empty();) {
    const std::size_t length = std::min(std::to_integer<std::size_t>(rest[0]), rest.size() - 1);
    PREDA_ASSERT(assembler.add(rest.subspan(1, length)).size() <= net::kFragmentedMaxBytes);
    PREDA_ASSERT(assembler.partial_count() <= net::PacketAssembler::kPartialMax);
    rest = rest.subspan(1 + length);
  }
  if (size < 2 || size > net::kFragmentedMaxBytes) return 0;

  const std::string_view packet = predastore::as_text(input);
  const std::size_t stride = size / net::kFragmentsMax + 1 + data[0];
  auto fragments =
      net::testing::fragments_of(packet, {size, net::kFragmentHeaderBytes + stride}, 0);
  std::swap(fragments.back(), fragments[data[1] % fragments.size()]);
  net::PacketAssembler fresh;
  for (const std::string& fragment : fragments) {
    const std::string_view result = predastore::as_text(fresh.add(predastore::as_bytes(fragment)));
    PREDA_ASSERT(&fragment == &fragments.back() ? result == packet : result.empty());
  }
  return 0;
}
