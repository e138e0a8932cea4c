#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/config.h"
#include "env/host.h"
#include "journal/restore/drive_scan.h"
#include "net/quic_transport.h"

namespace predastore::cli {

// Finds the members of the cluster for a node whose server does not run. Any single list can
// predate a join, so it combines the node's files, their copies on `drives`, PREDASTORE_PEERS and
// the lists of the other nodes. Adds the names and addresses to `scan`.
//
// Returns a transport to the members, which the caller stops. It is null for a node that knows no
// peer and has no certificate. The search does not wait for `lost_nodes`.
Task<Result<std::unique_ptr<net::QuicTransport>>> connect_to_members(
    ProductionHost* host, const node::Config* config, std::vector<journal::LocalDrive> drives,
    std::vector<std::string> lost_nodes, journal::ScanOptions* scan);

}  // namespace predastore::cli
