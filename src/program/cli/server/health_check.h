#pragma once

#include <string>

#include "env/host.h"

namespace predastore::cli {

struct HealthOptions {
  std::string address;  // [http[s]://][HOST]:PORT; empty: the local node
  std::string config_file;
  std::string directory;
  std::string ca_file;
  bool checks_live = false;
  bool checks_ready = false;
  bool is_json = false;
  Duration wait{};
};

// `predastore health`. Returns only 0 or 1, as container runtimes require.
int check_health(const HealthOptions& options);

// The same check for `mc`, once.
Result<void> probe_local_node(ProductionHost& host);
Result<std::string> local_node_url();

}  // namespace predastore::cli
