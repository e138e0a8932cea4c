#pragma once

#include <cstdint>
#include <string>

#include "model/ids.h"

namespace predastore::cluster {

// How a node transfers shard data to and from other nodes.
struct LaneStatus {
  bool is_tcp_enabled = false;
  std::string problem;               // why the node accepts no TCP connections
  std::uint32_t fallback_count = 0;  // peers that it reaches over QUIC because TCP fails
  NodeId fallback_peer;              // one of them
  std::string fallback_reason;
  bool is_unencrypted = false;
  std::uint32_t quic_loss_permille = 0;  // see net::LossMeter

  bool operator==(const LaneStatus&) const = default;
};

}  // namespace predastore::cluster
