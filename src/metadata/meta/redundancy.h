#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "meta/client/client.h"
#include "model/layout.h"

// Data that has all its shards, but not the scheme or the zones that it should have. Apply keeps
// one list for each.
namespace predastore::meta {

// A key with a version or an upload that was written with a narrowed scheme, or to another pool.
struct Conversion {
  std::string bucket;
  Incarnation incarnation;
  std::string key;
  std::uint64_t sequence = 0;   // increases with each such write
  std::uint32_t width = 0;      // of the intended scheme
  std::string cursor;           // continues a listing after this entry
  Pool pool{};                  // the intended one
  bool has_overflowed = false;  // a chunk is in another pool
};

Task<Result<std::vector<Conversion>>> fetch_conversions(Client* client, std::string after,
                                                        std::uint32_t max_entries,
                                                        Instant deadline);
// Removes the entry, unless the key was queued again since it was fetched.
Task<Result<void>> finish_conversion(Client* client, Conversion conversion, Instant deadline);

// Chunks with more shards in one zone than ring::zone_limit(), in the order of their keys.
Task<Result<std::vector<ChunkLayout>>> fetch_misplaced(Client* client, std::string after,
                                                       std::uint32_t max_entries, Instant deadline);
// Compares the next stored layouts with the current ring. AlreadyExists: all have been compared.
Task<Result<void>> check_placement(Client* client, std::uint32_t layouts_max, Instant deadline);

}  // namespace predastore::meta
