#pragma once

#include "cli/server/variables.h"
#include "config/config.h"

namespace predastore::cli {

// Turns MINIO_NOTIFY_WEBHOOK_* into targets, except those that the apply file declares. Earlier
// releases ignored these variables, so an invalid target is only logged.
void load_minio_webhooks(Variables& variables, node::StartupOptions& startup);

}  // namespace predastore::cli
