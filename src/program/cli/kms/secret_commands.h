#pragma once

#include <string>

#include "cli/command.h"
#include "config/config.h"

namespace predastore::cli {

void add_secret_commands(Command& root);

// Lets the recovery secret restore the CA in `directory`, which the server may be unable to read.
// Does nothing without its key or a confirmed secret, and prints a warning if it fails.
void add_ca_to_recovery_kit(const node::Config& config, const std::string& directory);

}  // namespace predastore::cli
