#pragma once

#include <functional>
#include <map>
#include <vector>

#include "env/environment.h"
#include "raft/replica.h"
#include "rpc/rpc.h"

namespace predastore::meta {

// Calls the replica that leads: directly, or through another node when this one does not reach it.
// Networks fail between two hosts, or in one direction, while a third reaches both. Used on the
// loop of `env`.
class LeaderClient {
 public:
  using Nodes = std::function<std::vector<NodeId>()>;

  // `client` may be null: then nobody is called. `others` may be empty. All outlive this.
  LeaderClient(Environment env, NodeId self, raft::Replica& replica, rpc::Client* client,
               Nodes others);

  // A read: any replica answers it, after it has asked the leader how far it must be.
  Task<Result<Buffer>> query(Buffer body, Instant deadline);
  // A proposal. NotLeader: it was not proposed. Any other error: it may have been, more than once,
  // which its session sorts out.
  Task<Result<Buffer>> propose(Buffer body, Instant deadline);
  // The leader did not answer a read in time: for a while other nodes are asked before it.
  void avoid_leader();
  // Registers the proposals of other nodes: `here` takes them where this replica leads.
  void serve(rpc::Server& server, rpc::Handler here);

 private:
  struct Way {
    NodeId node;
    bool is_direct = true;  // to the leader itself
  };
  std::vector<Way> ways() const;
  Task<Result<Buffer>> call(Buffer body, bool is_query, Instant deadline);
  Task<void> pass_proposal(rpc::Call call);

  Environment env_;
  NodeId self_;
  raft::Replica& replica_;
  rpc::Client* client_;
  Nodes others_;
  std::map<NodeId, Instant> avoided_until_;  // after they did not answer
};

}  // namespace predastore::meta
