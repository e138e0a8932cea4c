#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "cluster/identity/group_guard.h"
#include "cluster/members/members_file.h"
#include "cluster/members/registry.h"
#include "env/periodic_task.h"
#include "meta/state/state_machine.h"
#include "raft/replica.h"

namespace predastore::cluster {

// Flushes the metadata state when the nodes or their addresses change. A restarted replica can
// catch up only if its configuration or its durable state has the leader's address.
class AddressFlush final : public PeriodicTask {
 public:
  AddressFlush(Clock& clock, const Registry& registry, meta::StateMachine& state)
      : PeriodicTask(clock, {.name = "address-flush", .interval = 1s, .runs_at_start = true}),
        registry_(registry),
        state_(state) {}

 private:
  Task<Result<void>> run_once() override;

  const Registry& registry_;
  meta::StateMachine& state_;
  std::optional<std::uint64_t> durable_digest_;
};

// Creates the members file and keeps it current.
class MembersFileWriter final : public PeriodicTask {
 public:
  struct Parts {
    MembersFile& file;
    const Registry& registry;
    const raft::Replica& replica;
    const GroupGuard& groups;
    std::function<void()> on_new_nodes;  // the file now has other nodes or addresses
  };
  MembersFileWriter(Clock& clock, Parts parts)
      : PeriodicTask(clock, {.name = "members-file", .interval = 500ms, .runs_at_start = true}),
        parts_(std::move(parts)) {}

  bool is_enabled() const override {
    return parts_.registry.was_read() && !parts_.groups.is_refused();
  }

 private:
  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;

  Parts parts_;
  std::size_t marked_voters_ = 0;
  std::optional<std::uint64_t> written_digest_;
};

}  // namespace predastore::cluster
