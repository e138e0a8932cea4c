#pragma once

#include <map>
#include <optional>
#include <string>

#include "admin/status.h"
#include "env/environment.h"
#include "meta/service/upgrade.h"
#include "node/node.h"
#include "node/status/voter_check.h"
#include "raft/replica.h"

namespace predastore::node {

// The cluster as this node sees it: what every node answers to ping, and what the metadata says.
class NodeClusterView final : public admin::ClusterView {
 public:
  NodeClusterView(Environment env, Node& node) : env_(env), node_(node) {}
  Task<admin::ClusterReport> look(Instant deadline) override;

 private:
  struct MetadataAnswers {
    std::map<NodeId, NodeStatus> statuses;          // of the nodes that responded
    std::optional<meta::ClusterState> early_state;  // read while the nodes were queried
    std::optional<VoterFacts> voters;
    std::optional<meta::UpgradeRecord> upgrade;
    std::optional<admin::BackupHealth> backup;
  };
  Task<void> verify_redundancy(admin::ClusterReport* report, MetadataAnswers* answers,
                               Instant deadline);
  Task<void> ask(admin::NodeReport* entry, admin::ClusterReport* report, MetadataAnswers* answers,
                 Instant deadline);
  Task<void> read_metadata(admin::ClusterReport* report, Instant deadline);
  Task<void> read_schemes(admin::ClusterReport* report, Instant deadline);
  Task<void> read_early_state(MetadataAnswers* answers, Instant deadline);
  void complete(admin::ClusterReport& report, MetadataAnswers& answers) const;
  Task<void> read_members(MetadataAnswers* answers, Instant deadline);
  Task<void> read_upgrade(MetadataAnswers* answers, Instant deadline);
  Task<void> read_backups(MetadataAnswers* answers, Instant deadline);

  Task<void> count_uploads(Instant deadline);
  Task<void> read_buckets(Instant deadline);

  Environment env_;
  Node& node_;
  std::optional<meta::OpenUploads> uploads_;
  WallTime uploads_counted_;
  Instant uploads_again_at_;  // counting them reads much
  std::vector<meta::BucketUse> largest_buckets_;
  Instant buckets_again_at_;  // the leader looks at all of them
};

}  // namespace predastore::node
