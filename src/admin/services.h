#pragma once

#include <functional>
#include <string>
#include <vector>

#include "access/access_keys.h"
#include "admin/metrics.h"
#include "backup/scheduled_backups.h"
#include "cluster/health/cluster_view.h"
#include "cluster/members/membership.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::admin {

// The drives of the serving node.
struct DriveAccess {
  std::string node{};  // its name
  std::function<std::vector<shard::DriveInfo>()> drives{};
  // Why a leaving drive makes no progress, or empty.
  std::function<std::string(const DriveId&)> obstacle_of{};
  // Reloads the drives from the configuration. `replaced` is the path of a replaced drive, or
  // empty.
  std::function<Task<Result<void>>(std::string replaced)> change{};
};

// The parts of a node that handlers use. They outlive the dispatcher and run on its loop.
struct Services {
  Environment env;
  meta::MetaService& meta;
  cluster::ClusterView& view;
  cluster::Membership& membership;
  access::AccessKeys& keys;
  backup::ScheduledBackups& backups;
  std::function<LocalNumbers()> local_numbers{};
  DriveAccess drives{};
};

}  // namespace predastore::admin
