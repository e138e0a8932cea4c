#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace predastore::cluster {

// The state of the metadata journal on the data drives, as the leader reports it.
struct JournalHealth {
  // The drives have every change up to this time, since 1970. 0: they cannot restore the cluster.
  std::int64_t recovery_point_ms = 0;
  std::uint64_t index = 0;         // of the last log entry that a restore would reach
  std::uint64_t lag_seconds = 0;   // how long the oldest later change has waited
  std::int64_t checkpoint_ms = 0;  // of the checkpoint that a restore would start from
  std::uint64_t stored_bytes = 0;  // on all drives, including parity
  // The versions of the default master key that a restore needs.
  std::vector<std::uint32_t> key_versions{};
  std::string problem{};    // empty if the journal and the checkpoints work
  bool is_overdue = false;  // the problem degrades the cluster: it has lasted long, or is damage
};
BOOST_DESCRIBE_STRUCT(JournalHealth, (),
                      (recovery_point_ms, index, lag_seconds, checkpoint_ms, stored_bytes,
                       key_versions, problem, is_overdue))

}  // namespace predastore::cluster
