#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct PoolInfo {
  std::string name{};
  std::uint32_t nodes = 0;   // In the pool's ring.
  std::uint32_t drives = 0;  // This and the bytes include only nodes that are up.
  // One of: node, drive. Each shard of a chunk is on a different one.
  std::string placement{};
  std::uint64_t raw_bytes = 0;
  std::uint64_t raw_used_bytes = 0;
  std::vector<std::string> schemes{};        // Of stored and new objects, as DATA+PARITY.
  std::optional<std::string> overflow{};     // The pool that takes writes while this one is full.
  bool new_buckets = false;                  // Whether new buckets start in this pool.
  std::uint64_t buckets = 0;                 // The buckets that select this pool.
  std::vector<std::string> classes{};        // The storage classes that select this pool.
  std::uint64_t drive_bytes_per_second = 0;  // The speed that repair and jobs assume.
};
BOOST_DESCRIBE_STRUCT(PoolInfo, (),
                      (name, nodes, drives, placement, raw_bytes, raw_used_bytes, schemes, overflow,
                       new_buckets, buckets, classes, drive_bytes_per_second))

struct PoolList {
  std::vector<PoolInfo> pools{};  // Those with drives: `default`, and then by name.
};
BOOST_DESCRIBE_STRUCT(PoolList, (), (pools))

struct PoolRequest {
  std::optional<std::string> overflow{};  // A pool, or `none`.
  bool new_buckets = false;               // Makes new buckets start in this pool.
  bool force = false;                     // Accepts a pool that tolerates fewer node failures.
  // Of one drive; at least 1 MiB. With 0, the setting of the cluster applies.
  std::optional<std::uint64_t> drive_bytes_per_second{};
};
BOOST_DESCRIBE_STRUCT(PoolRequest, (), (overflow, new_buckets, force, drive_bytes_per_second))

inline constexpr Endpoint<Empty, PoolList> kListPools{"GET", "/v1/pools"};
inline constexpr Endpoint<PoolRequest, PoolList> kSetPool{"POST", "/v1/pools/{name}"};

}  // namespace predastore::admin::api
