#pragma once

#include <cstddef>
#include <cstdint>

#include "shard/store/shard_store.h"

namespace predastore::shard {

// Turns the budgets of a node with one drive into those of each of `drive_count` drives. With
// enough memory, more drives get more memory in total. `memory_limit_bytes` is 0 if unknown.
void divide_budgets(ShardStoreOptions& options, std::size_t drive_count,
                    std::uint64_t memory_limit_bytes);

}  // namespace predastore::shard
