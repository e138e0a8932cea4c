#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "env/clock.h"
#include "journal/format/piece_name.h"
#include "model/pool.h"

namespace predastore::journal {

// What the leader knows about the history that it writes. The appender replaces it after an
// election or a break in the log.
struct Tenure {
  std::uint64_t term = 0;
  HistoryId history{};
  bool is_over = false;

  // Set by the appender.
  std::uint64_t index = 0;       // segments are durable up to this entry
  WriteEpoch write_epoch{};      // and contain all entries of earlier epochs
  std::int64_t complete_ms = 0;  // and every change before this time
  std::uint64_t appended_bytes = 0;
  std::uint32_t link = 0;  // of the entry `index`

  WriteEpoch overrun_epoch{};  // an overrun mark covers the garbage of earlier epochs

  // Set by the checkpointer's audit.
  bool is_audited = false;
  bool is_restorable = false;  // a readable checkpoint and segments lead up to `index`
  bool has_damage = false;     // in a piece of this history that is still needed
  std::int64_t checkpoint_ms = 0;
  std::optional<Error> checkpoint_error{};
  // The pools whose drives alone cannot restore the metadata, and since when.
  std::map<Pool, Instant> incomplete_pools{};
  std::map<Pool, Error> pool_errors{};  // of the last checkpoint

  // Set by the audit, and extended by the appender.
  std::uint64_t stored_bytes = 0;
  std::set<std::uint32_t> key_versions{};  // of the pieces that a restore reads; 0: plaintext
};

}  // namespace predastore::journal
