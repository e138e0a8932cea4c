#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kv/kv.h"
#include "model/feature_level.h"
#include "model/ids.h"
#include "model/layout.h"

// The state of the metadata as it goes into a backup and comes back out of one
// (docs/internals/formats/metadata_backup.md).
namespace predastore::meta {

struct StateSummary {
  ClusterId cluster;
  std::uint64_t index = 0;  // of the last entry that was applied
  std::uint64_t term = 0;
  std::uint64_t object_count = 0;
  FeatureLevel level = FeatureLevel::first;
  std::string level_build;        // that brought the level; empty at the first
  std::vector<NodeRecord> nodes;  // those that have departed included
};
// Unsupported: it is of a later build. Blocks.
Result<StateSummary> summary_of(kv::KeyValueStore& store);

// Settings of a cluster that was restored. The first says from when the backup is; each node adds
// what it has found on its drives (repair/maintenance/adopter.h).
inline constexpr const char* kRestoreSettings = "restore/";
inline constexpr const char* kRestoredFrom = "restore/from";  // milliseconds since 1970

// What a record of a backup becomes in the state that is restored. Since the backup was made the
// cluster has gone on: drives hold shards of later write epochs and generations, and nodes may
// remember sessions. So all of these counters jump beyond whatever was given out since.
//
//   write epoch   later than every stamp on a drive, so that no new commit looks older than an
//                 orphan, and every upload that was under way is refused
//   generations   of layouts: higher than of any shard, or a store would refuse to have a shard
//                 rebuilt
//   sessions      none is known any more, and new ones get numbers that nobody had
//   sweep         off: what was written since has no names
//   state hash    begins anew
//
// None: the record is left out.
Result<std::optional<std::string>> restored_value(kv::Family family, std::string_view key,
                                                  std::string_view value);
std::vector<kv::Family> families_changed_by_restore();

// A record that is added: a setting.
kv::Operation setting_record(std::string_view name, std::string value);

}  // namespace predastore::meta
