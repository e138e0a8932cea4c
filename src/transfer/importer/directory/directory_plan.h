#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "env/random.h"
#include "importer/control/space.h"

// Examines MinIO's drives before a node exists. The functions block, and write nothing.
namespace predastore::importer {

// Something that an import would lose.
struct Obstacle {
  std::string subject{};  // printable: a version, a bucket's setting or an identity
  std::string detail{};   // the cause and the alternative
};

struct DirectoryPlan {
  std::vector<std::string> buckets{};  // those whose import can start
  bool has_identities = false;         // import_iam() can read them
  bool has_root_keys = false;          // pass the root user to import_iam()
  std::uint64_t versions = 0;          // including delete markers
  std::uint64_t bytes = 0;
  std::uint64_t stored_bytes = 0;  // on all drives of the destination
  std::uint64_t obstacle_count = 0;
  std::vector<Obstacle> obstacles{};  // the first 100
  std::vector<std::string> notes{};   // what loses nothing, such as a missing drive
  std::string fingerprint{};          // as of fingerprint_directories()
};

struct DirectoryPlanOptions {
  SpaceModel space{};
  std::string root_user{};          // MinIO's
  std::set<std::string> targets{};  // the notification targets that the node will have
  bool has_master_key = true;       // the node will have one
  bool reads_data = true;           // false: checks the sizes of the shards, but not their hashes
  // Called for each key and each MiB. False ends the plan with Cancelled.
  std::function<bool(const DirectoryPlan& so_far)> on_progress{};
};

// Whether MinIO has formatted this directory, in any format.
bool is_minio_drive(const std::string& path);

// Assumes a new cluster with the MinIO profile. Fails if nothing can be imported: an unknown
// format, too few drives, or drives of several deployments.
Result<DirectoryPlan> plan_directories(const std::vector<std::string>& paths,
                                       const DirectoryPlanOptions& options, Random& random);

// A digest of all versions with their metadata, the bucket settings and the identities. MinIO's
// housekeeping does not change it. It reads the metadata of every object.
Result<std::string> fingerprint_directories(const std::vector<std::string>& paths);

}  // namespace predastore::importer
