#pragma once

#include "cli/command.h"
#include "cli/recovery/adoption.h"

namespace predastore::cli {

// DRIVE..., --config, --host, --keyring and the options for certificates.
void add_adoption_options(Command& command, AdoptionOptions& options);
void add_adopt_command(Command& node);

// Adds the environment variables and the time of this process.
Result<Adoption> plan_adoption_here(AdoptionOptions options);

}  // namespace predastore::cli
