#pragma once

#include "admin/api/topology.h"
#include "cli/cluster/admin_call.h"

namespace CLI {
class App;
}

namespace predastore::cli {

void add_consent_options(CLI::App& app, api::Consent& consent);  // --dry-run and --force

// Prints a completed change or a plan. Returns the exit code, which is nonzero for a plan that
// would be rejected.
int print_topology_change(const ClusterChoice& cluster, const api::Consent& consent,
                          const Reply<api::TopologyChange>& reply);

}  // namespace predastore::cli
