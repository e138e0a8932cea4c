#pragma once

#include "volume/volume.h"

namespace predastore::volume {

// A tree whose subdirectories are buckets, and whose files and empty directories are objects.
// MinIO's `fs` format adds metadata in .minio.sys. Unauthorized within an excluded directory.
Result<VolumePtr> open_file_volume(ReadOnlyTree tree, std::string deployment);

// Adds the metadata of an fs.json to a version that has its size.
Result<void> apply_fs_json(std::string_view text, Version& version);

std::string ascii_lowercase(std::string text);

}  // namespace predastore::volume
