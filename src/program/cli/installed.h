#pragma once

#include <optional>
#include <string>

#include "base/result.h"

namespace predastore::cli {

// Where the Debian package has a node: docs/guides/install.md.
inline constexpr const char* kInstalledDirectory = "/etc/predastore";
inline constexpr const char* kInstalledConfig = "/etc/predastore/predastore.toml";
inline constexpr const char* kInstalledData = "/var/lib/predastore";

// The configuration file that PREDASTORE_CONFIG or PREDASTORE_DIR selects.
std::optional<std::string> config_from_environment();

// The service does not run as root, who configures it. So the files of a node get the owner of
// their directory; but what only operators need stays with root: ca.key and operator.key.
Result<void> give_to_service(const std::string& directory);

// Gives `replacement` the mode and, where permitted, the owner and group of `original`, so that the
// service can still read the file. Does nothing if `original` does not exist.
Result<void> inherit_permissions(const std::string& replacement, const std::string& original);

// Checks the "host:port" of a new node on this machine. Rejects a name that resolves to a
// loopback address, and prints a warning if this machine does not have the address yet.
Result<void> check_new_node_address(const std::string& address, const std::string& directory);

// Whether start_node() can start the node of this configuration.
bool is_run_by_systemd(const std::string& config_file);

// Enables and starts the service of the package where systemd runs, if `config_file` is the one
// that it reads. False: it has said how the node is started instead.
Result<bool> start_node(const std::string& config_file, bool is_wanted);

}  // namespace predastore::cli
