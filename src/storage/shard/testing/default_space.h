#pragma once

#include "shard/store/shard_store.h"

namespace predastore::shard::testing {

// The settings of a node with the default configuration.
inline void use_default_space_rules(ShardStoreOptions& options) {
  options.near_full_share = 0.85;
  options.full_share = 0.95;
  options.reserve_bytes = kDriveReserveBytes;
  options.has_automatic_file_size = true;
}

}  // namespace predastore::shard::testing
