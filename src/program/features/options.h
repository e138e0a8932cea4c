#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster/local_node.h"
#include "config/config.h"
#include "env/clock.h"
#include "kv/kv.h"

namespace predastore::features {

// The part of NodeOptions that features read.
struct Options {
  node::Config config;
  cluster::OpenKv open_kv = kv::open_rocks;
  // False: no more objects are taken, for the metadata has no room. Empty: it always has.
  std::function<bool()> has_room;
  // Files with sealing keys, apart from those on the drives. Only the first is written. Empty
  // only in tests, which then store secrets in plaintext.
  std::vector<std::string> sealing_paths;
  std::string keyring_path;  // empty: the node stores no master keys
  bool is_keyring_read_only = false;
  std::vector<std::string> former_keyring_paths;  // earlier values of kms.keyring
  Duration checkpoint_interval = 24h;             // of the metadata, on the data drives
};

}  // namespace predastore::features
