#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "cluster/addresses/address_messages.h"
#include "cluster/members/registry.h"
#include "env/periodic_task.h"

namespace predastore::cluster {

// Announces this node's address to its peers, and searches for the peers that are not connected.
// It needs no quorum. It starts after clone detection, so a rejected clone announces nothing.
class AddressExchange final : public PeriodicTask {
 public:
  AddressExchange(Environment env, rpc::Client& client, AddressBook& book, Registry& registry)
      : PeriodicTask(env.clock,
                     {.name = "address-exchange", .interval = 1s, .runs_at_start = true}),
        env_(env),
        client_(client),
        book_(book),
        registry_(registry) {}

  Task<void> answer(rpc::Call call);

 private:
  Task<Result<void>> run_once() override;
  Task<void> announce(NodeId peer, AddressRequest request);

  Environment env_;
  rpc::Client& client_;
  AddressBook& book_;
  Registry& registry_;
  std::set<NodeId> informed_;  // since they connected
  std::size_t turn_ = 0;
};

}  // namespace predastore::cluster
