#pragma once

#include <string>

#include "base/result.h"

namespace predastore::procedures {

// Where the Debian package has a node: docs/guides/install.md.
inline constexpr const char* kInstalledDirectory = "/etc/predastore";
inline constexpr const char* kInstalledConfig = "/etc/predastore/predastore.toml";
inline constexpr const char* kInstalledData = "/var/lib/predastore";

// The service does not run as root, who configures it. So the files of a node get the owner of
// their directory; but what only operators need stays with root: ca.key and operator.key.
Result<void> give_to_service(const std::string& directory);

}  // namespace predastore::procedures
