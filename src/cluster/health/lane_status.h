#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "model/ids.h"

namespace predastore::cluster {

// The values of the setting kBulkTransport. It is absent in most clusters, which means QUIC.
inline constexpr std::string_view kBulkOverQuic = "quic";
inline constexpr std::string_view kBulkOverTcp = "tcp";

// How a node transfers shard data to and from other nodes.
struct LaneStatus {
  bool is_tcp_enabled = false;
  std::string problem;               // why the node accepts no TCP connections
  std::uint32_t fallback_count = 0;  // peers that it reaches over QUIC because TCP fails
  NodeId fallback_peer;              // one of them
  std::string fallback_reason;

  bool operator==(const LaneStatus&) const = default;
};

}  // namespace predastore::cluster
