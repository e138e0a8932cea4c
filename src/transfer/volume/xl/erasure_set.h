#pragma once

#include "volume/volume.h"

namespace predastore::volume {

struct Drive {
  std::shared_ptr<const ReadOnlyTree> tree;
  bool is_healing = false;  // it replaces a failed drive, so a missing file proves nothing
};

struct ErasureSet {
  std::size_t size = 0;  // including missing drives
  std::vector<Drive> drives{};

  // An acknowledged write has reached more than half of the drives.
  bool sees_all_writes(std::size_t drive_count) const { return 2 * drive_count >= size; }

  // The versions in `path`/xl.meta that the drives agree on, newest first. One that they can
  // neither confirm nor deny has an obstacle. See Volume::load_key().
  Key load_versions(const std::string& path, std::string_view id) const;
};

}  // namespace predastore::volume
