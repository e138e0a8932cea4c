#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/sync.h"
#include "raft/core/core.h"
#include "raft/entry_cache.h"
#include "raft/fetch_plan.h"
#include "raft/log/entry_log.h"
#include "raft/log/vote_file.h"
#include "raft/log_need.h"
#include "raft/peer_link.h"
#include "raft/pending.h"
#include "raft/reads.h"
#include "raft/replica.h"
#include "raft/snapshot_fetch.h"
#include "raft/snapshot_source.h"

namespace predastore::raft {

struct VoterParts {
  ReplicaOptions options;
  std::unique_ptr<EntryLog> log;
  std::unique_ptr<VoteFile> vote;
};

// Beside the log.
inline std::string checkpoint_directory_of(const ReplicaOptions& options) {
  return options.directory + ".checkpoint";
}
inline std::string fetched_directory_of(const ReplicaOptions& options) {
  return options.directory + ".fetched";
}
inline std::string installing_file_of(const ReplicaOptions& options) {
  return options.directory + "/installing";
}

// Drives the core: its outputs to disk, peers, state machine and callers; their answers back to it.
// Everything is on one loop and the core never waits for a disk: the log writer, the applier, and
// each peer's link are tasks of their own.
class Voter final : public LinkOwner {
 public:
  Voter(Environment env, VoterParts parts, rpc::Client& client, StateMachine& state_machine);
  ~Voter() override;

  Task<void> run();
  Task<void> stop();
  Task<Result<std::string>> propose(std::string command, Instant deadline);
  Task<Result<std::uint64_t>> read_barrier(Instant deadline);
  // Answers another replica's question for the index of a read.
  Task<void> answer_read_point(rpc::Call call);
  Task<Result<void>> transfer_leadership(NodeId to, Instant deadline);
  Task<void> hand_over(Instant deadline);
  Task<Result<void>> change_members(MemberChange change, Instant deadline);
  Task<Result<std::vector<CommittedEntry>>> read_applied(std::uint64_t first_index,
                                                         std::size_t bytes_max);
  Task<Result<LogCheck>> verify_log(std::uint64_t cursor);
  ReplicaStatus status() const;
  GroupStatus group() const;
  // A piece of the state for another replica.
  Task<void> serve_snapshot(rpc::Call call);
  // Messages of one peer, until it or we end the stream. The caller keeps this alive until then.
  Task<void> receive(rpc::Call call);

  SharedEntry cached(std::uint64_t index) const override;
  Task<Result<std::vector<Entry>>> load(std::uint64_t first_index, std::uint64_t last_index,
                                        std::size_t bytes_max) override;
  std::optional<std::uint64_t> term_at(std::uint64_t index) const override {
    return core_.log().term_at(index);
  }
  bool leads(std::uint64_t term) const override;
  void on_lost(NodeId peer) override;
  void on_damage(Error error) override;

 private:
  struct Proposal {
    std::uint64_t term = 0;
    std::size_t size_bytes = 0;
    std::shared_ptr<Pending<std::string>> pending;
  };
  struct QueuedProposal {
    std::string command;
    std::shared_ptr<Pending<std::string>> pending;
  };
  struct Save {
    std::uint64_t number = 0;
    std::optional<HardState> hard_state;
    std::optional<Snapshot> reset;  // the log begins anew after it, before the entries
    std::vector<SharedEntry> entries;
    std::size_t size_bytes = 0;
  };
  struct SpaceWait {
    Error error;
    Instant since;
  };
  struct Inbound {
    NodeId peer;
    net::Stream* stream;
  };

  // voter.cc: the core and those who wait for it
  void pump();
  void handle(Output output);
  void note_role();
  void fail(Error error);
  Task<void> keep_copies();
  Task<bool> leave_to_copies();
  void resolve_all(ErrorCode unknown_code, const char* detail);
  void give_up_proposals(std::uint64_t first_index, std::uint64_t last_index);
  void report_loss(std::uint64_t index);
  void set_applied(std::uint64_t index);
  Task<Result<std::uint64_t>> append_change(MemberChange change, Instant deadline);
  Result<void> admit(std::size_t command_bytes) const;
  void propose_queued();
  std::optional<NodeId> node_of(VoterId id) const;
  PeerLink& link_to(NodeId node);

  // voter_tasks.cc: the tasks
  Task<void> tick_loop();
  Task<void> propose_loop();
  Task<void> write_loop();
  Task<Result<void>> write_saves();
  Task<Result<void>> finish_copies();
  Task<Result<void>> store(const std::function<Task<Result<void>>()>& write);
  Task<bool> wait_for_space(Error error);
  bool is_log_blocked() const;
  Save take_saves();
  Task<Result<void>> tidy_log();
  Task<void> apply_loop();
  Task<Result<void>> apply_some();
  void answer_applied(std::vector<CommittedEntry> entries, std::vector<std::string> answers,
                      std::uint64_t last_index);
  Task<Result<Message>> read_message(net::Stream& stream);
  void accept(Message message);
  bool speaks_for(NodeId peer, const Message& message);
  std::uint64_t retained_log_bytes() const;
  std::uint64_t index_to_trim() const;

  // voter_health.cc
  bool is_sole_voter() const;
  void check_state();
  Task<Result<void>> verify_vote();
  void fail_on_log(Error error);
  void fail_to_install(Error error);

  // voter_snapshot.cc
  std::uint64_t snapshot_index_min() const;
  void start_fetch(std::uint64_t index_min);
  Task<void> fetch_snapshot(NodeId from, std::uint64_t index_min);
  Task<Result<FetchedSnapshot>> fetch_verified(NodeId from, std::uint64_t index_min);
  bool contradicts_log(const Snapshot& snapshot) const;
  Task<Result<void>> discard_state(SnapshotFetch::Shortage shortage, std::uint64_t index_min);
  Task<Result<void>> install_fetched();
  Task<Result<void>> end_install();
  void begin_log_need(const SnapshotManifest& manifest);
  std::optional<Snapshot> describe(StatePoint point) const;

  Environment env_;
  ReplicaOptions options_;
  std::unique_ptr<EntryLog> log_;
  std::unique_ptr<VoteFile> vote_;
  StateMachine& state_machine_;
  Core core_;
  EntryCache cache_;
  rpc::Client& client_;
  std::map<NodeId, std::unique_ptr<PeerLink>> links_;
  std::map<VoterId, NodeId> heard_from_;  // whom no configuration here names
  SnapshotSource source_;
  SnapshotFetch fetch_;
  FetchPlan fetch_plan_;
  std::optional<Error> damage_;  // of the state; nothing is applied until it is replaced
  bool lacks_fetch_space_ = false;
  bool is_fetching_ = false;
  bool is_first_fetch_ = true;
  std::optional<FetchedSnapshot> fetched_;  // to be installed
  bool is_install_pending_ = false;         // the log does not know of it durably yet
  LogNeed log_need_;
  std::uint64_t free_bytes_ = 0;  // measured while the log exceeds `log_bytes_max`
  std::set<NodeId> lost_;
  bool is_pumping_ = false;

  std::deque<Save> saves_;
  std::size_t unsaved_bytes_ = 0;
  std::optional<SpaceWait> space_wait_;  // of the log writer
  Instant settle_at_ = kNever;
  Instant trim_at_{};
  std::uint64_t apply_target_ = 0;
  std::uint64_t applied_ = 0;

  std::deque<QueuedProposal> queued_proposals_;
  std::size_t queued_bytes_ = 0;
  std::map<std::uint64_t, Proposal> proposals_;  // by index
  std::size_t proposed_bytes_ = 0;
  Reads reads_;
  std::size_t read_count_ = 0;  // of callers
  std::vector<Inbound> inbound_;

  ReplicaStatus noted_;
  std::optional<Error> failure_;
  bool has_lost_entries_ = false;
  bool has_io_error_ = false;
  bool can_be_reopened_ = false;
  bool is_running_ = false;
  bool is_stopping_ = false;
  std::size_t calls_ = 0;
  Instant tick_at_ = kNever;
  Signal tick_changed_;  // to an earlier time
  Signal stopping_;
  Signal idle_;
  Signal save_queued_;
  Signal apply_wanted_;
  Signal applied_changed_;
  Signal role_changed_;
  Signal proposal_queued_;
  Semaphore vote_turn_;  // the log writer or the verification
  TaskGroup tasks_;
};

}  // namespace predastore::raft
