#pragma once

#include <functional>

#include "meta/state/state.h"

namespace predastore::meta {

// The sessions of proposers. A session numbers its commands, and each number is executed at most
// once: a repeated proposal gets the answer that was kept. A part of Applier; one thread.
class Sessions {
 public:
  using Execute = std::function<pb::Answer(pb::Command& command)>;

  // Both outlive this.
  Sessions(State& state, pb::System& system) : state_(state), system_(system) {}

  Result<pb::Answer> open();
  // The answer to the proposal: of `execute`, now or earlier. An error when its number is no longer
  // known, and must not be proposed anew.
  pb::Answer answer(pb::Proposal& proposal, const Execute& execute);
  void expire();  // those that were silent for too many write epochs

 private:
  State& state_;
  pb::System& system_;
};

}  // namespace predastore::meta
