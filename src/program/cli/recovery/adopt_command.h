#pragma once

#include "cli/command.h"
#include "procedures/recovery/adoption.h"

namespace predastore::cli {

// DRIVE..., --config, --host, --keyring and the options for certificates.
void add_adoption_options(Command& command, procedures::AdoptionOptions& options);
void add_adopt_command(Command& node);
void add_cert_restore_command(Command& cert);

// Adds the environment variables and the time of this process.
Result<procedures::Adoption> plan_adoption_here(procedures::AdoptionOptions options);

}  // namespace predastore::cli
