#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace predastore::cli {

struct WatchOptions {
  std::string bucket;
  std::string prefix;
  std::string token_file;
  std::uint64_t count = std::numeric_limits<std::uint64_t>::max();
  std::string output = "table";
  std::vector<std::string> endpoints;
  std::string ca_file;
  std::string directory;
  std::string config_file;
};

// `predastore watch`. Returns the exit code.
int watch_bucket(const WatchOptions& options);

}  // namespace predastore::cli
