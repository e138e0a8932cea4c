#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands.h"
#include "procedures/node_files.h"

namespace predastore::cli {

// Options of `cluster init` that other commands share.
void add_address_options(Command& command, procedures::NodeAddress& address);
void add_pool_option(Command& command, std::vector<std::string>& items);
void add_start_option(Command& command, bool& is_started);
void add_bulk_transport_option(Command& command, std::optional<std::string>& transport);

// What S3 clients take from their environment, as a command of the shell.
std::string client_environment(const node::Config& config, const node::RootKey& key);

// Not an error, because existing scripts may use any name.
void warn_of_unusual_node_name(const std::string& name);

}  // namespace predastore::cli
