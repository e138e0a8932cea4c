#include "procedures/start/node_directory.h"

#include "drives/saved_files.h"
#include "env/config_files.h"
#include "features/import/minio_volumes.h"

namespace predastore::procedures {

bool holds_node(const std::string& directory) {
  return host_files().exists(directory + "/" + drives::kHomeConfigFile) ||
         host_files().exists(directory + "/drive.id");
}

std::string node_directory_in(const std::string& directory) {
  const std::string converted = directory + "/" + features::kConvertedDirectory;
  return holds_node(directory) || !host_files().exists(converted) ? directory : converted;
}

}  // namespace predastore::procedures
