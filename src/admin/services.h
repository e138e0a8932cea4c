#pragma once

#include <functional>
#include <string>
#include <vector>

#include "access/access_keys.h"
#include "access/identity/access_cache.h"
#include "admin/drive_call.h"
#include "admin/metrics.h"
#include "backup/scheduled_backups.h"
#include "cluster/health/cluster_view.h"
#include "cluster/members/membership.h"
#include "env/environment.h"
#include "meta/meta_service.h"

namespace predastore::activity {
class Collector;
}  // namespace predastore::activity

namespace predastore::cluster {
class ShardLocator;
}  // namespace predastore::cluster

namespace predastore::importer {
class SourceLeases;
}  // namespace predastore::importer

namespace predastore::kms {
class KeyManager;
class KeyService;
}  // namespace predastore::kms

namespace predastore::admin {

// The parts of a node that handlers use. They outlive the dispatcher and run on its loop.
struct Services {
  Environment env;
  meta::MetaService& meta;
  cluster::ClusterView& view;
  cluster::Membership& membership;
  access::AccessKeys& keys;
  access::AccessCache& identities;
  backup::ScheduledBackups& backups;
  std::function<LocalNumbers()> local_numbers{};
  std::string node_name{};
  std::string region{};
  std::function<RsConfig()> bucket_rs{};  // of new buckets
  // Makes this node's gateway reload the access settings of all buckets.
  std::function<void()> invalidate_buckets = [] {};
  // Runs a drive command on any node.
  std::function<Task<Result<api::DriveList>>(std::string node, DriveCall call)> drives{};
  activity::Collector* collector = nullptr;
  cluster::ShardLocator* locator = nullptr;
  kms::KeyManager* key_manager = nullptr;
  kms::KeyService* key_service = nullptr;
  access::AccessStore* access_store = nullptr;
  importer::SourceLeases* import_sources = nullptr;
};

}  // namespace predastore::admin
