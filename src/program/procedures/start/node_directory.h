#pragma once

#include <string>

namespace predastore::procedures {

// Whether the directory has a configuration or is a drive.
bool holds_node(const std::string& directory);
// DIR/.predastore on a volume that was converted from MinIO, and otherwise DIR.
std::string node_directory_in(const std::string& directory);

}  // namespace predastore::procedures
