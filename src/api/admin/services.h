#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "access/access_keys.h"
#include "access/identity/access_cache.h"
#include "admin/apply_file/node_file.h"
#include "admin/drive_call.h"
#include "admin/health.h"
#include "cluster/health/health_survey.h"
#include "cluster/members/membership.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::access {
class KeyUsage;
}  // namespace predastore::access

namespace predastore::activity {
class Collector;
}  // namespace predastore::activity

namespace predastore::cluster {
class LevelGate;
class ShardLocator;
}  // namespace predastore::cluster

namespace predastore::kms {
class KeyService;
}  // namespace predastore::kms

namespace predastore::admin {

struct Route;

// The parts of a node that handlers use. They outlive the dispatcher and run on its loop.
struct Services {
  Environment env;
  meta::MetaService& meta;
  cluster::ClusterView& view;
  cluster::HealthSurvey& survey;
  cluster::Membership& membership;
  access::AccessKeys& keys;
  access::KeyUsage& key_usage;
  access::AccessCache& identities;
  activity::Collector& collector;
  cluster::ShardLocator& locator;
  kms::KeyService& key_service;
  const std::vector<Route>& routes;  // the first matching row applies
  std::span<const HealthCheck> health_checks;
  const cluster::LevelGate& level_gate;
  std::function<LocalNumbers()> local_numbers = [] { return LocalNumbers{}; };
  std::string node_name{};
  std::string region{};
  std::function<RsConfig()> bucket_rs{};  // of new buckets
  // Makes this node's gateway reload the access settings of all buckets.
  std::function<void()> invalidate_buckets = [] {};
  // Runs a drive command on any node.
  std::function<Task<Result<api::DriveList>>(std::string node, DriveCall call)> drives{};
  // Conflict if turning the sweep on needs a confirmation.
  std::function<Task<Result<void>>(Instant deadline)> check_sweep{};
  // See repair::JournalCheck.
  std::function<Task<Result<void>>(NodeId, Instant deadline)> check_journal{};
  // The file as it is now, or else as it was last applied. Null if the node watches none.
  std::function<Task<NodeFile>()> load_apply_file{};
};

}  // namespace predastore::admin
