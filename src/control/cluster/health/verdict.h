#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/health/may_fail.h"
#include "cluster/health/pool_checks.h"
#include "cluster/health/report.h"

namespace predastore::cluster {

enum class State : std::uint8_t { healthy, degraded, unavailable };
std::string_view name_of(State state);

// What the needs and the problems of a pool, or of the cluster, amount to.
struct Condition {
  State state = State::unavailable;
  bool is_readable = false;  // all data, through S3
  Tolerances tolerances;
  MayFail may_fail;
};

struct PoolVerdict : Condition {
  PoolRoom room;
};

// Nothing in it is better than the worst that is possible with what is known: data whose layouts
// were not examined counts as stored on every node that is down.
struct Verdict : Condition {
  bool is_impaired = true;         // not healthy, even if the problems of the features are muted
  std::vector<Problem> problems;   // see order_by_cause()
  std::vector<PoolVerdict> pools;  // in the order of pool_reports()
  Layout layout;                   // to which the exceptions refer

  // The texts of the problems that are no warnings, and of those that are.
  std::vector<std::string> reasons() const;
  std::vector<std::string> warnings() const;
};

// `features`: the results of the checks outside this folder.
Verdict judge(const ClusterReport& report, const Health& features = {});

// Whether the cluster continues to serve all data without this node.
bool may_stop(const ClusterReport& report, const Verdict& verdict, NodeId id);

}  // namespace predastore::cluster
