#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "procedures/package.h"

namespace predastore::cli {

// The configuration file that PREDASTORE_CONFIG or PREDASTORE_DIR selects.
std::optional<std::string> config_from_environment();

// Checks the "host:port" of a new node on this machine. Rejects a name that resolves to a
// loopback address, and prints a warning if this machine does not have the address yet.
Result<void> check_new_node_address(const std::string& address, const std::string& directory);

// Whether start_node() can start the node of this configuration.
bool is_run_by_systemd(const std::string& config_file);

// Enables and starts the service of the package where systemd runs, if `config_file` is the one
// that it reads. False: it has said how the node is started instead.
Result<bool> start_node(const std::string& config_file, bool is_wanted);

}  // namespace predastore::cli
