#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "env/environment.h"
#include "env/sync.h"
#include "node/status/cluster_time.h"
#include "rpc/rpc.h"

namespace predastore::node {

// How the clocks of the nodes differ. The answer to the message is the time in milliseconds since
// 1970, u64 little-endian.
inline constexpr rpc::MessageType kClock{23};

class Clocks {
 public:
  using Nodes = std::function<std::vector<NodeId>()>;

  Clocks(Environment env, NodeId self, rpc::Client& client)
      : env_(env), client_(client), time_(env.clock, self), changed_(env.clock) {}

  Task<void> answer(rpc::Call call);
  // Compares the clocks again and again, and logs when this node's is wrong; until stop().
  Task<void> run(Nodes others);
  void stop();
  // A node that has just started can become the leader before it has compared its clock. This waits
  // for that comparison, but only during the two seconds after the first call, so that unreachable
  // nodes cannot block writes.
  Task<void> wait_until_confirmed();
  const ClusterTime& time() const { return time_; }
  // How far each is ahead of this node's, of those that answered in time.
  Task<std::vector<Duration>> offsets(std::vector<NodeId> nodes, Instant deadline);

 private:
  // `offsets` is the caller's, which waits for this.
  Task<void> ask(NodeId node, Instant deadline, std::vector<Duration>* offsets);
  void judge();
  Instant next_comparison() const;

  Environment env_;
  rpc::Client& client_;
  ClusterTime time_;
  bool is_wrong_ = false;  // this node's clock, as it was logged
  bool is_stopping_ = false;
  Nodes others_;
  std::optional<Instant> confirm_by_;  // set by the first wait_until_confirmed()
  Instant compare_at_{};
  Signal changed_;
};

}  // namespace predastore::node
