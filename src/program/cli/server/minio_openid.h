#pragma once

#include "cli/server/variables.h"
#include "config/config.h"

namespace predastore::cli {

// Reads MINIO_IDENTITY_OPENID_*. Earlier releases ignored them, so invalid ones only log a warning.
void load_minio_openid(Variables& variables, node::StartupOptions& startup);

}  // namespace predastore::cli
