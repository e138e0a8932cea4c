#pragma once

#include <map>
#include <optional>
#include <vector>

#include "env/clock.h"
#include "model/ids.h"

namespace predastore::cluster {

// Whether a clock that is not hopelessly wrong could say this: one without a battery begins in
// 1970.
bool is_possible(WallTime time);

// The time that most nodes agree on: the clock in the middle, this node's own included. Each
// reading counts on by the monotonic clock here, so that a wall clock which jumps is noticed at
// once, and a node that is down still counts as it was last heard. On one loop.
class ClusterTime {
 public:
  ClusterTime(Clock& clock, NodeId self) : clock_(clock), self_(self) {}

  NodeId self() const { return self_; }
  void set_others(const std::vector<NodeId>& others);  // that have not departed
  std::size_t node_count() const { return node_count_; }
  // A node's clock said `theirs` at `when`.
  void hear(NodeId node, WallTime theirs, Instant when);

  // For stamps on what is stored: this node's clock as long as it is right, else the agreed time.
  WallTime now() const;
  // Whether a majority of the clocks is close to the agreed time, or every node has responded.
  bool is_confirmed() const;
  // How far a node's clock is ahead of the agreed time; none while that is not known.
  std::optional<Duration> ahead(NodeId node) const;
  // What the clocks show now: this node's, and those read within `age_max`. Omits impossible times.
  std::map<NodeId, WallTime> clocks(Duration age_max) const;

 private:
  // The wall clock at the beginning of the monotonic one.
  using Beginning = Duration;
  struct Reading {
    Beginning beginning{};
    Instant when{};
  };

  Beginning own_beginning() const;
  std::optional<Beginning> agreed_beginning() const;

  Clock& clock_;
  NodeId self_;
  std::size_t node_count_ = 1;
  std::map<NodeId, Reading> others_;
};

}  // namespace predastore::cluster
