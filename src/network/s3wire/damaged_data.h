#pragma once

namespace predastore::s3 {

// The message of GetObject's InternalError if too few intact shards exist, even with those on
// unreachable nodes. Standbys of other releases recognize it, so it must not change.
inline constexpr const char* kDamagedDataMessage = "The stored data of the object is damaged.";

}  // namespace predastore::s3
