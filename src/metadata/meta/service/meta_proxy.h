#pragma once

#include <memory>
#include <utility>

#include "env/sync.h"
#include "meta/service/replicated_meta_service.h"

namespace predastore::meta {

// The metadata service for a loop other than the service's own, the home loop. Commands run on the
// home loop. Queries read the state on this loop, after the home loop has confirmed for a batch of
// them that it is current. If this replica cannot respond, the home loop finds one that can.
class MetaProxy final : public MetaService {
 public:
  // `env` is of this loop. `at_home` and `state` outlive this. Without `state`, queries also run on
  // the home loop.
  MetaProxy(Environment env, Executor home, ReplicatedMetaService& at_home, StateMachine* state)
      : Client(env, at_home), home_(std::move(home)), at_home_(at_home), state_(state) {}

  Task<Result<pb::Answer>> execute(pb::Command command, WriteDeadline deadline) override;
  Task<Result<void>> query(pb::Query request, Instant deadline, pb::QueryAnswer& answer) override;

 private:
  // Queries that ask together.
  struct Round {
    explicit Round(Clock& clock) : ended(clock) {}
    Signal ended;
    bool has_ended = false;
    bool is_current = false;
  };
  Task<bool> is_current();
  Task<Result<void>> answer_here(const pb::Query* request, pb::QueryAnswer* answer);

  Executor home_;
  ReplicatedMetaService& at_home_;
  StateMachine* state_;
  std::shared_ptr<Round> asked_;  // the home loop is at it
  std::shared_ptr<Round> next_;   // waits for that
};

}  // namespace predastore::meta
