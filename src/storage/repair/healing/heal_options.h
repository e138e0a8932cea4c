#pragma once

#include <cstddef>
#include <cstdint>

#include "env/clock.h"

namespace predastore::meta {
class RepairFeed;
}

namespace predastore::repair {

struct HealOptions {
  Duration interval = 1s;           // between rounds that had nothing to do
  Duration round_max = 30s;         // after which new work is considered
  std::size_t list_max = 20'000;    // chunks held in memory, the most urgent ones
  std::uint32_t page_items = 1000;  // of the queue, read at a time
  std::size_t at_once = 2;          // chunks per node; more if it has many drives
  Duration retry_min = 1s;          // of a chunk that could not be repaired
  Duration retry_max = 60s;
  Duration chunk_timeout = 150s;  // longer than a node gives itself for one
  Duration call_timeout = 10s;
  // Of the local replica; outlives the healer. Without it, every round reads the whole queue.
  meta::RepairFeed* feed = nullptr;
};

}  // namespace predastore::repair
