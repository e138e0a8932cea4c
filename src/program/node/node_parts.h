#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "access/key_usage.h"
#include "activity/collector.h"
#include "chunk/chunk_service.h"
#include "cluster/addresses/address_exchange.h"
#include "cluster/growth/automatic_growth.h"
#include "cluster/growth/automatic_refit.h"
#include "cluster/growth/growing.h"
#include "cluster/health/clocks.h"
#include "cluster/health/cluster_view.h"
#include "cluster/health/heal_peers.h"
#include "cluster/health/peers.h"
#include "cluster/health/shard_locator.h"
#include "cluster/identity/group_guard.h"
#include "cluster/identity/identity.h"
#include "cluster/members/member_replica.h"
#include "cluster/members/member_tasks.h"
#include "cluster/members/members_file.h"
#include "cluster/members/membership.h"
#include "cluster/members/promotions.h"
#include "cluster/members/registry.h"
#include "cluster/members/votes.h"
#include "cluster/space/disk_meter.h"
#include "cluster/space/space_recorder.h"
#include "cluster/upgrades/level_gate.h"
#include "cluster/upgrades/upgrades.h"
#include "drives/drive_manager.h"
#include "drives/drive_router.h"
#include "drives/node_saver.h"
#include "env/sync.h"
#include "features/features.h"
#include "meta/scrub/metadata_scrub.h"
#include "meta/service/replicated_meta_service.h"
#include "meta/state/state_machine.h"
#include "node/gateway/loop_store.h"
#include "node/gateway/metered_objects.h"
#include "node/metadata_space.h"
#include "node/node.h"
#include "object/chunked_object_store.h"
#include "repair/drives/drive_care.h"
#include "repair/healing/repairer.h"
#include "repair/maintenance/adopter.h"
#include "shard/drives/drive_set.h"
#include "shard/service/loop_local_shards.h"
#include "shard/service/routed_shard_service.h"
#include "shard/service/shard_server.h"

namespace predastore::node {

inline std::string meta_directory(const Config& config) { return config.data_dir + "/meta"; }

// The parts of a node in the order in which they depend on each other; destroyed in the opposite
// one. Only node*.cc see this.
struct Node::Parts {
  Parts(Environment env, Node& node, net::Transport& transport)
      : server(env, transport),
        groups(env, transport),
        client(env, groups.transport()),
        open_client(env, transport),
        peers(env, client,
              {node.config().node_id, [&node] { return node.status(); },
               [&node] { return node.is_leader(); }, node.options_.known_level,
               [this] { return level_gate->is_probably_below(); },
               [this] { return std::max(state_machine->feature_level(), meta->known_level()); }}),
        clocks(
            env, node.config().node_id, client,
            [this, &node] {
              std::vector<NodeId> machines = node.others();
              std::erase_if(machines, [this](NodeId id) {
                return registry && registry->has_unused_token(id);
              });
              return machines;
            },
            [this] { return registry && registry->has_all_nodes(); }),
        meter(env.clock),
        stopping(env.clock),
        running(env.clock),
        serving(env.executor, env.clock),
        duties(env.executor, env.clock) {}

  rpc::Server server;
  cluster::GroupGuard groups;
  rpc::Client client;
  rpc::Client open_client;  // to nodes of other groups, too
  cluster::Peers peers;
  cluster::Clocks clocks;
  std::set<NodeId> callers;  // that have called this node since it began
  std::set<ShardKey> early_damage;
  MetadataSpace metadata_space;
  std::uint64_t data_file_system = 0;  // of the data directory; 0: unknown
  std::unique_ptr<shard::DriveSet> drives;
  std::vector<NodeId> last_members;  // at the start: from the members file or the replica
  bool had_data = false;             // at the start: shards or journal files
  std::unique_ptr<drives::NodeSaver> saver;
  std::unique_ptr<shard::LoopLocalShards> local_shards;
  std::unique_ptr<shard::ShardServer> shard_server;
  std::unique_ptr<shard::RoutedShardService> shards;
  std::unique_ptr<meta::StateMachine> state_machine;
  std::unique_ptr<cluster::AddressBook> addresses;
  std::unique_ptr<cluster::MembersFile> members_file;
  std::unique_ptr<cluster::MemberReplica> replica;
  std::unique_ptr<meta::ReplicatedMetaService> meta;
  std::unique_ptr<meta::MetadataScrub> scrub;
  ClientMeter meter;
  // What the object stores of all loops take from.
  std::optional<object::ChunkedObjectStore::Shared> shared_objects;
  std::unique_ptr<chunk::ChunkService> chunks;
  std::unique_ptr<object::ChunkedObjectStore> objects;
  std::unique_ptr<MeteredObjects> metered;
  // Of the other loops. Each pointer is of this loop, and what it points to of its own one.
  struct OtherLoop {
    Executor executor;
    std::unique_ptr<LoopStore> store;
  };
  std::vector<OtherLoop> other_loops;
  std::unique_ptr<cluster::HealPeers> heal_peers;
  std::unique_ptr<repair::Repairer> repairer;
  std::unique_ptr<repair::DriveCare> care;
  std::unique_ptr<repair::DriveBalance> balance;
  std::unique_ptr<drives::DriveManager> drive_manager;
  std::unique_ptr<drives::DriveRouter> drive_router;
  std::unique_ptr<repair::Adopter> adopter;
  std::unique_ptr<access::AccessStore> identities;
  std::unique_ptr<access::AccessCache> access_cache;
  std::unique_ptr<access::AccessKeys> keys;
  std::unique_ptr<access::KeyUsage> key_usage;
  std::unique_ptr<cluster::Growing> growing;
  std::unique_ptr<cluster::Promotions> promotions;
  std::unique_ptr<cluster::Votes> votes;
  std::unique_ptr<cluster::AutomaticGrowth> automatic_growth;
  std::unique_ptr<cluster::Registry> registry;
  std::unique_ptr<cluster::AddressExchange> address_exchange;
  std::unique_ptr<cluster::Identity> identity;
  std::unique_ptr<cluster::LevelGate> level_gate;
  std::unique_ptr<cluster::Upgrades> upgrades;
  std::unique_ptr<cluster::AddressFlush> address_flush;
  std::unique_ptr<cluster::MembersFileWriter> members_writer;
  std::unique_ptr<cluster::Membership> membership;
  std::unique_ptr<cluster::ClusterView> view;
  std::unique_ptr<cluster::AutomaticRefit> refit;
  std::unique_ptr<cluster::HealthSurvey> survey;
  std::unique_ptr<cluster::DiskMeter> disk_meter;
  std::unique_ptr<cluster::SpaceRecorder> space_recorder;
  std::unique_ptr<cluster::ShardLocator> locator;
  std::unique_ptr<activity::Collector> collector;
  features::Shared shared;
  std::optional<features::Registry> attached;
  StopSignal stopping;  // wakes what waits between attempts
  Signal running;       // wakes stop() when run() has begun everything
  TaskGroup serving;    // what answers other nodes
  TaskGroup duties;     // what works without being asked
  TaskList tasks{duties};
};

}  // namespace predastore::node
