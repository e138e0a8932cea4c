#pragma once

#include "copy/source/source.h"
#include "volume/volume.h"

// Converts the versions of a volume to those of a source.
namespace predastore::copy {

// With its obstacle and its losses. Blocks, because it checks that the shards exist.
SourceVersion listed_version(const SourceBucket& bucket, const std::string& key,
                             const volume::Version& stored);
// Unsupported if it cannot be imported.
Result<VersionDetails> stored_details(const SourceBucket& bucket, const volume::Version& stored);
// Blocks. Conflict if the volume no longer has the listed version.
Result<volume::Version> load_listed(const volume::Volume& drives, const std::string& bucket,
                                    const SourceVersion& listed);

}  // namespace predastore::copy
