#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backup/key_inventory.h"
#include "meta/state/recovery.h"
#include "raft/reaction.h"
#include "raft/replica.h"

namespace predastore::journal {

// The last entry of the journal. A replica that has another entry there reports a shorter log.
struct JournalEnd {
  std::uint64_t history = 0;
  std::uint64_t index = 0;
  std::uint32_t link = 0;
  // Not transmitted. A restore ends before `index` if a crash has interrupted the last segment.
  std::optional<std::uint64_t> restorable_index{};
};
BOOST_DESCRIBE_STRUCT(JournalEnd, (), (history, index, link))

struct ReplicaPosition {
  std::uint64_t group = 0;
  std::uint64_t applied_index = 0;  // entries up to here are known to be committed
  std::uint64_t id = 0;
  std::vector<std::uint64_t> voters{};  // their ids, by this replica's log
  // The last entry with a command. The entry of a recovery does not count.
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::int64_t time_ms = 0;  // 0: the entry was trimmed
  std::optional<meta::JournalCutoff> cutoff{};
  std::optional<std::string> state_damage{};                    // then only the log is usable
  std::optional<std::vector<backup::NeededKey>> needed_keys{};  // none: unknown
  // Not transmitted.
  bool has_complete_log = false;
  raft::Finding finding = raft::Finding::none;  // why it must not continue under its id
  // Of a sole voter with a damaged state: the entries that a restore lacks, if its log has the
  // JournalEnd.
  std::vector<raft::CommittedEntry> tail{};
};
BOOST_DESCRIBE_STRUCT(ReplicaPosition, (),
                      (group, applied_index, id, voters, index, term, time_ms, cutoff, state_damage,
                       needed_keys))

// What a node tells a recovery about its metadata.
struct MetadataReport {
  bool is_serving = false;  // it can read the metadata through a leader
  bool is_blocked = false;  // its leader has found a rollback
  std::vector<std::uint64_t> replaced_groups{};
  std::optional<ReplicaPosition> replica{};           // none: it has no usable replica
  std::optional<std::string> failure{};               // why an existing replica is unusable
  std::optional<std::uint64_t> failed_index{};        // the last entry that it had applied
  std::optional<std::vector<std::string>> key_ids{};  // of its master keys and sealing keys
};
BOOST_DESCRIBE_STRUCT(MetadataReport, (),
                      (is_serving, is_blocked, replaced_groups, replica, failure, failed_index,
                       key_ids))

}  // namespace predastore::journal
