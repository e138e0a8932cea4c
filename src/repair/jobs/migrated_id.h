#pragma once

#include <optional>

#include "model/ids.h"
#include "model/layout.h"

// The ObjectID of a part that a migration has rewritten:
//
//   lineage:16 "MIGR" dataShards:u8 parityShards:u8 random:10
//
// The lineage is the first half of the previous id, so all encodings of the same bytes share it,
// across any number of migrations. Every shard record contains the id. Metadata that is older than
// a migration can therefore find and decode the rewritten shards (maintenance/relinker.h).
namespace predastore::repair {

// `random` is a new ObjectID, which makes the result unique.
ObjectId migrated_id(const ObjectId& previous, RsConfig rs, const ObjectId& random);

// None if the id is not the result of migrated_id().
std::optional<RsConfig> migrated_scheme(const ObjectId& id);

// The lowest id with the same lineage.
ObjectId lineage_of(ObjectId id);

}  // namespace predastore::repair
