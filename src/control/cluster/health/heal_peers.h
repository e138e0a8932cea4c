#pragma once

#include <functional>
#include <set>

#include "cluster/health/peers.h"
#include "cluster/members/registry.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "repair/healing/healer.h"
#include "rpc/rpc.h"

namespace predastore::cluster {

// The nodes of the cluster for whoever leads the background work: who answers, what clients want of
// all of them together, and how one is asked to repair a chunk. On one loop.
class HealPeers final : public PeriodicTask, public repair::HealNodes {
 public:
  struct Access {
    Peers& peers;
    const Registry& registry;
    // What this node does when it asks itself.
    std::function<Task<Result<repair::RepairAnswer>>(repair::RepairOrder order)> repair_here;
    std::function<Task<Result<std::uint64_t>>(repair::MoveOrder order)> move_here{};
    std::function<Task<Result<repair::CopiedChunk>>(repair::CopyOrder order)> copy_here{};
    std::function<Task<Result<repair::BatchAnswers>>(repair::RepairBatch batch)> batch_here{};
    double near_full_share = 0.85;  // the watermarks of drives
    double full_share = 0.95;
  };
  // `client` outlives this, and what `access` refers to.
  HealPeers(Environment env, rpc::Client& client, Access access);

  bool is_enabled() const override { return access_.peers.self().is_leader(); }

  Task<std::set<NodeId>> up(Instant deadline) override;
  repair::PoolCapacities capacities() const override { return capacities_; }
  Task<Result<repair::RepairAnswer>> repair(NodeId worker, repair::RepairOrder order,
                                            Instant deadline) override;
  Task<Result<repair::BatchAnswers>> repair_batch(NodeId worker, repair::RepairBatch batch,
                                                  Instant deadline) override;
  Task<Result<std::uint64_t>> move_chunk(NodeId worker, repair::MoveOrder order,
                                         Instant deadline) override;
  Task<Result<repair::CopiedChunk>> copy_chunk(NodeId worker, repair::CopyOrder order,
                                               Instant deadline) override;
  // Of the last look; of this node alone as long as it does not lead.
  jobs::ClientLoad load() const { return load_; }

  // Answers an order of another node.
  Task<void> answer(rpc::Call call);

 private:
  Task<Result<void>> run_once() override;
  Task<Result<std::string>> execute(rpc::MessageType type, Buffer request);
  Task<void> look(Instant deadline);

  Environment env_;
  rpc::Client& client_;
  Access access_;
  std::set<NodeId> up_;
  repair::PoolCapacities capacities_;
  jobs::ClientLoad load_;
  Instant looked_{};
};

}  // namespace predastore::cluster
