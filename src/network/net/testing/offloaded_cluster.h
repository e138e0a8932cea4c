#pragma once

#include "net/offloaded_quic.h"
#include "net/testing/quic_cluster.h"

namespace predastore::net::testing {

// QUIC nodes whose endpoints move to their threads for `hold` after each write.
class OffloadedCluster final : public TransportWorld {
 public:
  explicit OffloadedCluster(Duration hold) : policy_{.write_min_bytes = 0, .hold = hold} {
    for (const NodeId node : {kAnna, kBert, kCleo}) {
      plain_.gone(node);
      back(node);
    }
  }
  Environment env() override { return plain_.env(); }
  void run(Task<void> task) override { plain_.run(std::move(task)); }
  Transport& at(NodeId node) override { return *nodes_.at(node); }
  void gone(NodeId node) override { nodes_.at(node).reset(); }
  void back(NodeId node) override {
    TaskGroup opening{env().executor, env().clock};
    opening.spawn(open(node));
    // Tests call this inside a handler, whose posts only a nested poll() can see.
    plain_.loop().io().poll();
    while (opening.running() > 0) plain_.loop().run_one();
  }
  std::size_t in_flight_max_bytes() const override { return plain_.in_flight_max_bytes(); }

 private:
  Task<void> open(NodeId node) {
    auto opening = open_offloaded_quic(env(), plain_.loop().io(), plain_.options_of(node), policy_);
    auto opened = co_await std::move(opening);
    nodes_[node] = std::move(opened).value();
    for (const NodeId other : {kAnna, kBert, kCleo})
      nodes_[node]->set_address(other, plain_.address_of(other));
  }

  const OffloadPolicy policy_;
  QuicCluster plain_;  // provides the loop, the certificates and the ports
  std::map<NodeId, std::unique_ptr<QuicTransport>> nodes_;
};

}  // namespace predastore::net::testing
