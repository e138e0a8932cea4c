#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "env/environment.h"
#include "model/feature_level.h"
#include "model/ids.h"
#include "raft/core/configuration.h"
#include "rpc/rpc.h"

namespace predastore::raft {

class Copies;

struct CommittedEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::string command;
};

// The entry that a state is at: the last one with a command that was applied.
struct StatePoint {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
};

// What the log is applied to. Called by one replica, one call at a time, entries in order. Indexes
// skip those entries with which leaders begin their terms: they carry no command.
class StateMachine {
 public:
  virtual ~StateMachine() = default;
  // The answers, one an entry. An error stops the replica, unless damage() explains it.
  virtual Task<Result<std::vector<std::string>>> apply(std::vector<CommittedEntry> entries) = 0;
  // The last entry that was applied: what is in the state now.
  virtual std::uint64_t applied_index() const = 0;
  // What a restart would find applied, at least; the log up to it may go. Zero keeps all of it.
  virtual std::uint64_t durable_index() const { return 0; }
  // About the size of a snapshot. 0: unknown.
  virtual std::uint64_t stored_bytes() const { return 0; }
  // Of the cluster, as far as this state knows: what replicas may say to each other.
  virtual FeatureLevel feature_level() const { return FeatureLevel::first; }
  // Before a checkpoint() that is not urgent, so that this has little left to do; beside apply.
  virtual Task<Result<void>> prepare_checkpoint();
  // The state as it is now, as files in `directory`, which is made (its parent is there); durable
  // when it returns. Never beside an apply. Unsupported: it cannot be copied.
  virtual Task<Result<StatePoint>> checkpoint(std::string directory);
  // The state becomes what checkpoint() made, on another node perhaps: `directory` is moved from.
  // Durable when it returns; after a crash it is the old one or the new one.
  virtual Task<Result<void>> install(std::string directory);
  // Deletes the state to make space for a snapshot, if that frees `bytes_min`. It then has damage()
  // until install(). May run beside any call but install().
  virtual Task<Result<void>> discard(std::uint64_t bytes_min);
  // Why the stored state cannot be trusted. Polled often. It lasts, also across restarts, until an
  // install() succeeds or a read error proves temporary. Meanwhile applied_index() keeps its value,
  // or is 0 if it is unreadable.
  virtual std::optional<Error> damage() const { return std::nullopt; }
  // Reads all files of a fetched checkpoint, without changing them. Corruption: they must not be
  // installed. May run beside any other call, and while the state is damaged.
  virtual Task<Result<void>> verify_checkpoint(std::string directory);
  // Reads the stored state, because a checkpoint of it was bad. Findings appear in damage(). May
  // run beside any other call.
  virtual Task<void> check_for_damage();
};

enum class ReplicaRole : std::uint8_t { follower, candidate, leader };
struct ReplicaStatus {
  ReplicaRole role = ReplicaRole::follower;
  std::optional<NodeId> leader;
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::string failure;      // not empty: this voter has stopped for good, and why
  bool is_damaged = false;  // with it: what is on the disk is not what was written
  bool is_voter = false;    // in its own view, which may be behind
  // With a failure: a resource was short, or I/O on the log, the vote or a snapshot failed. What
  // the replica has acknowledged is on the disk, and it may be opened again.
  bool can_be_reopened = false;
  // Not empty: why the state is damaged. The replica votes and stores entries while it fetches a
  // new state. It serves no requests, and never reports the role of leader.
  std::string state_damage{};
  bool is_repair_blocked = false;  // with it: no other member has supplied an intact state
  bool is_slow = false;            // as MemberStatus::is_slow, according to the leader
  ErrorCode failure_code = ErrorCode::Internal;  // of `failure`; not sent to other nodes
};

// The group as its leader sees it.
struct MemberStatus {
  Member member;
  std::uint64_t stored_index = 0;  // known to be stored there
  bool is_heard = false;
  bool needs_snapshot = false;
  // How long the member takes to store or apply an entry: the recent median, or the age of its
  // backlog if that is larger.
  Duration delay{};
  bool is_slow = false;  // for several seconds, its delay has been far above the majority's
  bool is_state_damaged = false;
  bool is_catching_up = false;  // it lacks committed entries from before the leader's election
};
struct GroupStatus {
  std::uint64_t group = 0;
  VoterId self;
  std::uint64_t last_index = 0;  // of the leader's log
  std::vector<MemberStatus> members;
};

// One step of the verification of a log.
struct LogCheck {
  std::uint64_t next_cursor = 0;  // zero: this was the last step
  std::uint64_t read_bytes = 0;
  std::string repaired_file{};  // a damaged copy of the vote, which was rewritten
};

struct ReplicaOptions {
  std::string directory;  // of the log and the vote
  NodeId self;
  std::uint64_t group = 0;  // messages of another group are not heard
  VoterId id{};             // zero: the first one of this node
  // The nodes of the first configuration, of which this is one; empty: a leader will tell. Counts
  // until the log has a configuration.
  std::vector<NodeId> voters;
  Duration election_timeout = 1000ms;  // randomised up to one and a half of this
  Duration heartbeat_interval = 200ms;
  bool is_cold_start = false;               // see CoreOptions
  std::size_t pending_max = 4096;           // proposals waiting; more are refused with Unavailable
  std::uint64_t log_file_bytes = 8u << 20;  // the log goes in whole files
  std::size_t cache_bytes_max = 16u << 20;  // the end of the log in memory, for those who keep up
  // The log that is kept for absent members. A larger state keeps more, if there is space.
  std::uint64_t log_bytes_max = 256u << 20;
  std::uint32_t snapshot_piece_bytes = 1u << 20;  // one is on its way at a time
  Copies* copies = nullptr;  // of log, vote and state on other drives; none; outlives the replica
  std::uint64_t snapshot_bytes_per_second = 128u * 1024 * 1024;  // that a fetch asks for, at most
  // The log after this index is kept for read_applied(), within the same limit. May be empty.
  std::function<std::uint64_t()> retained_after{};
};

// One voter: the pure core (raft/core), its log, its messages and the state machine, on one loop.
class Replica {
 public:
  virtual ~Replica() = default;
  virtual Task<void> run() = 0;   // until stop(), or a failure of the disk or the state machine
  virtual Task<void> stop() = 0;  // what waits is answered, what runs ends; before destruction
  // The answer of apply. NotLeader and Unavailable: nothing was or will be done. TimedOut: outcome
  // unknown. Commands are 1 byte to 8 MiB (else InvalidArgument).
  virtual Task<Result<std::string>> propose(std::string command, Instant deadline) = 0;
  // A read of this replica begun after this returns sees everything committed before the call: up
  // to the index that the leader, whom another asks, gives after a majority round begun after it
  // was asked, shared by all that wait. TimedOut, Unavailable, NotLeader: ask again, perhaps
  // elsewhere.
  virtual Task<Result<std::uint64_t>> read_barrier(Instant deadline) = 0;
  // Leader only: hands the leadership to another voter, so that this one can be stopped without the
  // group waiting for an election timeout. Unavailable: it did not come to it, and this one leads
  // on.
  virtual Task<Result<void>> transfer_leadership(NodeId to, Instant deadline);
  // Before an orderly stop: as transfer_leadership(), to the voter that has most of the log, if
  // this one leads and another is heard; and what was proposed here is answered, if there is time.
  virtual Task<void> hand_over(Instant deadline);
  // Leader only (else NotLeader): one change of members; returns when it is committed. Unavailable
  // and InvalidArgument: not done, and why. TimedOut: outcome unknown.
  virtual Task<Result<void>> change_members(MemberChange change, Instant deadline);
  // Consecutive entries from `first_index`: at least one, and about `bytes_max` at most. Those that
  // are not for the state machine have no command. NotFound: the first is trimmed or not applied.
  virtual Task<Result<std::vector<CommittedEntry>>> read_applied(std::uint64_t first_index,
                                                                 std::size_t bytes_max);
  // Verifies one file of the log on disk. Cursor 0 starts a pass, and also verifies the vote.
  // Corruption: the replica has stopped, and never votes again. Only a sole voter without a standby
  // copy continues.
  virtual Task<Result<LogCheck>> verify_log(std::uint64_t cursor);
  virtual GroupStatus group() const { return {}; }  // leader only
  virtual ReplicaStatus status() const = 0;
};

// Opens the log (recovering it) and registers the handlers of raft's messages, of read_index and of
// snapshots with `server`. `client` carries the first two on Lane::raft. Corruption: this replica
// must not go on. In options.directory are log and vote, beside it (its name and a suffix)
// checkpoints and what is fetched.
Task<Result<std::unique_ptr<Replica>>> open_replica(Environment env, ReplicaOptions options,
                                                    rpc::Server& server, rpc::Client& client,
                                                    StateMachine& state_machine);

}  // namespace predastore::raft
