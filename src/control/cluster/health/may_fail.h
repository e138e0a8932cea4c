#pragma once

#include <span>
#include <string>

#include "cluster/health/report.h"

// The tolerances in words.
namespace predastore::cluster {

struct Tolerances {
  Tolerance drive{0};
  Tolerance disk{0};
  Tolerance node{0};
  Tolerance zone{0};
  bool has_zones = false;  // a ring names one
};

struct MayFail {
  std::string summary;  // such as "any 1 node"; empty if nothing may fail
  std::string reason;   // why the layout allows no more; empty if a problem explains that
  std::string phrase;   // both, as the commands of 0.7.0 parse them
};

// `parts`: the pools that the figures describe. `cause`: the first problem, which may be empty.
MayFail describe_tolerances(const ClusterReport& report, std::span<const ClusterReport> parts,
                            const Layout& layout, const Tolerances& left, const std::string& cause,
                            bool has_fault);

}  // namespace predastore::cluster
