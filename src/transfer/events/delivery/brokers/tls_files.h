#pragma once

#include <string>
#include <vector>

#include "env/open_path.h"
#include "events/target.h"

namespace predastore::notify {

// A target's certificates as anonymous files in memory. librdkafka and libnats drop intermediate
// certificates unless they read the chain from a path.
struct TlsFiles {
  static Result<TlsFiles> open(const events::Target& target);

  std::string ca_path{};        // the target's CAs, or the system's; empty if there are none
  std::string identity_path{};  // the client's chain and key; may be empty
  std::vector<Descriptor> descriptors{};
};

}  // namespace predastore::notify
