#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "env/clock.h"

namespace predastore::meta {

// Where the metadata has deliberately left the journal, as a recovery or restore does. Without this
// record, the rest of the journal would prove a rollback (docs/internals/journal.md).
struct JournalCutoff {
  std::uint64_t history = 0;  // this history and all earlier ones have ended
  std::uint64_t index = 0;    // of the last entry that the metadata has taken from them
  std::int64_t time_ms = 0;   // of that entry
  bool is_loss_accepted = false;

  std::string encode() const;
  static std::optional<JournalCutoff> decode(std::string_view text);
};
BOOST_DESCRIBE_STRUCT(JournalCutoff, (), (history, index, time_ms, is_loss_accepted))

// The first entry of a Raft group that a recovery or restore has created. It turns the sweep off,
// because the lost changes may name shards that this replica does not know.
// The cutoff is a proposal without a session, which no release applies. The leader stores it.
std::string recovery_entry(WallTime now, const std::optional<JournalCutoff>& cutoff = {});

struct StoredCutoff {
  JournalCutoff cutoff;
  bool is_recovery = false;  // the entry is a recovery_entry()
};
// The cutoff that a log entry stores, if any.
std::optional<StoredCutoff> find_cutoff(const std::string& entry_bytes);

}  // namespace predastore::meta
