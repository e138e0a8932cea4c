#pragma once

#include <string>

#include "cli/cluster/admin_call.h"

// The commands that read or write a keyring file. Each returns its exit code.
namespace predastore::cli {

// `file` is "-" for standard output or input.
int export_keyring(const ClusterChoice& cluster, const std::string& file);
int import_keyring(const ClusterChoice& cluster, const std::string& file);
// Needs no cluster.
int generate_keyring(const std::string& file);

}  // namespace predastore::cli
