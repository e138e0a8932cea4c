#pragma once

#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "chunk/chunk_service.h"
#include "env/buffer_pool.h"
#include "env/sync.h"
#include "meta/service/replicated_meta_service.h"
#include "meta/state/state_machine.h"
#include "node/automatic_growth.h"
#include "node/backup/scheduled_backups.h"
#include "node/drives/node_saver.h"
#include "node/gateway/loop_store.h"
#include "node/gateway/metered_objects.h"
#include "node/growing.h"
#include "node/heal_peers.h"
#include "node/identity/group_guard.h"
#include "node/identity/identity.h"
#include "node/members/member_replica.h"
#include "node/members/members_file.h"
#include "node/members/promotions.h"
#include "node/members/votes.h"
#include "node/node.h"
#include "node/status/clocks.h"
#include "node/status/registry.h"
#include "node/upgrades.h"
#include "object/chunked_object_store.h"
#include "repair/drives/drive_care.h"
#include "repair/healing/repairer.h"
#include "repair/maintenance/adopter.h"
#include "shard/drives/drive_set.h"
#include "shard/service/gated_shards.h"
#include "shard/service/routed_shard_service.h"
#include "shard/service/shard_server.h"

namespace predastore::node {

// The parts of a node in the order in which they depend on each other; destroyed in the opposite
// one. Only node*.cc see this.
struct Node::Parts {
  Parts(Environment env, NodeId self, net::Transport& transport)
      : server(env, transport),
        groups(env, transport),
        client(env, groups.transport()),
        open_client(env, transport),
        clocks(env, self, client),
        meter(env.clock),
        stopping(env.clock),
        running(env.clock),
        serving(env.executor, env.clock),
        duties(env.executor, env.clock) {}

  rpc::Server server;
  GroupGuard groups;
  rpc::Client client;
  rpc::Client open_client;  // to nodes of other groups, too
  Clocks clocks;
  std::set<NodeId> callers;  // that have called this node since it began
  std::set<ShardKey> early_damage;
  std::unique_ptr<shard::DriveSet> drives;
  std::unique_ptr<NodeSaver> saver;
  std::unique_ptr<shard::GatedShards> gate;
  std::unique_ptr<shard::ShardServer> shard_server;
  std::unique_ptr<shard::RoutedShardService> shards;
  std::unique_ptr<meta::StateMachine> state_machine;
  std::unique_ptr<MembersFile> members_file;
  std::unique_ptr<MemberReplica> replica;
  std::unique_ptr<meta::ReplicatedMetaService> meta;
  ClientMeter meter;
  // What the object stores of all loops take from.
  std::shared_ptr<BufferPool> stripes;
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
  std::unique_ptr<HealPeers> peers;
  std::unique_ptr<repair::Repairer> repairer;
  std::unique_ptr<repair::DriveCare> care;
  std::unique_ptr<repair::DriveBalance> balance;
  std::unique_ptr<repair::Adopter> adopter;
  std::unique_ptr<access::AccessKeys> keys;
  std::unique_ptr<Growing> growing;
  std::unique_ptr<Promotions> promotions;
  std::unique_ptr<Votes> votes;
  std::unique_ptr<AutomaticGrowth> automatic_growth;
  std::unique_ptr<Registry> registry;
  std::unique_ptr<Identity> identity;
  std::unique_ptr<Upgrades> upgrades;
  std::unique_ptr<ScheduledBackups> backups;
  Signal stopping;    // wakes what waits between attempts
  Signal running;     // wakes stop() when run() has begun everything
  TaskGroup serving;  // what answers other nodes
  TaskGroup duties;   // what works without being asked
};

}  // namespace predastore::node
