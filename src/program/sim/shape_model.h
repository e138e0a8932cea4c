#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "env/clock.h"

namespace predastore::sim {

// What an operator may expect of a cluster, by which machines have failed; it knows no layouts.
// While `tolerated` machines are down, and all was whole before, everything reads and writes. When
// all are back, everything does so whatever was done meanwhile: nothing is lost for good.
class ShapeModel {
 public:
  ShapeModel(std::size_t tolerated, Instant now) : tolerated_(tolerated), serves_since_(now) {}

  // `was_whole`: nothing lacked a shard before.
  void fail(std::size_t machine, bool was_whole, Instant now) {
    is_sure_ = was_whole && down_.empty();
    down_.insert(machine);
    look(now);
  }
  // Or the cluster has dismissed it, and must do without.
  void end_failure(std::size_t machine, Instant now) {
    down_.erase(machine);
    look(now);
  }

  // Since when everything must read and write; none: something may not.
  std::optional<Instant> serves_since() const { return serves_since_; }
  const std::set<std::size_t>& down() const { return down_; }

 private:
  void look(Instant now) {
    const bool serves = down_.empty() || (is_sure_ && down_.size() <= tolerated_);
    if (!serves) serves_since_.reset();
    if (serves && !serves_since_) serves_since_ = now;
  }

  std::size_t tolerated_;
  std::set<std::size_t> down_;
  bool is_sure_ = false;  // only those that are down can lack anything
  std::optional<Instant> serves_since_;
};

}  // namespace predastore::sim
