#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "env/environment.h"
#include "model/ids.h"
#include "model/pool.h"

namespace predastore::shard {

// At most this many drives a node, so that each has its part of the node's memory.
inline constexpr std::size_t kDrivesMax = 32;

// What a drive says of itself, in `drive.id` in its directory:
// docs/internals/formats/drive_identity.md.
struct DriveIdentity {
  ClusterId cluster;
  NodeId node;
  DriveId drive;
  std::string place;  // where it was when it was made; for people
  Pool pool{};
};
// How layouts and messages name a drive.
ShortDriveId short_id(const DriveId& drive);
std::string encode_drive_identity(const DriveIdentity& identity);
// Corruption; Unsupported when it is of a version that is not known. The form of the first version,
// the id alone, gives a zero cluster and node.
Result<DriveIdentity> decode_drive_identity(std::string_view text);

// What a node knows of its drives, in `drives.list` in its data directory.
struct KnownDrive {
  DriveId id;
  std::string place;
  // Made new in the place of another, or come back after it was given up: what the metadata says
  // is on it need not be there.
  bool is_unreconciled = false;
  Pool pool{};
};
struct DriveList {
  ClusterId cluster;
  NodeId node;
  std::vector<KnownDrive> drives;
  std::vector<KnownDrive> lost;  // given up; the latest last
  // The metadata beside it has copies on drives. A build that knows of none would go on without
  // them, and they would be old without anybody knowing; so it is not to understand this list.
  bool has_copies = false;
};
std::string encode_drive_list(const DriveList& list);
Result<DriveList> decode_drive_list(std::string_view text);  // Corruption, Unsupported

// Where the drives of a node were last seen. Every drive stores it in `drives.map`, so that any
// drive is enough to find the others and to recognize a disk that is not mounted.
struct DriveMap {
  ClusterId cluster;
  NodeId node;
  std::uint64_t generation = 0;      // incremented with every change; the highest one is current
  std::uint64_t files_checksum = 0;  // of the saved configuration and keys
  std::map<std::string, DriveId> drives;  // by absolute directory; a zero id is unknown
  std::set<std::string> mount_points;     // of the drives and the data directory
  std::map<DriveId, Pool> pools{};        // without the drives of the default pool

  Pool pool_of(const DriveId& drive) const {
    return pools.contains(drive) ? pools.at(drive) : Pool{};
  }
  friend bool operator==(const DriveMap&, const DriveMap&) = default;
};
inline constexpr const char* kDriveMapFile = "drives.map";
std::string encode_drive_map(const DriveMap& map);
Result<DriveMap> decode_drive_map(std::string_view text);  // Corruption, Unsupported

// InvalidArgument if a drive belongs to another cluster or node, or appears twice. Each `place` is
// the path at which the drive was found.
Result<void> check_drive_owners(ClusterId cluster, NodeId node,
                                const std::vector<DriveIdentity>& found);

struct DrivePlace {
  std::string directory;
  // How the list calls it: the path as it is configured.
  std::string place;
  FileSystem* files = nullptr;  // with which it is looked at; none: those of the environment
  // Labels a drive when it is added. A drive in use keeps its pool, and so does its replacement.
  std::optional<Pool> pool{};
  bool needs_identity = false;  // without one, the claim fails instead of creating a drive
};

// One drive as it was found at start.
struct ClaimedDrive {
  DriveId id;
  DrivePlace at;
  Pool pool;
  bool is_unreconciled = false;
  // Why it does not take part (its directory cannot be read or made); empty when it does.
  std::string problem;
  std::shared_ptr<void> lock;  // that no other process uses it; may be none
};

struct DriveClaim {
  std::vector<ClaimedDrive> drives;  // in the order of the places
  DriveList list;                    // as it was stored
};

// Says which drive is in which place, makes new ones where there is none, and stores what is known.
// Order of writes: identities of new drives, then the list; only then may anything be stored on
// them. Refuses (InvalidArgument, with what to do) a drive of another cluster or node, one that
// is there twice, and one that another process uses
// (before anything is written to it). A drive that is known and gone is
// given up, whatever is there in its place is a new one that is to be reconciled. `in_use`: drives
// that this process has claimed already and keeps.
Task<Result<DriveClaim>> claim_drives(Environment env, ClusterId cluster, NodeId node,
                                      std::string list_path, std::vector<DrivePlace> places,
                                      std::vector<KnownDrive> in_use = {}, bool has_copies = false);

}  // namespace predastore::shard
