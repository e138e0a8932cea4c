// The part of Checkpointer that writes the pieces of a new or an interrupted checkpoint.
#include <algorithm>
#include <utility>

#include "journal/writer/checkpointer.h"
#include "telemetry/log.h"

namespace predastore::journal {
namespace {

constexpr Duration kPermissionTimeout = 10s;
constexpr Duration kLastPieceAllowance = 2s;
constexpr std::uint64_t kPiecesPerSurvey = 16;

bool interrupts_checkpoint(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Unavailable ||
         code == ErrorCode::TimedOut || code == ErrorCode::Cancelled;
}

}  // namespace

Task<Result<PieceName>> Checkpointer::write_checkpoint(Written* written) {
  const DriveSurvey::View& view = parts_.survey.view();
  if (!place_piece(view.holders, view.objects)) co_return parts_.survey.obstacle();
  PREDA_CO_TRY(const backup::BackupHead head,
               co_await draft_.begin(env_.clock.now() + kPermissionTimeout));
  PieceName name{.history = tenure_->history,
                 .last = head.index,
                 .run = static_cast<std::uint32_t>(env_.random.next_u64()) | 1U,
                 .kind = PieceKind::checkpoint,
                 .time_ms = head.made_ms};
  const auto link = co_await parts_.appender.load_link(name.last);
  if (link) name.link = *link;
  const Result<void> outcome = co_await write_pieces(&name, written);
  co_await close_draft(name, outcome);
  audit_.offers_lease = may_have_draft_;
  if (!outcome) co_return outcome.error();
  co_return name;
}

Task<void> Checkpointer::resume_checkpoint() {
  const Result<PieceName> loaded = co_await draft_.load();
  if (!loaded) {
    co_await draft_.discard();
    may_have_draft_ = false;
    co_return;
  }
  PieceName name = *loaded;
  const Result<void> outcome = co_await continue_draft(&name);
  co_await close_draft(name, outcome);
  if (may_have_draft_ && name.first == loaded->first) co_return;  // until the lease expires
  audit_.offers_lease = may_have_draft_;
  audit_.repeat_at = {};
  if (outcome) {
    audit_.lease = {};
    if (tenure_) tenure_->checkpoint_error.reset();
    telemetry::log_info("finished an interrupted metadata checkpoint",
                        {{"index", name.last}, {"kept_pieces", loaded->first}});
  } else if (!may_have_draft_) {
    telemetry::log_warn("failed to finish an interrupted metadata checkpoint",
                        {{"error", outcome.error().to_string()}});
  }
}

Task<Result<void>> Checkpointer::continue_draft(PieceName* name) {
  if (tenure_) {
    PREDA_CO_CHECK(admit_piece(*name));
  }
  PREDA_CO_CHECK(co_await confirm_piece(*name));
  PREDA_CO_CHECK(co_await parts_.survey.refresh());
  Written written;
  co_return co_await write_pieces(name, &written);
}

Task<void> Checkpointer::close_draft(PieceName name, Result<void> outcome) {
  may_have_draft_ = !outcome && name.first >= kResumablePiecesMin &&
                    (is_stopping() || interrupts_checkpoint(outcome.error().code));
  if (may_have_draft_) {
    co_await draft_.suspend();
  } else {
    co_await draft_.discard();
  }
}

Task<Result<void>> Checkpointer::write_pieces(PieceName* name, Written* written) {
  PREDA_CO_TRY(const JournalKey key, co_await parts_.writer.fetch_key());
  if (name->first > 0 && name->key_version != key.stored.version)
    co_return make_error(ErrorCode::Conflict, "the encryption has changed");
  name->key_version = key.stored.version;
  for (;; ++name->first) {
    const Instant started = env_.clock.now();
    PREDA_CO_TRY(Buffer bytes, co_await draft_.read_piece(name));
    PREDA_CO_CHECK(co_await confirm_piece(*name));
    PREDA_CO_CHECK(co_await parts_.writer.write(*name, std::move(bytes), key, written));
    if (name->kind == PieceKind::checkpoint_end) co_return Result<void>{};
    // Clients get three quarters of the time, unless the metadata is unprotected.
    const bool is_urgent = tenure_ && (!tenure_->is_restorable || audit_.weakened_since);
    if (!is_urgent && parts_.has_clients())
      (void)co_await sleep_for(3 * (env_.clock.now() - started));
    // Only the leader surveys the drives in the background.
    if (!tenure_ && name->first % kPiecesPerSurvey == 0) (void)co_await parts_.survey.refresh();
  }
}

Task<Result<void>> Checkpointer::confirm_piece(PieceName name) {
  if (tenure_) {
    if (name.kind == PieceKind::checkpoint_end) {
      PREDA_CO_CHECK(co_await wait_for_segments(name.last));
    }
    co_return co_await parts_.appender.confirm(tenure_, env_.clock.now() + kPermissionTimeout);
  }
  const std::optional<NodeId> leader = parts_.replica.status().leader;
  if (!leader || leader == parts_.client.self() || is_stopping())
    co_return make_error(ErrorCode::NotLeader, "the leader is changing");
  const Request request{.next_piece = file_name_of({name, ShardRole{0}})};
  PREDA_CO_CHECK(co_await parts_.client.call(*leader, rpc::MessageType::journal_health, request,
                                             env_.clock.now() + kPermissionTimeout));
  co_return Result<void>{};
}

Result<void> Checkpointer::admit_piece(const PieceName& piece) {
  if (!tenure_ || tenure_ != parts_.appender.tenure() || !tenure_->is_audited)
    return make_error(ErrorCode::NotLeader, "the leader has not listed the journal yet");
  Result<void> admitted = audit_.lease.admit(piece, env_.clock.now());
  if (admitted && piece.kind != PieceKind::checkpoint_end) return {};
  audit_.repeat_at = std::min(audit_.repeat_at, env_.clock.now() + kLastPieceAllowance);
  if (!admitted || tenure_->index >= piece.last) return admitted;
  parts_.appender.flush_through(piece.last);  // see wait_for_segments()
  return make_error(ErrorCode::Unavailable, "the journal has not reached the checkpoint yet");
}

// The previous checkpoint can replace this one only if the journal leads from there to here.
Task<Result<void>> Checkpointer::wait_for_segments(std::uint64_t index) {
  parts_.appender.flush_through(index);
  while (tenure_->index < index && parts_.appender.tenure() == tenure_ && !is_stopping()) {
    if (parts_.appender.failure()) co_return *parts_.appender.failure();
    (void)co_await sleep_for(20ms);
  }
  co_return Result<void>{};
}

}  // namespace predastore::journal
