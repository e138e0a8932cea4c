#include "cluster/members/remote_replica.h"

#include <algorithm>

namespace predastore::cluster {
namespace {

constexpr Duration kLookInterval = 300ms;
constexpr Duration kAskTimeout = 1s;

}  // namespace

RemoteReplica::RemoteReplica(Environment env, Ask ask, Nodes peers, std::function<bool()> is_wanted)
    : env_(env),
      ask_(std::move(ask)),
      peers_(std::move(peers)),
      is_wanted_(std::move(is_wanted)),
      stopping_(env.clock) {}

Task<void> RemoteReplica::run() {
  while (!stopping_.is_stopping()) {
    if (!is_wanted_ || is_wanted_()) {
      co_await look();
    } else {
      status_.leader.reset();
    }
    (void)co_await stopping_.sleep_for(kLookInterval);
  }
}

Task<void> RemoteReplica::stop() {
  stopping_.stop();
  co_return;
}

Task<Result<std::string>> RemoteReplica::propose(std::string /*command*/, Instant /*deadline*/) {
  co_return make_error(ErrorCode::NotLeader, "this node is not a voter");
}

Task<Result<std::uint64_t>> RemoteReplica::read_barrier(Instant /*deadline*/) {
  co_return make_error(ErrorCode::NotLeader, "this node is not a voter");
}

// One question while nothing changes.
Task<void> RemoteReplica::look() {
  if (status_.leader) {
    const bool is_leading = co_await still_leads(*status_.leader);
    if (is_leading) co_return;
  }
  if (stopping_.is_stopping()) co_return;
  raft::ReplicaStatus best;
  best.term = status_.term;
  const Instant deadline = env_.clock.now() + kAskTimeout;
  TaskGroup questions{env_.executor, env_.clock};
  for (const NodeId node : peers_()) questions.spawn(ask_one(node, deadline, &best));
  (void)co_await questions.join();
  status_.leader = best.leader;
  status_.term = std::max(status_.term, best.term);
}

Task<bool> RemoteReplica::still_leads(NodeId node) {
  const auto answer = co_await ask_(node, env_.clock.now() + kAskTimeout);
  if (!answer || answer->replica.role != raft::ReplicaRole::leader) co_return false;
  status_.term = std::max(status_.term, answer->replica.term);
  co_return true;
}

// `best` is the caller's, which waits for this. Who says of itself that it leads is believed before
// others who say it.
Task<void> RemoteReplica::ask_one(NodeId node, Instant deadline, raft::ReplicaStatus* best) {
  const auto answer = co_await ask_(node, deadline);
  if (!answer || !answer->replica.leader || answer->replica.term < best->term) co_return;
  const bool is_newer = answer->replica.term > best->term || !best->leader;
  if (is_newer || *answer->replica.leader == node) {
    best->term = answer->replica.term;
    best->leader = answer->replica.leader;
  }
}

}  // namespace predastore::cluster
