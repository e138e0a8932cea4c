#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "meta/state/transaction.h"

namespace predastore::meta {

inline constexpr std::uint32_t kEntryVersion = 1;
inline constexpr std::uint32_t kCommandVersion = 1;

// Applies a log entry: validates it, filters repeated proposals, and runs the handler of each
// command (meta/command_table.h). Used on one thread.
class Applier {
 public:
  explicit Applier(State& state) : txn_(state) {}

  // Serialised EntryAnswer. An error stops the replica: an entry that this build does not know, or
  // a failure of the view. Refusals are answers.
  Result<std::string> apply(std::string_view entry, std::uint64_t term);
  pb::System& system() { return txn_.system; }
  const std::set<Incarnation>& woken_feeds() const { return txn_.woken_feeds; }
  const std::set<Incarnation>& woken_replications() const { return txn_.woken_replications; }

 private:
  pb::Answer apply_proposal(pb::Proposal& proposal);
  pb::Answer apply_command(pb::Command& command);

  Transaction txn_;
  pb::System system_before_;  // the last command
};

}  // namespace predastore::meta
