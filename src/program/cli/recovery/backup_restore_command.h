#pragma once

#include <string>

#include "backup/restore.h"
#include "cli/command.h"

namespace predastore::cli {

void add_meta_restore_command(Command& meta);
std::string summary_of(const backup::BackupCheck& backup);

}  // namespace predastore::cli
