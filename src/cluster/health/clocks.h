#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/health/cluster_time.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

// How the clocks of the nodes differ. The answer to the message is the time in milliseconds since
// 1970, u64 little-endian.
inline constexpr rpc::MessageType kClock{23};

// Compares the clocks, and logs when this node's is wrong.
class Clocks final : public PeriodicTask {
 public:
  using Nodes = std::function<std::vector<NodeId>()>;

  Clocks(Environment env, NodeId self, rpc::Client& client, Nodes others)
      : PeriodicTask(env.clock,
                     {.name = "clock-comparison", .interval = 10s, .runs_at_start = true}),
        env_(env),
        client_(client),
        time_(env.clock, self),
        others_(std::move(others)),
        heard_(env.clock) {}

  Task<void> answer(rpc::Call call);
  void stop();
  // A node that has just started can become the leader before it has compared its clock. This waits
  // for that comparison, but only during the two seconds after the first call, so that unreachable
  // nodes cannot block writes.
  Task<void> wait_until_confirmed();
  const ClusterTime& time() const { return time_; }
  // How far each is ahead of this node's, of those that answered in time.
  Task<std::vector<Duration>> offsets(std::vector<NodeId> nodes, Instant deadline);

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  // `offsets` is the caller's, which waits for this.
  Task<void> ask(NodeId node, Instant deadline, std::vector<Duration>* offsets);
  void judge();

  Environment env_;
  rpc::Client& client_;
  ClusterTime time_;
  bool is_wrong_ = false;  // this node's clock, as it was logged
  Nodes others_;
  std::optional<Instant> confirm_by_;  // set by the first wait_until_confirmed()
  Signal heard_;
};

}  // namespace predastore::cluster
