#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/access_keys.h"
#include "access/identity/access_cache.h"
#include "chunk/options.h"
#include "cluster/health/node_status.h"
#include "cluster/identity/presence.h"
#include "cluster/identity/rollback_check.h"
#include "cluster/local_node.h"
#include "env/environment.h"
#include "env/sync.h"
#include "env/task_list.h"
#include "features/options.h"
#include "kv/kv.h"
#include "meta/bootstrap.h"
#include "meta/meta_service.h"
#include "meta/state/state_machine.h"
#include "net/prober.h"
#include "net/transport.h"
#include "object/object_store.h"
#include "object/options.h"
#include "raft/replica.h"
#include "repair/drives/drive_balance.h"
#include "repair/drives/drive_care.h"
#include "rpc/rpc.h"
#include "shard/drives/drive_set.h"

namespace predastore::access {
class KeyUsage;
}  // namespace predastore::access

namespace predastore::activity {
class Collector;
}  // namespace predastore::activity

namespace predastore::admin {
struct Services;
}  // namespace predastore::admin

namespace predastore::cluster {
class ClusterView;
class LevelGate;
class MemberReplica;
class Membership;
class Registry;
class Upgrades;
}  // namespace predastore::cluster

namespace predastore::features {
struct Shared;
}  // namespace predastore::features

namespace predastore::kms {
class KeyService;
}  // namespace predastore::kms

namespace predastore::node {

class LoopStore;

using cluster::OpenKv;

// Where the metadata's files and its blocking work go, when not to where everything else does.
struct MetadataThreads {
  FileSystem* files = nullptr;
  Blocking* blocking = nullptr;
};

// What a node is made of besides the outside world. The defaults are those of production; the
// simulator shrinks them so that boundaries are hit all the time.
struct NodeOptions : features::Options {
  OpenKv open_metadata_kv;                          // for the replica's state; empty: open_kv
  std::optional<MetadataThreads> metadata_threads;  // they outlive the node
  // See DriveSetOptions::make_access.
  std::function<std::shared_ptr<DriveAccess>(const std::string& directory)> make_drive;
  // Of the metadata, on several drives of this node; config.data_dir is the place of the one that
  // is in use. None: there are no others.
  std::shared_ptr<raft::Copies> copies;
  // Stored as the first access key when the cluster has none of that id. Empty: not done.
  std::optional<access::AccessKey> root_key;
  net::Prober* prober = nullptr;  // of the transport; null if it ignores addresses
  bool direct_io = true;
  bool run_repair = true;
  // Told who is not to be let in any more; may be empty.
  std::function<void(std::set<NodeId>)> refuse_peers;
  std::function<cluster::LaneStatus()> lane_status;  // may be empty
  std::uint64_t shard_file_size_bytes = kShardFileSizeBytes;
  bool has_automatic_shard_file_size = false;  // follows the capacity
  std::uint64_t memory_limit_bytes = 0;        // 0: unknown; budgets do not grow with the drives
  std::size_t shard_files_open_max = 128;      // for reading, of all drives together
  std::uint32_t chunk_size_bytes = kChunkSizeBytes;
  Duration election_timeout = 1000ms;
  Duration heartbeat_interval = 200ms;
  std::size_t hash_batches_max = 1;  // of bodies, on so many threads at the same time
  // So much of Raft's log is kept for replicas that are away.
  std::uint64_t raft_log_bytes = 256u << 20;
  meta::FlushPolicy flush;  // of the metadata
  Duration write_epoch_interval = 60s;
  meta::Limits limits;                  // of a cluster that is made
  repair::DriveCareOptions care;        // of its own drives, with run_repair
  repair::DriveBalanceOptions balance;  // likewise
  Duration repair_interval = 1s;        // between looks at the repair queue when it was empty
  Duration drive_give_up_after = 30s;   // see DriveSetOptions
  // How this run makes itself known to other nodes, which tell a second live one of the same
  // identity. `refuse` gets the reason when this is the second: it must take part in nothing more.
  std::optional<cluster::Presence> presence;
  std::function<void(const std::string&)> refuse;
  // Must end the process. Empty: the disk of the data directory is not watched.
  std::function<void(const std::string& reason)> on_data_disk_failed;
  FeatureLevel first_level = kBuildFeatureLevel;  // of a cluster that is made
  bool is_administered_by_nodes = false;          // of a cluster that is made
  FeatureLevel known_level = kBuildFeatureLevel;  // what this node says that it knows
  Duration upgrade_interval = 5s;                 // see UpgradeOptions
  Duration upgrade_wait = 24h;
};

// One node of the cluster without its faces (HTTP) and without a process around it: the parts and
// their wiring. Made of seams only, so the server and the simulator share start_node(). Used on
// the loop of `env`; `env` and `transport` outlive it.
//
// Life: open() recovers what is on the disk (a drive whose index has to be made again goes on being
// opened while the node works, and answers Unavailable until it is) and registers with an rpc
// server of its own, run() serves until stop() and must have been spawned for anything to work,
// stop() ends run(), returns when all of it has ended, and closes the stores. After a power loss in
// the simulator (its files fail from then on) stop() works as well; it makes nothing durable then.
class Node {
 public:
  static Task<Result<std::unique_ptr<Node>>> open(Environment env, net::Transport& transport,
                                                  NodeOptions options);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Task<void> run();  // until stop(), which also stops the transport
  // Until run() knows that no other process has the identity of this node, and takes part in all.
  Task<void> wait_until_running();
  // Until the cluster is known to have a level that this release serves, and the tasks have begun.
  Task<void> wait_until_in_service();
  // What waits for a leader of the metadata gets an error from now on: clients that are to be
  // answered before the end.
  void give_up();
  void note_rejection(NodeId peer);  // see Registry
  void announce_stop();  // the node works on, but `status` no longer counts it as redundancy
  void drain();          // interrupts the admin requests that wait for other services
  // Between drain() and stop(), after the last response to a client.
  Task<Result<void>> complete_journal(Instant deadline);
  Task<void> stop();  // once, while run() is under way

  const Config& config() const { return options_.config; }
  RsConfig rs() const;  // of new buckets
  meta::MetaService& meta();
  const cluster::Registry& registry() const;
  const cluster::Upgrades& upgrades() const;
  const cluster::LevelGate& level_gate() const;
  object::ObjectStore& objects();
  access::AccessKeys& keys();
  access::AccessCache& access();   // of the home loop
  kms::KeyService& key_service();  // any loop
  shard::ShardService& shards();
  shard::DriveSet& drives();
  repair::DriveCare& care();
  const repair::DriveBalance& balance() const;
  raft::Replica& replica();
  cluster::MemberReplica& members();
  cluster::Membership& membership();
  cluster::ClusterView& view();
  activity::Collector& collector();
  access::KeyUsage& key_usage();
  // They begin when the node is in service. stop() stops them and waits for them.
  TaskList& tasks();
  const raft::Copies* copies() const { return options_.copies.get(); }  // may be none
  meta::StateMachine& state();
  const features::Shared& features() const;
  admin::Services admin_services();

  // For the requests that another loop serves: used there, until stop(), while that loop runs.
  // After wait_until_running().
  // `connect` makes the loop's own transport there; see LoopStore.
  using Connect = std::function<Task<Result<std::unique_ptr<net::Transport>>>()>;
  Task<Result<LoopStore*>> open_store(Environment env, Connect connect = {});

  cluster::NodeStatus status() const;
  void set_starting(bool is_starting) { is_starting_ = is_starting; }  // for status()
  void note_caught_up() { is_catching_up_ = false; }
  // Asks another node (or this one, at once). Unavailable or TimedOut: it is not up.
  Task<Result<cluster::NodeStatus>> ping(NodeId node, Instant deadline);
  // How far the clocks of the other nodes are ahead of this one's, of those that answered in time.
  Task<std::vector<Duration>> clock_offsets(Instant deadline);
  // The node is in service, and can read the metadata of the cluster through a leader.
  Task<Result<void>> wait_until_ready(Instant deadline);

 private:
  struct Parts;
  Node(Environment env, net::Transport& transport, NodeOptions options);
  Task<Result<void>> open_parts();
  Task<Result<void>> open_drives();
  void open_drive_tasks();
  Task<Result<void>> open_metadata();
  Task<Result<void>> open_state();
  Task<void> remember_nodes();
  void explain_missing_metadata() const;
  cluster::RollbackCheck::Access rollback_access();
  Task<void> find_leader();
  meta::Bootstrap bootstrap() const;
  bool is_leader() const;
  void open_control_plane();
  void attach_features();
  void open_view();
  void start_upgrade_tasks();
  void start_tasks();
  Task<void> enter_service();
  FeatureLevel lowest_served_level() const;
  Task<Result<void>> open_services();
  Task<Result<void>> open_replica();
  bool is_read_only() const { return !config().read_only_reason.empty(); }
  Result<void> check_sole_replica() const;
  bool is_voter() const;
  std::vector<NodeId> others() const;  // that have not departed
  void note_damage(const ShardKey& key);
  void connect_scrub(shard::ShardStoreOptions& options);
  Task<Result<void>> queue_repairs(std::vector<ShardKey> damaged);
  chunk::ChunkOptions chunk_options() const;
  object::ObjectOptions object_options() const;
  void tell_loops(const NodeRecord& node);
  Task<void> stop_stores();
  Task<Result<void>> check_journal_left(NodeId node, Instant deadline) const;
  void open_repair();
  void attach_handlers();
  Task<void> store_root_key();
  Task<void> watch_room();
  Task<void> watch_metadata_space();
  Task<void> watch_data_disk();
  Task<void> forget_faults_of_replaced_disks();
  Task<void> follow_drives();

  Environment env_;
  Environment metadata_env_;
  net::Transport& transport_;
  NodeOptions options_;
  std::unique_ptr<Parts> parts_;
  Instant serving_since_{};
  std::optional<Instant> in_service_since_;
  bool is_running_ = false;  // all of it
  bool is_starting_ = false;
  bool is_catching_up_ = true;
};

}  // namespace predastore::node
