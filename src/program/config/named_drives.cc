// The drives of a node, wherever the configuration names them.
#include <fmt/format.h>

#include "config/config.h"

namespace predastore::node {

std::string drive_list_of(const Config& config) { return config.data_dir + "/drives.list"; }

// With fewer drives nobody could tell which copy is the newest when one is gone.
std::uint32_t copies_for(RsConfig rs, std::size_t drive_count) {
  return drive_count < 3 ? 1 : 1U + rs.parity_shards;
}

std::vector<DriveEntry> drives_of(const Config& config) {
  if (!config.drives.empty()) return config.drives;
  std::vector<DriveEntry> drives;
  for (std::uint32_t i = 0; i < config.drive_count; ++i) {
    const std::string place = fmt::format("drives/{}", i);
    drives.push_back({config.data_dir + "/" + place, place, config.drive_capacity_bytes});
  }
  return drives;
}

}  // namespace predastore::node
