#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// The reaction to outdated or damaged metadata, for the server and for `recover`
// (docs/internals/metadata.md). Detectors report a Finding, and do not decide. Pure.
namespace predastore::raft {

enum class Finding : std::uint8_t {
  none,
  damaged_state,    // the log and the vote are intact
  damaged_replica,  // it cannot run, or its log, vote or identity is in doubt
  missing,          // no in-sync copy is left
  rolled_back,      // it lacks entries that it had stored
  diverged,         // it has committed entries that another history lacks
  replaced,         // a recovery has replaced its Raft group
  maybe_abandoned,  // the drives that would record a failover from it are missing
};

struct Diagnosis {
  Finding finding = Finding::none;
  std::string reason{};
};

enum class Quorum : std::uint8_t {
  impossible,   // there are no other nodes, or they depend on this replica
  unconfirmed,  // other nodes exist
  serving,      // a majority has confirmed a read without this replica
};

// What is known to be available instead of the local metadata. The defaults permit the least.
struct Sources {
  Quorum quorum = Quorum::impossible;
  bool has_unique_entries = false;  // this replica has committed entries that the quorum lacks
  bool has_intact_copy = false;     // in sync, on another drive of this node
  bool has_complete_log = false;    // the local log was never trimmed
  bool has_intact_peer = false;     // another member can supply its state
  bool accepts_loss = false;        // an operator has decided against this replica
};

enum class Reaction : std::uint8_t {
  serve,
  fail_over,       // to the passive copy
  replay_log,      // into an empty state
  fetch_state,     // from another member
  rejoin,          // move the replica aside, and join with a new replica id
  wait_for_peers,  // change nothing, and decide again later
  needs_operator,  // change nothing
};

Reaction react(Finding finding, const Sources& sources);

// Whether the replica may still vote and store entries under its id.
constexpr bool may_vote(Finding finding) {
  return finding == Finding::none || finding == Finding::damaged_state;
}

// What happens next, or what the operator must do. Sentences without the final period.
std::string_view advice_for(Finding finding, Reaction reaction);

}  // namespace predastore::raft
