#pragma once

#include <cstdint>

#include "shard/store/shard_store.h"

namespace predastore::shard {

// One read of the scrub, and the load that it competes with.
struct ScrubStep {
  std::uint64_t size_bytes = 0;
  Duration duration{};
  std::uint64_t drive_used_bytes = 0;
  bool has_priority = false;
  bool is_drive_busy = false;  // with other reads or writes of shards
  bool has_clients = false;    // on this node
  bool is_burst = false;       // a periodic pass may read ahead of its schedule
};

// A periodic pass reads burst_bytes() in every interval, and then lets the disk sleep.
Duration burst_interval(const ShardStoreOptions& options);
std::uint64_t burst_bytes(std::uint64_t drive_used_bytes, const ShardStoreOptions& options);

// How long the scrub waits before its next read. Pure.
Duration pause_after(const ScrubStep& step, const ShardStoreOptions& options);

}  // namespace predastore::shard
