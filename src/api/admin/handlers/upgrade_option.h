#pragma once

#include <set>

#include "admin/api/options.h"
#include "admin/route.h"
#include "meta/service/upgrade.h"

namespace predastore::admin {

// The fields `upgrade` and `upgrade_without` of a change of the cluster settings.
struct UpgradeOption {
  std::optional<meta::UpgradeWish> wish;
  std::set<NodeId> excused;

  // Validates the fields, and changes nothing. The arguments outlive the task.
  static Task<Result<UpgradeOption>> resolve(const Call& call, const api::SetCluster& request);
  Task<Result<void>> store(const Call& call) const;
};

}  // namespace predastore::admin
