#include "journal/writer/appender.h"

#include <algorithm>
#include <utility>

#include "journal/compare/replica_position.h"
#include "journal/format/segment.h"
#include "meta/state/entry_summary.h"
#include "telemetry/log.h"

namespace predastore::journal {
namespace {

// Leaves time for an election or a failed drive within the 15 s that the manual states.
constexpr Duration kChangeDelay = 4s;
// Under load, entries are read while Raft still caches them.
constexpr Duration kBusyInterval = 200ms;
constexpr Duration kResumeTimeout = 5s;
constexpr std::size_t kReadBytes = 256U << 10;

}  // namespace

Appender::Appender(Environment env, Parts parts)
    : PeriodicTask(env.clock, {"journal", 1s}),
      env_(env),
      parts_(std::move(parts)),
      protected_at_(env.clock.now()) {}

std::shared_ptr<Tenure> Appender::tenure() const {
  const bool is_current = tenure_ && !tenure_->is_over && parts_.survey.is_enabled() &&
                          parts_.replica.status().term == tenure_->term;
  return is_current ? tenure_ : nullptr;
}

Task<Result<void>> Appender::confirm(std::shared_ptr<Tenure> expected, Instant deadline) {
  PREDA_CO_CHECK(co_await parts_.replica.read_barrier(deadline));
  if (tenure() != expected || is_stopping())
    co_return make_error(ErrorCode::NotLeader, "this node no longer writes the journal");
  co_return Result<void>{};
}

Task<Result<std::uint32_t>> Appender::load_link(std::uint64_t index) {
  PREDA_CO_TRY(const auto entries, co_await parts_.replica.read_applied(index, 1));
  co_return link_of(entries.front());
}

void Appender::flush_through(std::uint64_t index) {
  wanted_index_ = std::max(wanted_index_, index);
  wake();
}

Duration Appender::lag() const { return env_.clock.now() - protected_at_; }

Instant Appender::next_run(Instant now) {
  return batch_.has_changes && !failure_ ? now + kBusyInterval : PeriodicTask::next_run(now);
}

// A failure is part of the journal's health instead of the task's, and only once it persists.
Task<Result<void>> Appender::run_once() {
  if (!tenure()) {
    tenure_.reset();
    batch_ = {};
    parts_.client.set_retained_after(std::nullopt);
  }
  Result<void> result;
  if (!parts_.survey.is_enabled()) {
    protected_at_ = env_.clock.now();
    is_log_broken_ = false;
  } else {
    if (!tenure_) result = co_await resume();
    if (tenure_) result = co_await append();
  }
  if (!result && !failure_ && !is_stopping() && parts_.survey.is_enabled())
    telemetry::log_warn("failed to write the metadata journal",
                        {{"error", result.error().to_string()}});
  failure_.reset();
  if (!result) failure_ = result.error();
  // The Raft log may share the full file system, and must not grow there.
  if (failure_ && failure_->code == ErrorCode::NoSpace) retain_after(parts_.state.applied_index());
  co_return Result<void>{};
}

Task<Result<Cutoff>> Appender::current_cutoff() {
  if (unstored_cutoff_) co_return unstored_cutoff_;
  co_return co_await load_cutoff(&parts_.state);
}

Task<Result<void>> Appender::resume() {
  auto fresh = std::make_shared<Tenure>();
  fresh->term = parts_.replica.status().term;
  PREDA_CO_CHECK(co_await parts_.survey.refresh());
  const Listing listing = co_await parts_.client.list(parts_.survey.view().drives, kResumeTimeout);
  PREDA_CO_CHECK(co_await parts_.replica.read_barrier(env_.clock.now() + kResumeTimeout));
  PREDA_CO_TRY(const Cutoff cutoff, co_await current_cutoff());
  // A new history would make the outdated metadata look current. RollbackGuard reports this.
  if (find_missing(listing.catalog, cutoff, parts_.state.applied_index()))
    co_return make_error(ErrorCode::Conflict, "the journal is ahead of the metadata");
  const HistoryId ended{cutoff ? cutoff->history : 0};
  const HistoryId newest = std::max(listing.catalog.newest_history(), ended);
  const std::optional<Piece> tip = listing.catalog.tip_of(newest);
  bool is_continued = false;
  if (tip && newest > ended && !is_log_broken_) {
    PREDA_CO_TRY(is_continued, co_await continue_after(*tip, fresh.get()));
  }
  if (!is_continued) {
    const bool is_partial = parts_.survey.view().has_absent_nodes || !listing.failures.empty();
    if (is_partial && lag() < kResumeTimeout) co_return Result<void>{};  // nodes may be starting
    // The time orders it after a history that only unreachable drives have.
    const auto now_ms =
        static_cast<std::uint64_t>(env_.clock.wall_now().time_since_epoch().count());
    fresh->history = std::max(next(newest), HistoryId{now_ms});
    fresh->index = parts_.state.applied_index();
    telemetry::log_info("started a new history of the metadata journal",
                        {{"history", fresh->history.value()}, {"index", fresh->index}});
  }
  const auto link = co_await load_link(fresh->index);
  if (link) fresh->link = *link;
  is_log_broken_ = false;
  retain_after(fresh->index - 1);
  tenure_ = std::move(fresh);
  parts_.on_resumed();
  co_return Result<void>{};
}

// False if the log does not contain the tip's last entry: it was trimmed or has diverged.
Task<Result<bool>> Appender::continue_after(Piece tip, Tenure* fresh) {
  const auto link = co_await load_link(tip.name.last);
  if (!link && link.error().code == ErrorCode::Unavailable) co_return link.error();
  if (!link || *link != tip.name.link) co_return false;
  fresh->history = tip.name.history;
  fresh->index = tip.name.last;
  fresh->complete_ms = static_cast<std::int64_t>(tip.name.time_ms);
  // The previous leader may have stopped while it wrote this segment, in any pool.
  const bool has_pools = holders_by_pool(parts_.survey.view().holders).size() > 1;
  if (tip.name.kind == PieceKind::segment &&
      (has_pools || tip.fragment_count() < tip.name.rs.width())) {
    const auto first = co_await load_link(tip.name.first);
    if (first) fresh->index = tip.name.first - 1;
  }
  wanted_index_ = parts_.state.applied_index();  // changes have waited since before the election
  co_return true;
}

std::uint64_t Appender::next_index() const {
  return std::max(tenure_->index, batch_.last.index) + 1;
}

Task<Result<void>> Appender::append() {
  const Instant started = env_.clock.now();
  const WallTime started_wall = env_.clock.wall_now();
  // In this order, all entries of earlier epochs are at or below `applied`.
  const WriteEpoch epoch{parts_.state.write_epoch()};
  const std::uint64_t applied = parts_.state.applied_index();
  while (tenure_->index < applied) {
    const bool has_new_entries = next_index() <= applied;
    PREDA_CO_CHECK(co_await read_through(applied));
    const bool is_due = batch_.bytes.size() >= kPieceGoalBytes || tenure_->index < wanted_index_ ||
                        env_.clock.now() >= batch_.flush_at;
    if (!is_due && !(has_new_entries && batch_.has_changes)) break;
    // Also before the batch is due, so that a key rotation starts its checkpoint without delay.
    PREDA_CO_TRY(const JournalKey key, co_await parts_.writer.fetch_key());
    if (!is_due) break;
    PREDA_CO_CHECK(co_await flush(key));
  }
  if (tenure_->index >= applied) tenure_->write_epoch = epoch;
  if (batch_.has_changes) co_return Result<void>{};
  tenure_->complete_ms = started_wall.time_since_epoch().count();
  if (tenure_->is_restorable) protected_at_ = started;
  co_return Result<void>{};
}

// Stops early when the batch is full. A batch always ends with an entry that has a command.
Task<Result<void>> Appender::read_through(std::uint64_t index) {
  const auto wants_more = [this, index] {
    return next_index() <= index &&
           (batch_.bytes.size() < kPieceGoalBytes || batch_.last.command.empty());
  };
  while (wants_more()) {
    auto entries = co_await parts_.replica.read_applied(next_index(), kReadBytes);
    if (!entries) {
      const ErrorCode code = entries.error().code;
      is_log_broken_ = code == ErrorCode::NotFound || code == ErrorCode::Corruption;
      tenure_->is_over |= is_log_broken_;
      co_return entries.error();
    }
    for (raft::CommittedEntry& entry : *entries) {
      if (!wants_more()) break;
      if (!batch_.flush_at) batch_.flush_at = kNever;  // ticks wait for a checkpoint
      if (!batch_.has_changes && !meta::is_idle_entry(entry.command)) {
        batch_.has_changes = true;
        batch_.flush_at = env_.clock.now() + kChangeDelay;
      }
      if (batch_.bytes.size() > kReadBytes) batch_.bytes.reserve(kPieceGoalBytes + kReadBytes);
      append_entry(batch_.bytes, entry);
      batch_.last = std::move(entry);
    }
  }
  co_return Result<void>{};
}

Task<Result<void>> Appender::flush(JournalKey key) {
  const std::int64_t time_ms = meta::summarize_entry(batch_.last.command).time_ms;
  const PieceName name{.history = tenure_->history,
                       .last = batch_.last.index,
                       .run = tenure_->link,
                       .first = tenure_->index + 1,
                       .link = link_of(batch_.last),
                       .time_ms = static_cast<std::uint64_t>(time_ms)};
  const Buffer bytes = Buffer::take(std::exchange(batch_.bytes, {}));
  Written written;
  const Result<void> stored = co_await parts_.writer.write(name, bytes, key, &written);
  if (!stored) {
    batch_.bytes = bytes.text();
    co_return stored.error();
  }
  batch_ = {};
  tenure_->index = name.last;
  tenure_->link = name.link;
  tenure_->complete_ms = std::max(tenure_->complete_ms, time_ms);
  tenure_->appended_bytes += bytes.size();
  for (const auto& pool : written.pieces) {
    for (const Piece& piece : pool.second)
      tenure_->stored_bytes += piece.name.fragment_bytes() * piece.fragments.size();
  }
  tenure_->key_versions.insert(key.stored.version);
  const Duration age = env_.clock.wall_now() - WallTime{std::chrono::milliseconds{time_ms}};
  if (tenure_->is_restorable)
    protected_at_ = std::max(protected_at_, env_.clock.now() - std::max(age, Duration{}));
  retain_after(name.first - 1);
  co_return Result<void>{};
}

void Appender::retain_after(std::uint64_t index) {
  retained_after_ = index;
  parts_.client.set_retained_after(index);
}

}  // namespace predastore::journal
