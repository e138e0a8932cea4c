#pragma once

#include "base/result.h"
#include "config/config.h"

namespace predastore::cli {

// If the process runs as root, permanently switches it to the owner of the node's files. The
// server could not open files that root has created.
Result<void> become_server_user(const node::Config& config);

}  // namespace predastore::cli
