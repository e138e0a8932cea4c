#pragma once

#include <optional>

#include "model/ids.h"
#include "model/layout.h"

// The ObjectID of a part that a migration has rewritten:
//
//   lineage:16 "MIGR" dataShards:u8 parityShards:u8 random:10   from a hashed id
//   lineage:20 "MIG2" dataShards:u8 parityShards:u8 random:6    from an ordered id
//
// The lineage is the start of the previous id, so all encodings of the same bytes share it,
// across any number of migrations. Every shard record contains the id. Metadata that is older than
// a migration can therefore find and decode the rewritten shards (maintenance/relinker.h).
// An ordered id needs the longer lineage because only 2 of its first 16 bytes are random.
namespace predastore::repair {

// `random` is a new ObjectID, which makes the result unique.
ObjectId migrated_id(const ObjectId& previous, const BucketRecord& bucket, const ObjectId& random);

// None if the id is not the result of migrated_id().
std::optional<RsConfig> migrated_scheme(const ObjectId& id);

// Whether `migrated` is a migrated id that holds the same bytes as `id`.
bool is_relative(const ObjectId& id, const ObjectId& migrated);

// The first 16 bytes, padded with zeros. All relatives share it, but unrelated ids may too.
ObjectId lineage_of(ObjectId id);

}  // namespace predastore::repair
