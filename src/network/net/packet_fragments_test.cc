#include "net/packet_fragments.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "net/testing/fragments.h"
#include "net/testing/transport_world.h"

namespace predastore::net::testing {
namespace {

TEST(PacketFragments, the_header_has_the_documented_layout) {
  const auto fragments = fragments_of("@identityxyz", {12, kFragmentHeaderBytes + 9}, 0x04030201);
  ASSERT_EQ(fragments.size(), 2U);
  EXPECT_EQ(fragments[1], std::string("\1identity\1\2\3\4\14\0\11\0xyz", 20));
}

TEST(PacketFragments, interleaved_packets_are_reassembled_in_any_order) {
  std::mt19937 chance{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  std::vector<std::string> packets;
  std::vector<std::string> datagrams;
  for (std::uint32_t serial = 0; serial < PacketAssembler::kPartialMax; ++serial) {
    const Fragmentation sizes{1453 + chance() % 16'000, 1200 + chance() % 253};
    packets.emplace_back(pattern(sizes.packet_bytes, serial).text());
    std::ranges::copy(fragments_of(packets.back(), sizes, serial), std::back_inserter(datagrams));
    datagrams.push_back(datagrams.back());  // a duplicate
  }
  std::ranges::shuffle(datagrams, chance);
  PacketAssembler assembler;
  std::vector<std::string> received;
  for (const std::string& datagram : datagrams) {
    const ByteSpan packet = assembler.add(as_bytes(datagram));
    if (!packet.empty()) received.emplace_back(as_text(packet));
  }
  EXPECT_TRUE(std::ranges::is_permutation(received, packets));
}

TEST(PacketFragments, incomplete_packets_are_evicted) {
  const std::string packet(2000, 'x');
  PacketAssembler assembler;
  const auto add = [&](std::uint32_t serial, std::size_t index) {
    return as_text(assembler.add(as_bytes(fragments_of(packet, {2000, 1452}, serial)[index])));
  };
  for (std::uint32_t serial = 0; serial < 1000; ++serial) EXPECT_EQ(add(serial, 0), "");
  EXPECT_EQ(assembler.partial_count(), PacketAssembler::kPartialMax);
  EXPECT_EQ(add(0, 1), "");
  EXPECT_EQ(add(999, 1), packet);
}

TEST(PacketFragments, malformed_fragments_take_no_memory) {
  const std::string good = fragments_of(std::string(2000, 'x'), {2000, 1452}, 0)[0];
  const auto with = [&good](std::size_t offset, const std::string& bytes) {
    return std::string{good}.replace(offset, bytes.size(), bytes);
  };
  PacketAssembler assembler;
  for (const std::string& bad :
       {good.substr(0, 10), good.substr(0, 1451), good + "x", with(0, "\2"), with(13, "\x51\x46"),
        with(15, std::string(2, '\0'))})
    EXPECT_TRUE(assembler.add(as_bytes(bad)).empty());
  EXPECT_EQ(assembler.partial_count(), 0U);
}

}  // namespace
}  // namespace predastore::net::testing
