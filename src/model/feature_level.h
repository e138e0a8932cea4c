#pragma once

#include <cstdint>

namespace predastore {

// What the nodes of a cluster may use with each other: on the wire, in the metadata log and on
// disk. A cluster's level is replicated. It rises only when all of its nodes know the next one, and
// never falls. Everything new between nodes asks first whether the cluster has reached its level;
// below it, nodes behave exactly as the builds before did, so that all replicas agree and an old
// log replays as it was. docs/compatibility.md lists what each level brought.
enum class FeatureLevel : std::uint32_t {
  first = 1,   // every build up to commit 1a3e147, which knew no levels
  second = 2,  // the first one that is counted
  third = 3,
  fourth = 4,
  fifth = 5,
  sixth = 6,
};

inline constexpr FeatureLevel kBuildFeatureLevel = FeatureLevel::sixth;  // the highest known here

}  // namespace predastore
