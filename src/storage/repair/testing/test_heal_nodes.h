#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "chunk/testing/test_cluster.h"
#include "repair/healing/repairer.h"

namespace predastore::repair::testing {

// The nodes of a TestCluster for healing: up is who is not told to be down. All of them repair with
// the one Repairer that there is.
class TestHealNodes final : public HealNodes {
 public:
  explicit TestHealNodes(chunk::testing::TestCluster& cluster) : cluster_(cluster) {}

  Task<std::set<NodeId>> up(Instant) override {
    std::set<NodeId> up;
    for (std::uint64_t id = 1; id <= cluster_.node_count(); ++id) {
      const chunk::testing::NodeFaults& faults = cluster_.node(id).faults;
      if (!faults.is_down && !faults.hangs) up.insert(NodeId{id});
    }
    co_return up;
  }
  PoolCapacities capacities() const override { return {{Pool{}, capacity_of}}; }
  Task<Result<RepairAnswer>> repair(NodeId worker, RepairOrder order, Instant) override {
    ++orders_of[worker];
    orders.push_back(order);
    if (dead_workers.contains(worker)) co_return make_error(ErrorCode::Unavailable, "no answer");
    co_return co_await repairer->repair(order);
  }
  Task<Result<BatchAnswers>> repair_batch(NodeId worker, RepairBatch batch, Instant) override {
    orders_of[worker] += batch.orders.size();
    orders.insert(orders.end(), batch.orders.begin(), batch.orders.end());
    if (dead_workers.contains(worker)) co_return make_error(ErrorCode::Unavailable, "no answer");
    const RepairBatch received = decode_repair_batch(as_bytes(encode_repair_batch(batch))).value();
    PREDA_CO_TRY(const BatchAnswers answers, co_await repairer->repair_batch(received));
    co_return decode_batch_answers(as_bytes(encode_batch_answers(answers)));
  }
  Task<Result<std::uint64_t>> move_chunk(NodeId worker, MoveOrder order, Instant) override {
    ++moves_of[worker];
    if (dead_workers.contains(worker)) co_return make_error(ErrorCode::Cancelled, "stopping");
    const MoveOrder received = decode_move_order(as_bytes(encode_move_order(order))).value();
    co_return co_await repairer->move_chunk(received);
  }
  Task<Result<CopiedChunk>> copy_chunk(NodeId, CopyOrder order, Instant) override {
    return repairer->copy_chunk(std::move(order));
  }

  Repairer* repairer = nullptr;
  NodeCapacities capacity_of;
  std::map<NodeId, std::size_t> orders_of;
  std::map<NodeId, std::size_t> moves_of;
  std::vector<RepairOrder> orders;  // in the order in which they were given
  std::set<NodeId> dead_workers;    // answer pings and nothing else

 private:
  chunk::testing::TestCluster& cluster_;
};

}  // namespace predastore::repair::testing
