#pragma once

#include "admin/api/endpoint.h"

namespace predastore::admin::api {

struct StorageClass {
  std::string name{};
  std::string rs{};  // DATA+PARITY, or `default` for the scheme of the bucket.
  // One of: default, none, lz4, snappy, zstd. The default is the compression of the bucket.
  std::string compression{};
  std::optional<std::string> pool{};  // Absent for the pool of the bucket.
};
BOOST_DESCRIBE_STRUCT(StorageClass, (), (name, rs, compression, pool))

struct StorageClassList {
  std::vector<StorageClass> classes{};  // All classes that clients can use.
};
BOOST_DESCRIBE_STRUCT(StorageClassList, (), (classes))

// At least one field must be present.
struct SetStorageClass {
  std::optional<std::string> rs{};  // Such as 3+2, or `default`. Rejected if the ring is too small.
  std::optional<std::string> compression{};  // One of: default, none, lz4, snappy, zstd.
  std::optional<std::string> pool{};         // A pool, or `none` for that of the bucket.
  std::optional<bool> force{};               // Accepts a pool that tolerates fewer node failures.
};
BOOST_DESCRIBE_STRUCT(SetStorageClass, (), (rs, compression, pool, force))

inline constexpr Endpoint<Empty, StorageClassList> kListClasses{"GET", "/v1/classes"};
inline constexpr Endpoint<SetStorageClass, StorageClass> kSetClass{"POST", "/v1/classes/{name}"};
inline constexpr Endpoint<Empty, StorageClass> kResetClass{"DELETE", "/v1/classes/{name}"};

}  // namespace predastore::admin::api
