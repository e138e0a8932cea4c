#pragma once

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "model/pool.h"
#include "rpc/rpc.h"

namespace predastore::shard {

struct FetchRequest;

// Reads shards through a third node while the link to their node is broken, and relays such reads
// for other nodes. A relay calls the target directly or fails, so requests cannot loop. The reader
// verifies the checksums. Used on one loop.
class ShardRelay {
 public:
  // The other nodes of the cluster.
  using Peers = std::function<std::vector<NodeId>()>;

  ShardRelay(Environment env, rpc::Client& client) : env_(env), client_(client) {}
  // Enables both directions. Call before server.run().
  void attach(rpc::Server& server, Peers peers);

  // The target's response to fetch_shard. Unavailable: no relay reached the target.
  Task<Result<Buffer>> fetch(NodeId target, FetchRequest request, Instant deadline);
  // True for a few seconds after a relay was found, so that not every read waits for the broken
  // link first. Per pool, because a slow drive looks like a broken link.
  bool has_route(NodeId target, Pool pool) const;

 private:
  struct Route {
    NodeId relay;
    Instant expires_at;
  };
  std::vector<NodeId> candidates(NodeId target, Pool pool);
  Task<void> serve(rpc::Call call);

  Environment env_;
  rpc::Client& client_;
  Peers peers_;
  std::map<std::pair<NodeId, Pool>, Route> routes_;
};

}  // namespace predastore::shard
