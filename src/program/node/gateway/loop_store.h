#pragma once

#include <functional>

#include "access/identity/access_cache.h"
#include "chunk/chunk_service.h"
#include "meta/service/meta_proxy.h"
#include "meta/service/replicated_meta_service.h"
#include "node/gateway/loop_shards.h"
#include "node/gateway/metered_objects.h"
#include "object/chunked_object_store.h"

namespace predastore::node {

// What another loop of a node serves requests with. The work on bytes (hashes, checksums, coding)
// is done there, and so are most reads of the metadata. For all else the node's own loop, the home
// loop, is asked. Made, used and destroyed on the loop of `env`.
class LoopStore {
 public:
  // Of the node, whose loops share the memory of uploads and downloads. All outlive this.
  struct Node {
    meta::ReplicatedMetaService& meta;
    access::AccessStore& identities;
    meta::StateMachine* state;  // null: the home loop reads it
    LoopShards::Way shards;
    chunk::ChunkOptions chunk_options;
    object::ObjectOptions object_options;
    const object::ChunkedObjectStore::Shared& shared;
    ClientMeter& meter;
    std::function<bool()> has_room;  // any thread
    std::function<void(const ShardKey&)> note_damage;
  };

  // `transport` is of this loop; without one, other nodes are called on the home loop.
  LoopStore(Environment env, Node node, std::unique_ptr<net::Transport> transport);

  meta::BucketService& buckets() { return meta_; }
  meta::MetaService& metadata() { return meta_; }
  object::ObjectStore& objects() { return metered_; }
  object::ObjectStore& unmetered_objects() { return objects_; }
  access::AccessCache& access() { return access_; }
  chunk::ChunkService& chunks() { return chunks_; }
  LoopShards& shards() { return shards_; }

  // Waits for what is still under way. Nothing may be called any more.
  Task<void> stop();

 private:
  meta::MetaProxy meta_;
  LoopShards shards_;
  chunk::ChunkService chunks_;
  object::ChunkedObjectStore objects_;
  MeteredObjects metered_;
  access::AccessCache access_;
};

}  // namespace predastore::node
