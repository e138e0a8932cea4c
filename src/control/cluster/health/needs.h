#pragma once

#include "cluster/health/report.h"

// What reads need, by the worst that is possible with what is known.
namespace predastore::cluster {

Layout layout_of(const ClusterReport& report);

// The voters, the metadata copies, and the checks that have not completed.
std::vector<Need> common_needs(const ClusterReport& report, const Layout& layout);
// The chunks of one of pool_reports().
std::vector<Need> data_needs(const ClusterReport& part, const Layout& layout);

bool has_unprotected_chunks(const ClusterReport& part);
// Whether chunks that were narrowed in an earlier outage can be unreadable now.
bool may_lack_narrowed_chunks(const ClusterReport& part);

}  // namespace predastore::cluster
