#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/layout.h"
#include "model/storage_class.h"

// Each pool has one current ring, and all rings share the epoch counter. The ring of `default`
// names every member of the cluster; the others name those with a drive in their pool.
namespace predastore::meta {

// What the cluster has decided for its pools.
struct PoolDefaults {
  bool is_automatic = false;       // the configuration names no scheme, so each pool has its own
  std::set<Pool> mirrored{};       // 2+1 would reduce their usable capacity
  std::optional<Pool> bypassed{};  // takes new buckets again when it allows parity

  // The automatic scheme of the ring's pool.
  RsConfig scheme_of(const RingRecord& ring) const;
  // The scheme of data that has `rs` elsewhere and enters the ring's pool: that of the pool, unless
  // `rs` fits and is not one of 1+0, 1+1 and 2+1. Without `is_automatic`, always `rs`.
  RsConfig for_bucket(const RingRecord& ring, RsConfig rs) const;
  // As for_bucket(), but keeps as much of the parity of `rs` as the pool can hold.
  RsConfig for_class(const RingRecord& ring, RsConfig rs) const;
  // Never has less parity than `rs`, even if the result does not fit.
  RsConfig for_overflow(const RingRecord& ring, RsConfig rs) const;
  friend bool operator==(const PoolDefaults&, const PoolDefaults&) = default;
};

// Accompanies the ring of `default`.
struct Pools {
  std::vector<RingRecord> rings{};  // of the other pools, by name
  std::map<Pool, Pool> overflow{};  // where chunks go while a pool is full; has no cycle
  Pool of_new_buckets{};
  RingEpoch last_epoch{};  // of any ring; zero if there never was a second pool
  // The stored chunks, including those that await garbage collection. No count is 0.
  std::map<Pool, std::map<RsConfig, std::uint64_t>> chunks{};
  PoolDefaults defaults{};
  bool is_chosen = false;  // an operator has set `of_new_buckets`

  // Null if the pool does not exist.
  const RingRecord* find(const RingRecord& default_ring, Pool pool) const;
  // `default` comes first, and is omitted if only other pools have drives.
  std::vector<RingRecord> all(const RingRecord& default_ring) const;
  // The pools that take the overflow of `pool`, in order.
  std::vector<Pool> overflow_of(Pool pool) const;
};

// Only what is given changes.
struct PoolChange {
  Pool pool{};
  bool sets_overflow = false;
  std::optional<Pool> overflow{};
  bool takes_new_buckets = false;
  std::optional<PoolDefaults> defaults{};  // set by the cluster, never by an operator
};

// Nodes that may hold chunks.
std::size_t holder_count(const RingRecord& ring);
// How many shards of a chunk the ring can hold: nodes, or their drives in a ring by drive.
std::size_t place_count(const RingRecord& ring);

// Where and how new chunks are written.
struct Selection {
  Pool pool{};
  RsConfig rs{};
  friend auto operator<=>(const Selection&, const Selection&) = default;
};
// What a class requests for the objects of a bucket. It may not fit.
Selection requested_selection(const RingRecord& default_ring, const Pools& pools, Selection bucket,
                              const StorageClass& storage_class);
// What it gets. Without automatic schemes, a class without a scheme has that of the bucket. If that
// is too wide for the `places` of its pool, it loses data shards, and parity only if one is left.
Selection selection_of(Selection bucket, const StorageClass& storage_class, std::size_t places);
Selection selection_of(const RingRecord& default_ring, const Pools& pools, Selection bucket,
                       const StorageClass& storage_class);

// Each with one user, such as "the bucket photos".
using Selections = std::map<Selection, std::string>;
// What buckets and storage classes write, without overflow.
Selections selections_of(const RingRecord& default_ring, const Pools& pools,
                         const std::vector<BucketRecord>& buckets,
                         const std::vector<StorageClass>& classes);
// What `selections` write while their pools are full.
Selections overflow_selections(const RingRecord& default_ring, const Pools& pools,
                               const Selections& selections);
Selections added_selections(const Selections& before, Selections after);

// Conflict, with advice, if `ring` is too small for a selection or a stored chunk of its pool, or
// for the overflow into it.
Result<void> check_ring_fits(const RingRecord& ring, const Pools& pools,
                             const Selections& selections);
// Conflict if an overflow from `source` to `target` would lead back to `source`.
Result<void> check_no_cycle(const Pools& pools, Pool source, Pool target);
// NotFound, with advice, if the pool has no drives.
Result<void> check_pool_exists(const RingRecord& default_ring, const Pools& pools, Pool pool);
// The same for each selection, and Conflict if its scheme does not fit.
Result<void> check_selections(const RingRecord& default_ring, const Pools& pools,
                              const Selections& selections);

}  // namespace predastore::meta
