#pragma once

#include <string_view>

namespace predastore {

// How nodes transfer shard data. The setting is absent in most clusters, which means QUIC.
inline constexpr std::string_view kBulkOverQuic = "quic";
inline constexpr std::string_view kBulkOverTcp = "tcp";
inline constexpr std::string_view kBulkOverUnencryptedTcp = "tcp-unencrypted";

constexpr bool is_bulk_transport(std::string_view text) {
  return text == kBulkOverQuic || text == kBulkOverTcp || text == kBulkOverUnencryptedTcp;
}

inline constexpr std::string_view kUnencryptedLaneRisk =
    "anyone on the network path between nodes can read, forge and overwrite object data";

}  // namespace predastore
