#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "copy/orders/source_routes.h"
#include "copy/orders/worker.h"
#include "jobs/worker_pool.h"
#include "meta/settings.h"
#include "repair/healing/healer.h"

namespace predastore::copy {

inline constexpr std::uint32_t kDefaultRequestsPerNode = 16;

// Distributes orders over the nodes that are up, and the rate limit over those that are busy. Used
// on the leader's home loop.
class OrderSender {
 public:
  // All outlive this.
  struct Parts {
    NodeId self;
    Worker& worker;
    rpc::Client& client;
    repair::HealNodes& nodes;
    meta::MetaService& meta;
    rpc::MessageType message = rpc::MessageType::import_order;  // which the workers answer
    meta::Setting<std::uint64_t> rate = meta::settings::kImportRate;
  };
  struct Transfer {
    std::uint64_t bytes = 0;
    std::uint64_t versions = 0;
  };
  // The sender of an order. It outlives the calls.
  struct Caller {
    bool is_cancelled = false;
    Transfer transfer;        // grows while orders run
    bool was_resent = false;  // an order may still be running on a node that has failed
  };

  OrderSender(Environment env, Parts parts);

  // Reads the limits, and the nodes that are up.
  Task<Result<void>> refresh();
  // The same with these limits.
  Task<Result<void>> refresh(std::uint64_t bytes_per_second, std::uint32_t requests_max);

  std::size_t slot_count() const;      // the orders that can run at once
  Relay* relay() { return &routes_; }  // for the leader's own requests

  // From this time on, orders that can write are held (OrderScope::wait_while_held), or kNever.
  void hold_from(Instant time) { held_from_ = time; }
  const Instant& held_from() const { return held_from_; }
  bool has_running_orders() const { return !running_.empty(); }

  // Waits until a node can take another order, and reserves it. The order must have its context.
  // The only error is Cancelled.
  Task<Result<NodeId>> reserve(Caller* caller, const Order* order);
  // Runs the order on the reserved node, and on others if that fails. The only error is Cancelled.
  Task<Result<OrderStatus>> run(Caller* caller, NodeId node, const Order* order);

 private:
  std::size_t slots_per_node() const;
  jobs::WorkerPool::Options pool_options() const;
  jobs::WorkerPool& pool_of(const Order& order) { return pools_[order.context.lane()]; }
  Task<Result<OrderStatus>> follow(Caller* caller, NodeId node, const Order* order);
  Task<Result<OrderStatus>> send(NodeId node, OrderRequest request);

  Environment env_;
  Parts parts_;
  std::uint64_t bytes_per_second_ = 0;
  std::uint32_t requests_max_ = kDefaultRequestsPerNode;
  Instant held_from_ = kNever;
  SourceRoutes routes_;
  std::deque<jobs::WorkerPool> pools_;     // by lane
  std::map<NodeId, std::size_t> running_;  // orders of all pools; none is 0
};

}  // namespace predastore::copy
