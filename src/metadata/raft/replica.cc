#include "raft/replica.h"

#include <algorithm>
#include <utility>

#include "raft/copies/copies.h"
#include "raft/identity.h"
#include "raft/voter.h"

namespace predastore::raft {
namespace {

Result<void> check_options(const ReplicaOptions& options) {
  if (!options.voters.empty() &&
      std::ranges::find(options.voters, options.self) == options.voters.end())
    return make_error(ErrorCode::InvalidArgument, "this node is not one of the voters");
  if (options.heartbeat_interval <= Duration::zero() ||
      options.election_timeout < 3 * options.heartbeat_interval)
    return make_error(ErrorCode::InvalidArgument,
                      "the election timeout must be at least three heartbeats");
  if (options.pending_max == 0)
    return make_error(ErrorCode::InvalidArgument, "the pending proposal limit must be positive");
  if (options.snapshot_piece_bytes == 0 || options.snapshot_bytes_per_second == 0)
    return make_error(ErrorCode::InvalidArgument,
                      "the snapshot piece size and rate must be positive");
  return {};
}

// What was applied was committed, and what is committed is in the log of whoever acknowledged it:
// a log or a vote that says less has lost something and would say other things now than before.
Result<void> check_stored(const VoterParts& parts, const StateMachine& state_machine) {
  const std::uint64_t applied_index = state_machine.applied_index();
  const TermLog& log = parts.log->terms();
  const std::string& directory = parts.options.directory;
  if (log.last_index() < applied_index)
    return make_error(ErrorCode::Corruption,
                      directory + ": the log ends at " + std::to_string(log.last_index()) +
                          ", before the applied index " + std::to_string(applied_index));
  if (log.base_index() > applied_index && !state_machine.damage())
    return make_error(ErrorCode::Corruption,
                      directory + ": the log starts after the applied index");
  if (log.last_term() > parts.vote->state().term)
    return make_error(ErrorCode::Corruption, directory + ": the vote is older than the log");
  return {};
}

// A crash while a snapshot took the place of the state (voter_snapshot.cc). Either the state is
// still the old one, and nothing has happened, or it is that of the snapshot, and the log is made
// to follow it. Order of writes: the term, the log; then the file that says that this is to be
// done.
Task<Result<void>> finish_install(FileSystem* files, VoterParts* parts,
                                  const StateMachine* state_machine) {
  const std::string path = installing_file_of(parts->options);
  const auto bytes = co_await read_file(*files, path, 64u << 10);
  if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return Result<void>{};
  if (!bytes) co_return bytes.error();
  PREDA_CO_TRY(const Snapshot snapshot, decode_snapshot(*bytes));
  const TermLog& log = parts->log->terms();
  const bool is_switched = state_machine->applied_index() == snapshot.index;
  // A state that cannot be opened now may still turn out to be the new one.
  if (!is_switched && state_machine->damage()) co_return Result<void>{};
  const bool is_known =
      log.base_index() >= snapshot.index || log.term_at(snapshot.index) == snapshot.term;
  if (is_switched && !is_known) {
    if (parts->vote->state().term < snapshot.term) {
      PREDA_CO_CHECK(co_await parts->vote->write({snapshot.term, std::nullopt}));
    }
    PREDA_CO_CHECK(
        co_await parts->log->reset_to(snapshot.index, snapshot.term, snapshot.configuration));
  }
  PREDA_CO_CHECK(co_await files->remove(path));
  co_return co_await files->sync_directory(parts->options.directory);
}

// One that has lost entries once stays damaged, although what is left looks whole.
Task<Result<void>> check_no_loss(FileSystem* files, std::string directory) {
  const auto loss = co_await read_file(*files, loss_file_of(directory), 64u << 10);
  if (loss) co_return make_error(ErrorCode::Corruption, std::string(loss->text()));
  if (loss.error().code != ErrorCode::NotFound) co_return loss.error();
  co_return Result<void>{};
}

class ReplicaHandle final : public Replica {
 public:
  explicit ReplicaHandle(std::shared_ptr<Voter> voter) : voter_(std::move(voter)) {}
  Task<void> run() override { return voter_->run(); }
  Task<void> stop() override { return voter_->stop(); }
  Task<Result<std::string>> propose(std::string command, Instant deadline) override {
    return voter_->propose(std::move(command), deadline);
  }
  Task<Result<std::uint64_t>> read_barrier(Instant deadline) override {
    return voter_->read_barrier(deadline);
  }
  Task<Result<void>> transfer_leadership(NodeId to, Instant deadline) override {
    return voter_->transfer_leadership(to, deadline);
  }
  Task<void> hand_over(Instant deadline) override { return voter_->hand_over(deadline); }
  Task<Result<void>> change_members(MemberChange change, Instant deadline) override {
    return voter_->change_members(change, deadline);
  }
  Task<Result<std::vector<CommittedEntry>>> read_applied(std::uint64_t first_index,
                                                         std::size_t bytes_max) override {
    return voter_->read_applied(first_index, bytes_max);
  }
  Task<Result<LogCheck>> verify_log(std::uint64_t cursor) override {
    return voter_->verify_log(cursor);
  }
  ReplicaStatus status() const override { return voter_->status(); }
  GroupStatus group() const override { return voter_->group(); }

 private:
  std::shared_ptr<Voter> voter_;
};

Task<void> receive(std::shared_ptr<Voter> voter, rpc::Call call) {
  if (voter == nullptr) co_return;
  co_await voter->receive(std::move(call));
}

Task<void> answer_read_point(std::shared_ptr<Voter> voter, rpc::Call call) {
  if (voter == nullptr) co_return;
  co_await voter->answer_read_point(std::move(call));
}

Task<void> serve_snapshot(std::shared_ptr<Voter> voter, rpc::Call call) {
  if (voter == nullptr) co_return;
  co_await voter->serve_snapshot(std::move(call));
}

}  // namespace

Task<Result<void>> Replica::transfer_leadership(NodeId, Instant) {
  co_return make_error(ErrorCode::Unsupported, "this replica does not support leadership transfer");
}

Task<void> Replica::hand_over(Instant) { co_return; }

Task<Result<void>> Replica::change_members(MemberChange, Instant) {
  co_return make_error(ErrorCode::Unsupported, "this replica does not support membership changes");
}

Task<Result<std::vector<CommittedEntry>>> Replica::read_applied(std::uint64_t, std::size_t) {
  co_return make_error(ErrorCode::Unsupported, "this replica has no log");
}

Task<Result<LogCheck>> Replica::verify_log(std::uint64_t) { co_return LogCheck{}; }

Task<Result<void>> StateMachine::verify_checkpoint(std::string) { co_return Result<void>{}; }

Task<void> StateMachine::check_for_damage() { co_return; }

Task<Result<void>> StateMachine::prepare_checkpoint() { co_return Result<void>{}; }

Task<Result<StatePoint>> StateMachine::checkpoint(std::string) {
  co_return make_error(ErrorCode::Unsupported, "this state machine does not support checkpoints");
}

Task<Result<void>> StateMachine::discard(std::uint64_t /*bytes_min*/) {
  co_return make_error(ErrorCode::Unsupported, "this state machine cannot discard its state");
}

Task<Result<void>> StateMachine::install(std::string) {
  co_return make_error(ErrorCode::Unsupported, "this state machine cannot install snapshots");
}

Task<Result<std::unique_ptr<Replica>>> open_replica(Environment env, ReplicaOptions options,
                                                    rpc::Server& server, rpc::Client& client,
                                                    StateMachine& state_machine) {
  PREDA_CO_CHECK(check_options(options));
  if (options.id == VoterId{}) options.id = first_id_of(options.self);
  PREDA_CO_CHECK(co_await check_no_loss(&env.files, options.directory));
  VoterParts parts;
  parts.options = options;
  EntryLogOptions log_options;
  log_options.directory = options.directory;
  log_options.file_size_bytes = options.log_file_bytes;
  PREDA_CO_TRY(parts.log, co_await EntryLog::open(env.files, std::move(log_options)));
  PREDA_CO_TRY(parts.vote, co_await VoteFile::open(env.files, options.directory));
  PREDA_CO_CHECK(co_await finish_install(&env.files, &parts, &state_machine));
  PREDA_CO_CHECK(check_stored(parts, state_machine));
  if (options.copies != nullptr) {
    PREDA_CO_CHECK(
        co_await options.copies->join(options.directory, parts.log.get(), parts.vote->state()));
  }
  auto voter = std::make_shared<Voter>(env, std::move(parts), client, state_machine);
  // The server may outlive the replica.
  const std::weak_ptr<Voter> weak = voter;
  server.replace_handler(rpc::MessageType::raft,
                         [weak](rpc::Call call) { return receive(weak.lock(), std::move(call)); });
  server.replace_handler(rpc::MessageType::read_index, [weak](rpc::Call call) {
    return answer_read_point(weak.lock(), std::move(call));
  });
  server.replace_handler(rpc::MessageType::snapshot, [weak](rpc::Call call) {
    return serve_snapshot(weak.lock(), std::move(call));
  });
  co_return std::unique_ptr<Replica>(std::make_unique<ReplicaHandle>(std::move(voter)));
}

}  // namespace predastore::raft
