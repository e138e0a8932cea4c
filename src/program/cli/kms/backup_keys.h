#pragma once

#include <string>

#include "backup/restore.h"
#include "kms/keyring_file.h"

namespace predastore::cli {

// One line for each master key version that the backup needs; empty if it needs none. With the path
// of a keyring, the lines also state whether that file has the key.
std::string needed_keys_text(const backup::BackupCheck& backup,
                             const std::string& keyring_path = {});

}  // namespace predastore::cli
