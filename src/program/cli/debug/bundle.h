#pragma once

#include <string>
#include <vector>

namespace predastore::cli {

struct BundleOptions {
  std::string config_file{};
  std::string directory{};
  std::string out{};  // empty: a name with the current time
  std::vector<std::string> log_files{};
};

// `predastore debug bundle`. An item that cannot be collected is reported, but is not an error.
int write_debug_bundle(const BundleOptions& options);

}  // namespace predastore::cli
