#pragma once

#include "env/environment.h"
#include "rpc/rpc.h"
#include "shard/local_shards.h"
#include "shard/service/shard_messages.h"

namespace predastore::shard {

// Answers the requests of other nodes for shards (shard_messages.h) from the local store. Outlives
// the rpc server's run().
class ShardServer {
 public:
  ShardServer(Environment env, LocalShards& store, Duration idle_timeout = 30s)
      : env_(env), store_(store), idle_timeout_(idle_timeout) {}
  void attach(rpc::Server& server);            // before server.run()
  void attach_transfers(rpc::Server& server);  // only fetches and stores

 private:
  Task<void> serve_fetch(rpc::Call call);
  Task<void> serve_store(rpc::Call call);
  Task<void> serve_store_apart(rpc::Call call);
  Task<void> serve_delete(rpc::Call call);
  Task<void> serve_stat(rpc::Call call);
  Task<void> refuse(rpc::Call call, Error error);
  Task<void> receive_and_answer(rpc::Call call, StoreRequest request, RoleSet apart);
  Task<Result<BufferChain>> receive_shard(rpc::Call& call, StoreRequest request, RoleSet apart);

  Environment env_;
  LocalShards& store_;
  Duration idle_timeout_;  // between the segments of a shard that is being written
};

}  // namespace predastore::shard
