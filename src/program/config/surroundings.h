#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/config.h"

namespace predastore::node {

// What keeps a configuration without errors from working: addresses that no other node can reach,
// and files that are missing or belong to another node. Reads those files.
std::vector<std::string> check_surroundings(const Config& config);

// Files with secrets that every user of this machine can read or write, each with what to do.
std::vector<std::string> exposed_secrets(const Config& config);

// Drives that lie on one file system and so fail together, each group with its directories. Those
// that are not there yet are left out.
std::vector<std::string> shared_file_systems(const Config& config);

// Resolves `server.threads = "auto"` to one event loop per processor. Below four processors, one
// loop needs less CPU time per request than several, so a single node adds a loop only for large
// transfers. `memory_bytes` is 0 if unknown.
void choose_loops(Config& config, std::size_t processors, std::uint64_t memory_bytes);

// The first access key. The file is needed until the node was started once: from then on the
// metadata have the key, and without the file there is none here. None as well when the
// configuration names no file.
Result<std::optional<RootKey>> first_key_of(const Config& config);

}  // namespace predastore::node
