#pragma once

#include <functional>

#include "env/environment.h"
#include "env/periodic_task.h"
#include "meta/meta_service.h"
#include "meta/state/state_machine.h"
#include "rpc/message_type.h"

namespace predastore::cluster {

// Keeps a node out of service until it knows that the cluster has reached the lowest level that
// this release serves. Once open, it stays open. See docs/internals/upgrades.md. On one loop.
class LevelGate {
 public:
  // All outlive this.
  LevelGate(Environment env, FeatureLevel lowest, const meta::StateMachine& state,
            meta::MetaService& meta)
      : env_(env), lowest_(lowest), state_(state), meta_(meta) {}

  // Asks the leader until the gate opens. False: `stopping` came first. Calls `on_below` after
  // the first response with a lower level.
  Task<bool> open(StopSignal* stopping, std::function<void()> on_below);

  FeatureLevel lowest_level() const { return lowest_; }
  bool is_open() const { return is_open_ || state_.feature_level() >= lowest_; }
  // The leader has reported a lower level. A gate can also be closed for lack of a leader.
  bool is_below() const { return is_below_ && !is_open(); }
  // Also true before a leader responds, if the local replica has a lower level.
  bool is_probably_below() const { return !is_open() && (is_below_ || state_.is_initialised()); }
  // A closed gate admits only what elects a leader, raises the level or restores the metadata.
  Result<void> admit(rpc::MessageType type) const;

 private:
  Environment env_;
  FeatureLevel lowest_;
  const meta::StateMachine& state_;
  meta::MetaService& meta_;
  bool is_open_ = false;
  bool is_below_ = false;
};

}  // namespace predastore::cluster
