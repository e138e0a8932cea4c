#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "env/periodic_task.h"
#include "kms/sealing/sealing_keys.h"

namespace predastore::kms {

// On the leader, runs a ResealPass after an upgrade, a restore or a rotation. On every node,
// publishes its problem in settings::kSealingProblem, so that `status` need not query the nodes.
class SealingUpkeep final : public PeriodicTask {
 public:
  // All outlive this.
  struct Parts {
    NodeId self;
    meta::MetaService& meta;
    SealingKeys& keys;
    std::function<bool()> is_leader;
  };
  SealingUpkeep(Clock& clock, Parts parts)
      : PeriodicTask(clock, {"seal-secrets", 5s}), time_(clock), parts_(std::move(parts)) {}

 private:
  Task<Result<void>> run_once() override;
  Task<Result<void>> reseal_if_due(Instant deadline);
  Task<Result<void>> publish_problem(Instant deadline);

  Clock& time_;
  Parts parts_;
  std::optional<std::vector<std::string>> key_ids_;  // at the last pass
  Instant next_pass_{};
  Duration pass_interval_{};
  std::string pass_problem_;
};

}  // namespace predastore::kms
