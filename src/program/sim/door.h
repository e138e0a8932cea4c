#pragma once

#include <memory>
#include <utility>

#include "sim/cluster.h"
#include "sim/node_program.h"

namespace predastore::sim {

// Where a client comes in: a life of a node, and one of its event loops.
struct Door {
  std::shared_ptr<Life> life;
  std::size_t loop = 0;  // 0: the first one

  // Empty if the drawn node is down.
  static Door draw(const Cluster& cluster, SimRandom& random) {
    auto drawn = cluster.life(random.below(cluster.size()));
    if (drawn == nullptr || !drawn->is_ready) return {};
    const std::size_t index = drawn->loops.empty() ? 0 : random.below(1 + drawn->loops.size());
    return {std::move(drawn), index};
  }

  Life* operator->() const { return life.get(); }
  bool operator==(std::nullptr_t) const { return life == nullptr; }
  TaskGroup& calls() const { return loop == 0 ? life->calls : life->loops[loop - 1]->calls; }
  Clock& clock() const { return loop == 0 ? life->host.clock : life->loops[loop - 1]->clock; }
  node::Node& node() const { return program().node(); }
  object::ObjectStore& objects() const {
    return loop == 0 ? node().objects() : program().objects_on(loop - 1);
  }
  NodeProgram& program() const { return program_of(life); }
};

}  // namespace predastore::sim
