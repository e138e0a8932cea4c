#pragma once

#include <cstddef>

#include "env/host.h"
#include "env/loop_threads.h"
#include "node/node.h"
#include "node/open_files.h"

namespace predastore::node {

// Derives the resources of a server process from its configuration and its machine.

std::size_t blocking_threads(const Config& config);
std::size_t threads_needed(const Config& config);
Result<FileShares> share_open_files(const Config& config);
// Selects the I/O backend, and preallocates read buffers.
Result<void> prepare_host(ProductionHost& host, const Config& config);
LoopThreads start_other_loops(ProductionHost& host, const Config& config);
cluster::Presence process_presence(const std::string& cluster_address);
// Adapts the options to the machine's memory, cores and file permissions, and loads the root key.
Result<void> adapt_to_machine(NodeOptions& options);
// Bounds the caches and open files of the key-value stores.
void limit_stores(NodeOptions& options, const FileShares& files);

}  // namespace predastore::node
