#pragma once

#include <list>
#include <mutex>

#include "copy/source/source.h"
#include "volume/volume.h"

// Converts the versions of a volume to those of a source.
namespace predastore::copy {

// With its obstacle and its losses. Blocks, because it checks that the shards exist.
SourceVersion listed_version(const SourceBucket& bucket, const std::string& key,
                             const volume::Version& stored, bool checks_shards = true);
// Unsupported if it cannot be imported.
Result<VersionDetails> stored_details(const SourceBucket& bucket, const volume::Version& stored);

// Loads listed versions. One file describes all versions of a key, so it keeps the last long
// histories until the drives are opened again. Thread-safe.
class VersionLoader {
 public:
  // Blocks. Conflict if the volume no longer has the listed version.
  Result<volume::Version> load(const volume::VolumePtr& drives, const std::string& bucket,
                               const SourceVersion& listed);

 private:
  struct History {
    volume::VolumePtr drives;
    std::string path;
    std::map<std::string, volume::Version> by_id{};
  };

  std::optional<volume::Version> find(const volume::VolumePtr& drives, const std::string& bucket,
                                      const SourceVersion& listed);

  std::mutex mutex_;
  std::list<History> histories_;  // newest first
};

}  // namespace predastore::copy
