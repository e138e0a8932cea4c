#pragma once

#include "cli/access/access_options.h"

// These commands list the keys that their subject has created, or disable them with --derived.
namespace predastore::cli {

void run_as_key_disable(AccessCommand command);
void run_as_user_disable(AccessCommand command);
void run_as_user_rm(AccessCommand command);
void run_as_role_revoke(AccessCommand command);

}  // namespace predastore::cli
