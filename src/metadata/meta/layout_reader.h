#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

namespace predastore::meta {

// What many chunks are at one read point, and what the sweep goes by.
struct NamedLayouts {
  std::vector<ChunkLayout> layouts;  // of the keys that have one, in order; those of garbage, too
  WriteEpoch write_epoch;
  std::uint64_t write_epochs = 0;  // G
  bool is_sweep_off = true;
};
inline constexpr std::size_t kLayoutsOfMax = 4096;  // keys of one layouts_of

// Where chunks are that are known by their keys: for readers of objects, and for repair.
class LayoutReader : public virtual Client {
 public:
  // At one read point; at most kLayoutsOfMax keys (chunk_key()).
  Task<Result<NamedLayouts>> layouts_of(std::vector<std::string> chunk_keys, Instant deadline);
};

}  // namespace predastore::meta
