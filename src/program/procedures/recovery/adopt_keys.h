#pragma once

#include <map>
#include <string>
#include <vector>

#include "procedures/recovery/adoption.h"

// Decides which master keys and sealing keys an adopted node gets. Writes nothing.
namespace predastore::procedures {

struct AdoptedKit {
  kms::RecoveryKit kit{};  // of the drives and the backup
  kms::OpenKit opened{};   // empty without a recovery secret
};

// InvalidArgument for a wrong recovery secret.
Result<AdoptedKit> open_adopted_kit(const AdoptionOptions& options, const node::Config& config);

struct AdoptedKeys {
  std::map<std::string, std::string> files;  // by name, in the directory of the configuration
  std::vector<std::string> next_steps;
};

Result<AdoptedKeys> plan_key_files(const AdoptionOptions& options, const node::Config& config,
                                   const AdoptedKit& found);

}  // namespace predastore::procedures
