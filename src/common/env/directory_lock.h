#pragma once

#include <string>

#include "env/config_files.h"
#include "env/open_path.h"

namespace predastore {

// Distinguishes a running procedure from an interrupted one, until the result is destroyed. Waits
// a few seconds for another holder, and then returns Conflict. Only host_files() has other
// processes to exclude, and a file system without locks admits all of them.
Result<Descriptor> lock_for_setup(const ConfigFiles& files, const std::string& directory);

}  // namespace predastore
