#include "journal/restore/drive_restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "journal/compare/comparison.h"
#include "journal/format/segment.h"
#include "journal/restore/recorded_members.h"
#include "meta/state/entry_summary.h"

namespace predastore::journal {

// The pieces of a checkpoint, joined into a backup file.
class DriveRestore::CheckpointInput final : public backup::BackupInput {
 public:
  CheckpointInput(DriveRestore& restore, const Checkpoint& checkpoint)
      : restore_(restore), pieces_(checkpoint.pieces) {}

  Task<Result<Buffer>> take(std::size_t size_bytes) override {
    BufferChain bytes;
    while (bytes.size() < size_bytes && !(unread_.empty() && next_ == pieces_.size())) {
      if (unread_.empty()) {
        PREDA_CO_TRY(unread_, co_await restore_.read(pieces_[next_]));
        ++next_;
      }
      const std::size_t count = std::min(unread_.size(), size_bytes - bytes.size());
      bytes.append(unread_.slice(0, count));
      unread_ = unread_.slice(count);
    }
    co_return bytes.flatten();
  }

 private:
  DriveRestore& restore_;
  const std::vector<Piece>& pieces_;
  std::size_t next_ = 0;
  Buffer unread_;
};

void extend_by_log(VerifiedPlan& verified, const std::vector<raft::CommittedEntry>& tail) {
  if (tail.empty() || tail.front().index != verified.plan.last_index + 1) return;
  for (const raft::CommittedEntry& entry : tail) {
    if (entry.command.empty()) continue;
    follow_members(entry.command, verified.nodes);
    verified.keys.follow(entry.command);
    verified.recovery_point_ms = meta::summarize_entry(entry.command).time_ms;
    verified.plan.last_index = entry.index;
    verified.tail.push_back(entry);
  }
}

Task<Result<VerifiedPlan>> DriveRestore::verify(Catalog catalog, RestoreTarget target) {
  for (;;) {
    PREDA_CO_TRY(const RestorePlan plan, plan_restore(catalog, target));
    Result<VerifiedPlan> verified = co_await verify_plan(plan);
    if (verified) verified->last_history = last_history(catalog, env_.clock.wall_now());
    if (verified || verified.error().code != ErrorCode::Corruption) co_return verified;
    catalog.mark_damaged(current_);
  }
}

Task<Result<VerifiedPlan>> DriveRestore::verify_plan(RestorePlan plan) {
  start_pass(plan.chain);
  VerifiedPlan verified{plan};
  CheckpointInput input{*this, plan.chain.checkpoint};
  PREDA_CO_TRY(verified.checkpoint, co_await backup::check_backup(&input));
  if (verified.checkpoint.head.index != plan.chain.checkpoint.name.last)
    co_return make_error(ErrorCode::Corruption, "the checkpoint does not match its file name");
  verified.recovery_point_ms = static_cast<std::int64_t>(verified.checkpoint.head.made_ms);
  verified.nodes = verified.checkpoint.nodes;
  verified.keys = verified.checkpoint.keys;
  for (const Piece& segment : plan.chain.segments) {
    PREDA_CO_TRY(const auto entries, co_await read_commands(segment, &plan));
    for (const raft::CommittedEntry& entry : entries) {
      follow_members(entry.command, verified.nodes);
      verified.keys.follow(entry.command);
    }
    if (!entries.empty())
      verified.recovery_point_ms = meta::summarize_entry(entries.back().command).time_ms;
  }
  co_return verified;
}

Task<Result<meta::StateSummary>> DriveRestore::restore(VerifiedPlan verified,
                                                       cluster::LocalNode local,
                                                       cluster::OpenKv open_kv) {
  start_pass(verified.plan.chain);
  CheckpointInput input{*this, verified.plan.chain.checkpoint};
  const backup::StateSource source{&input, verified.recovery_point_ms, verified.last_history,
                                   std::bind_front(&DriveRestore::replay, this, &verified)};
  co_return co_await backup::restore_state(env_, std::move(local), source, std::move(open_kv));
}

Task<Result<void>> DriveRestore::replay(const VerifiedPlan* verified, meta::StateMachine* state) {
  const RestorePlan* const plan = &verified->plan;
  for (const Piece& segment : plan->chain.segments) {
    PREDA_CO_TRY(auto entries, co_await read_commands(segment, plan));
    const auto applied = co_await state->apply(std::move(entries));
    if (applied) continue;
    const Error& error = applied.error();
    if (error.code == ErrorCode::Io || error.code == ErrorCode::NoSpace) co_return error;
    co_return make_error(error.code,
                         fmt::format("failed to apply entry {0} of the journal: {1}. Use the build "
                                     "that the cluster ran, or pass --until {0} to "
                                     "accept the loss of this entry and all later ones",
                                     state->applied_index() + 1, error.detail));
  }
  if (!verified->tail.empty()) {
    PREDA_CO_CHECK(co_await state->apply(verified->tail));
  }
  co_return Result<void>{};
}

Task<Result<std::vector<raft::CommittedEntry>>> DriveRestore::read_commands(
    Piece segment, const RestorePlan* plan) {
  const PieceName previous = current_;
  PREDA_CO_TRY(const Buffer bytes, co_await read(segment));
  PREDA_CO_TRY(auto entries, decode_segment(segment.name, bytes));
  if (!continues(previous, segment.name, entries))
    co_return make_error(ErrorCode::Corruption, "the segment belongs to a log that has diverged");
  std::erase_if(entries, [plan, &previous](const raft::CommittedEntry& entry) {
    return entry.command.empty() || entry.index <= previous.last || entry.index > plan->last_index;
  });
  co_return entries;
}

void DriveRestore::start_pass(const Chain& chain) {
  done_bytes_ = total_bytes_ = 0;
  for (const Piece& piece : chain.checkpoint.pieces) total_bytes_ += piece.name.size_bytes;
  for (const Piece& piece : chain.segments) total_bytes_ += piece.name.size_bytes;
}

Task<Result<Buffer>> DriveRestore::read(Piece piece) {
  current_ = piece.name;
  PREDA_CO_TRY(Buffer bytes, co_await reader_.read(std::move(piece)));
  done_bytes_ += current_.size_bytes;
  progress_(done_bytes_, total_bytes_);
  co_return bytes;
}

}  // namespace predastore::journal
