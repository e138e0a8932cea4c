#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "raft/core/core.h"
#include "raft/message_codec.h"
#include "raft/pending.h"
#include "raft/replica.h"
#include "rpc/rpc.h"

namespace predastore::raft {

// Finds the index that a replica must have applied before it answers a read. At the leader, its
// core tells after a majority round; any other replica asks the leader, with one question at a time
// for all reads that wait. On the loop of the voter that owns it.
class Reads {
 public:
  struct Access {
    std::function<void()> pump;  // called after every call of the core
    std::function<std::optional<NodeId>(VoterId)> node_of;
  };
  // All given by reference outlives this.
  Reads(Environment env, const ReplicaOptions& options, Core& core, rpc::Client& client,
        Access access)
      : env_(env),
        options_(options),
        core_(core),
        client_(client),
        access_(std::move(access)),
        queued_(env.clock),
        role_changed_(env.clock) {}

  bool is_full() const { return in_core_.size() >= options_.pending_max; }
  Task<Result<std::uint64_t>> find_index(Instant deadline);
  // Answers another replica's question for the index of its reads.
  Task<void> answer(rpc::Call call);

  // What the core says of reads.
  void resolve(const std::vector<ReleasedRead>& released,
               const std::vector<std::uint64_t>& refused);
  void note_role_change() { role_changed_.notify_all(); }

  Task<void> run();  // asks the leader, until stop()
  void stop();       // what waits gets an error

 private:
  using Read = std::shared_ptr<Pending<std::uint64_t>>;

  Read begin_in_core(const std::optional<Asker>& asker);
  Task<Result<ReadPoint>> find_point(Instant deadline);
  Task<Result<ReadPoint>> own_point(std::optional<Asker> asker, Instant deadline);
  Task<Result<ReadPoint>> ask(NodeId leader, Instant deadline);

  Environment env_;
  const ReplicaOptions& options_;
  Core& core_;
  rpc::Client& client_;
  Access access_;
  std::map<std::uint64_t, Read> in_core_;  // by the id that the core knows
  std::uint64_t last_id_ = 0;
  std::vector<Read> to_ask_;         // wait for the next question
  std::vector<Read> asked_;          // the one that is under way is for these
  net::Stream* question_ = nullptr;  // while it is under way
  bool is_stopping_ = false;
  Signal queued_;
  Signal role_changed_;
};

}  // namespace predastore::raft
