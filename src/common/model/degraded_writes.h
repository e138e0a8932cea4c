#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "model/layout.h"

namespace predastore {

// What a client write does if only K nodes can store its chunk. The numbers are transmitted.
enum class DegradedWrites : std::uint8_t {
  protect = 0,  // uses the narrowed scheme
  allow = 1,    // stores K shards, if the write quorum permits that
  reject = 2,
};

inline std::string_view name_of(DegradedWrites policy) {
  if (policy == DegradedWrites::protect) return "protect";
  return policy == DegradedWrites::allow ? "allow" : "reject";
}

inline std::optional<DegradedWrites> parse_degraded_writes(std::string_view text) {
  for (const auto policy :
       {DegradedWrites::protect, DegradedWrites::allow, DegradedWrites::reject}) {
    if (text == name_of(policy)) return policy;
  }
  return std::nullopt;
}

// The scheme that keeps one spare shard on K nodes: (K - 1) + 1. None if there is no such scheme.
inline std::optional<RsConfig> narrowed(RsConfig rs) {
  if (rs.data_shards < 2 || rs.parity_shards == 0) return std::nullopt;
  return RsConfig{static_cast<std::uint8_t>(rs.data_shards - 1), 1};
}

}  // namespace predastore
