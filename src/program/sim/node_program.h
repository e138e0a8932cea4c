#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "admin/dispatcher.h"
#include "cluster/health/cluster_view.h"
#include "meta/bootstrap.h"
#include "node/gateway/loop_store.h"
#include "node/node.h"
#include "sim/cluster.h"

namespace predastore::node {
class Platform;
}  // namespace predastore::node

namespace predastore::sim {

inline Pool hdd_pool() { return Pool::parse("hdd").value(); }

// Sizes and times that shape a node, small ones, so that boundaries are hit all the time.
struct Tunables {
  RsConfig rs;
  bool is_rs_automatic = false;
  std::uint32_t chunk_size_bytes = 128 * 1024;
  std::uint64_t shard_file_size_bytes = 512 * 1024;
  Duration election_timeout = 500ms;
  Duration heartbeat_interval = 50ms;
  Duration write_epoch_interval = 5s;
  Duration repair_interval = 500ms;
  bool run_repair = true;
  bool checks_new_shards = false;  // that check would hide a fault of the drive marks
  // The node has a configuration file and a members file, searches its drives for the metadata, and
  // keeps metadata copies. Fixtures that edit a node's files leave this off.
  bool is_installed = false;
  bool has_presence = false;  // clone detection and the address exchange
  bool has_keyring = false;
  std::uint32_t drive_count = 1;  // of each node
  std::uint32_t loop_count = 1;   // event loops of each node
  bool loops_call_others = true;  // over connections of their own; else through the first loop
  Duration drive_give_up_after = 30s;
  Duration sweep_interval = 1h;
  Duration reconcile_interval = 24h;
  meta::Limits limits;
  std::uint64_t raft_log_bytes = 256u << 20;  // kept for replicas that are away
  Duration flush_interval = 30s;              // of the metadata
  // Of the cluster when it is made; it rises by itself when all nodes know the next one.
  FeatureLevel first_level = kBuildFeatureLevel;
  std::vector<FeatureLevel> known_levels;  // by machine; those beyond know all
  std::set<std::size_t> leaving_drives;    // of this machine, at this start
  Duration upgrade_wait = 24h;
  Duration checkpoint_interval = 24h;
  std::uint32_t scrub_period_hours = 0;    // 0: no periodic scrub
  std::byte site{};                        // distinguishes the ids of two clusters
  std::uint64_t drive_capacity_bytes = 0;  // 0: that of the disk
  // The pool of each drive, by machine; the list repeats. If not empty, it replaces `drive_count`.
  std::vector<std::vector<Pool>> drive_pools;

  std::vector<Pool> pools_of(std::size_t machine) const;  // by drive

  static Tunables draw(SimRandom& random);
  std::string to_string() const;
};

// A whole node without its faces (HTTP), as production assembles it, on simulated seams.
class NodeProgram final : public Program {
 public:
  // The cluster begins with the first `machine_count` machines, of which `voter_count` have a
  // replica of the metadata; a machine beyond them joins later, without one.
  NodeProgram(SimDisk& disk, Life& life, std::size_t machine, std::size_t machine_count,
              const Tunables& tunables, std::size_t voter_count = kAllVote);
  ~NodeProgram() override;
  static constexpr std::size_t kAllVote = ~std::size_t{0};
  Task<Result<void>> open() override;
  Task<void> run() override { return node_->run(); }
  Task<void> stop() override { return node_->stop(); }
  node::Node& node() { return *node_; }
  // What serves clients on one of the other loops; used there.
  object::ObjectStore& objects_on(std::size_t loop) { return stores_[loop]->objects(); }
  // What its administration port would answer, without the port.
  admin::Dispatcher& dispatcher() { return *dispatcher_; }
  cluster::ClusterView& view() { return node_->view(); }

  static constexpr const char* kDataDirectory = "/data";
  static constexpr const char* kHomeDirectory = "/etc/predastore";  // of an installed node
  static ClusterId cluster_id();
  static std::string drive_directory(std::size_t drive);

 private:
  Task<Result<std::unique_ptr<node::Node>>> open_node();

  Life& life_;
  const Tunables tunables_;
  node::Config config_;
  std::unique_ptr<node::Platform> platform_;
  std::unique_ptr<node::Node> node_;
  std::vector<node::LoopStore*> stores_;  // of the node, one for each other loop
  std::unique_ptr<admin::Dispatcher> dispatcher_;
};

inline NodeProgram& program_of(const std::shared_ptr<Life>& life) {
  return *static_cast<NodeProgram*>(life->program.get());
}
inline node::Node& node_at(const std::shared_ptr<Life>& life) { return program_of(life).node(); }

}  // namespace predastore::sim
