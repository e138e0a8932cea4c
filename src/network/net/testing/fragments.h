#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/packet_fragments.h"

namespace predastore::net::testing {

inline std::vector<std::string> fragments_of(std::string_view packet, Fragmentation sizes,
                                             std::uint32_t serial) {
  std::string memory{packet};
  memory.resize(sizes.total_bytes());
  fragment_in_place(std::as_writable_bytes(std::span{memory}), sizes, serial);
  std::vector<std::string> fragments;
  for (std::size_t begin = 0; begin < memory.size(); begin += sizes.datagram_bytes)
    fragments.push_back(memory.substr(begin, sizes.datagram_bytes));
  return fragments;
}

}  // namespace predastore::net::testing
