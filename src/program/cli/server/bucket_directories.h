#pragma once

#include <string>
#include <vector>

#include "cli/server/server_settings.h"

// Setups for MinIO create a bucket with `mkdir DIR/NAME`. The directory only declares the bucket:
// its objects are not stored there. DIR/data also becomes the data directory of a new node.
namespace predastore::cli {

// The sorted names of the subdirectories that declare a bucket. None unless the setup is for MinIO.
std::vector<std::string> find_bucket_directories(const ServerSettings& settings,
                                                 const std::string& directory);
// Adds those of a node to Config::startup, without the directories that the node uses.
void declare_bucket_directories(const ServerSettings& settings, node::Config& config);

}  // namespace predastore::cli
