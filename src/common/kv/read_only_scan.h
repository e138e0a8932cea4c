#pragma once

#include <string>
#include <vector>

#include "kv/kv.h"

namespace predastore::kv {

// The flushed values whose keys have `prefix`. Blocks, takes no lock and changes no file.
Result<std::vector<std::string>> scan_read_only(const RocksOptions& options, Family family,
                                                const std::string& prefix);

}  // namespace predastore::kv
