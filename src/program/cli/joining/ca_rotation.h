#pragma once

#include "cli/command.h"

namespace predastore::cli {

// `cert rotate`: the steps that move a running node to another CA.
void add_ca_rotation_command(Command& cert);

}  // namespace predastore::cli
