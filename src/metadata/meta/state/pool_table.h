#pragma once

#include <memory>

#include "meta/pools.h"
#include "meta/queries.pb.h"
#include "meta/state/state.h"

// System.pools, which is absent until a cluster gets its second pool.
namespace predastore::meta {

// Zero if the pool does not exist.
RingEpoch current_epoch(const pb::System& system, Pool pool);
bool is_current_epoch(const pb::System& system, std::uint32_t epoch);
std::uint32_t last_ring_epoch(const pb::System& system);
inline bool has_pools(const pb::System& system) { return !system.pools().current().empty(); }
// Makes `ring` the current ring of its pool. A ring without slots removes the pool.
void set_current_ring(pb::System& system, const RingRecord& ring);
// Null if the pool does not exist. Not for a ring of this command, which may yet be rolled back.
std::shared_ptr<const ring::Ring> current_ring(State& state, const pb::System& system, Pool pool);

// See PoolDefaults::for_bucket(). `rs` is the bucket's scheme before it enters the pool.
RsConfig load_bucket_scheme(State& state, const pb::System& system, Pool pool, RsConfig rs);
// As selection_of(), but reads only the ring of the class.
Selection load_selection(State& state, const pb::System& system, Selection bucket,
                         const StorageClass& storage_class);

Result<PoolDefaults> from_message(const pb::PoolDefaults& message);
pb::PoolsAnswer load_pools(State& state, const pb::System& system);
Result<Pools> from_message(const pb::PoolsAnswer& message);

}  // namespace predastore::meta
