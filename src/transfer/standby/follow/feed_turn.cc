#include "standby/follow/feed_turn.h"

#include <algorithm>
#include <utility>

#include "copy/control.h"

namespace predastore::standby {
namespace {

constexpr std::size_t kWaitingChangesMax = 2000;  // before another page is read

}  // namespace

// A stored position beyond the complete time, or an inexact key, stands for the hold of an earlier
// turn.
FeedTurn::FeedTurn(FollowedBucket& bucket)
    : bucket_(bucket),
      context_(bucket.context),
      progress_(bucket.progress),
      window_(std::max(progress_.round_ms, bucket.floor_ms())),
      read_sequence_(progress_.sequence),
      was_blocked_(is_blocked() || progress_.round_ms > progress_.complete_until_ms ||
                   !progress_.inexact.empty()),
      changed_(context_.mirror.env.clock),
      tasks_(context_.mirror.env.executor, context_.mirror.env.clock) {}

Task<Result<void>> FeedTurn::run() {
  for (const copy::TransferSize size : copy::kTransferSizes) tasks_.spawn(dispatch(size));
  start_due_work();
  Result<void> read = co_await read_feed();
  end(std::move(read));
  (void)co_await tasks_.join();
  bucket_.count(caller_.transfer);
  if (has_gap_) progress_.era = 0;
  co_return *result_;
}

void FeedTurn::observe() {
  if (result_) return;
  if (!continues()) return end({});
  const Observation& seen = bucket_.seen;
  const bool has_read_all = has_settings() && read_sequence_ == seen.source->end.sequence;
  if (has_read_all) window_.add({read_sequence_, seen.time_ms, seen.requested_at}, {}, 0);
  apply_rounds();
  progress_.is_idle =
      has_read_all && !window_.has_rounds() && !hold_.is_holding() && !gaps_.is_holding();
  start_due_work();
  if (!has_read_all || window_.has_batch() || discards_staged_) changed_.notify_all();
}

void FeedTurn::apply_rounds() {
  bucket_.count(std::exchange(caller_.transfer, {}));
  if (std::exchange(was_blocked_, is_blocked()) || was_blocked_) {
    hold_.suspend(context_.now());
    gaps_.suspend(context_.now_ms());
  }
  const std::optional<Round> round = window_.take_applied();
  if (!round) return;
  progress_.sequence = round->end_sequence;
  progress_.round_ms = round->time_ms;
  if (!progress_.pass) progress_.error.clear();
  const std::int64_t complete_ms = hold_.apply(*round, context_.now());
  progress_.settled_ms = std::max(progress_.settled_ms, hold_.settled_ms());
  if (complete_ms == 0) return;
  std::optional<InexactKeys> inexact = gaps_.admit(complete_ms, context_.now());
  if (!inexact) return;
  progress_.inexact = *std::move(inexact);
  bucket_.publish(complete_ms);
  if (round->read_at == Instant::min()) return;
  context_.gate().note_applied(bucket_.name, round->read_at);
  discards_staged_ = may_have_staged_;
}

void FeedTurn::start_due_work() {
  const ProblemList& failed = progress_.failed;
  const Instant now = context_.now();
  if (failed.count() == 0) {
    retry_backoff_.reset();
    pass_backoff_.reset();
  }
  if (!failed.listed.empty() && retry_due_ <= now) {
    retry_due_ = kNever;
    tasks_.spawn(retry_failed());
  }
  if (pass_due_ == kNever) return;
  if (!progress_.pass && failed.unlisted > 0 && (failed.listed.empty() || pass_due_ <= now))
    progress_.pass = PassProgress{.started_ms = context_.now_ms(), .checks_versions = true};
  if (!progress_.pass) return;
  was_blocked_ = true;
  pass_due_ = kNever;
  tasks_.spawn(run_pass());
}

Task<Result<void>> FeedTurn::read_feed() {
  while (!result_ && continues()) {
    const std::uint64_t end_sequence = bucket_.seen.source->end.sequence;
    if (end_sequence < read_sequence_) {
      has_gap_ = true;
    } else if (!has_settings()) {
      PREDA_CO_CHECK(co_await follow_settings());
    } else if (read_sequence_ < end_sequence && window_.waiting_count() < kWaitingChangesMax) {
      PREDA_CO_CHECK(co_await read_page(bucket_.seen));
    } else {
      co_await changed_.wait();
    }
  }
  co_return Result<void>{};
}

// Also advances towards that overview, because the settings may have changed again meanwhile.
Task<Result<void>> FeedTurn::follow_settings() {
  const Observation seen = bucket_.seen;
  PREDA_CO_CHECK(co_await bucket_.mirror_origin_settings(seen));
  if (result_ || !continues()) co_return Result<void>{};
  if (read_sequence_ == seen.source->end.sequence) {
    window_.add({read_sequence_, seen.time_ms, seen.requested_at}, {}, 0);
  } else if (window_.waiting_count() < kWaitingChangesMax) {
    PREDA_CO_CHECK(co_await read_page(seen));
  }
  co_return Result<void>{};
}

// Reads no further than an overview, whose time and settings the round gets. It keeps that target
// until it is reached, so that holds also end within a lasting backlog.
Task<Result<void>> FeedTurn::read_page(Observation mirrored) {
  if (!target_.source || target_.source->end.sequence <= read_sequence_)
    target_ = std::move(mirrored);
  const Observation& seen = target_;
  const FeedPosition from{progress_.era, read_sequence_};
  PREDA_CO_TRY(ChangePage page,
               co_await context_.origin.fetch_changes(seen.source->incarnation, from));
  has_gap_ = page.has_gap || page.changes.empty();
  if (has_gap_) co_return Result<void>{};
  const std::uint64_t remaining = seen.source->end.sequence - read_sequence_;
  Round round;
  if (page.changes.size() >= remaining) {
    page.changes.resize(remaining);
    round.time_ms = seen.time_ms;
    round.read_at = seen.requested_at;
  } else {
    // Rows of the last millisecond can continue on the next page, and belong to its round.
    const std::int64_t last_ms = page.changes.back().time_ms;
    const auto last = std::ranges::find(page.changes, last_ms, &OriginChange::time_ms);
    if (last != page.changes.begin()) page.changes.erase(last, page.changes.end());
    round.time_ms = std::min(seen.time_ms, std::max<std::int64_t>(last_ms, 1) - 1 - seen.ahead_ms);
  }
  read_sequence_ += page.changes.size();
  round.end_sequence = read_sequence_;
  window_.add(std::move(round), page.changes, bucket_.floor_ms());
  changed_.notify_all();
  co_return Result<void>{};
}

Task<void> FeedTurn::dispatch(copy::TransferSize size) {
  while (!result_) {
    if (discards_staged_ && !is_discarding_ && window_.running_count() == 0 && !is_blocked()) {
      Result<void> discarded = co_await discard_staged();
      if (!discarded) end(std::move(discarded));
    } else if (window_.has_batch(size)) {
      copy::Order order{bucket_.order_context()};
      order.context.is_urgent = true;
      order.context.size = size;
      const Result<NodeId> node = co_await context_.sender.reserve(&caller_, &order);
      if (!node) co_return;
      while (is_discarding_) co_await changed_.wait();
      order.tasks = window_.take_batch(size);
      changed_.notify_all();  // for the tasks of other sizes
      tasks_.spawn(run_order(*node, std::move(order)));
    } else {
      co_await changed_.wait();
    }
  }
}

Task<void> FeedTurn::run_order(NodeId node, copy::Order order) {
  const auto status = co_await context_.sender.run(&caller_, node, &order);
  if (!status) co_return;
  if (!status->abort_reason.empty()) {
    end(status->abort_error());
    co_return;
  }
  for (std::size_t i = 0; i < order.tasks.size(); ++i) {
    const copy::TaskResult& result = status->results[i];
    bucket_.note(order.tasks[i], result);
    gaps_.note(order.tasks[i], result, context_.now_ms());
    window_.finish(order.tasks[i].version, result.outcome == copy::Outcome::gone);
    if (result.outcome == copy::Outcome::failed) was_blocked_ = may_have_staged_ = true;
    if (result.outcome == copy::Outcome::skipped) may_have_staged_ = true;
  }
  changed_.notify_all();
}

// Not urgent, because a damaged version occupies its connection for as long as the client retries.
Task<void> FeedTurn::retry_failed() {
  copy::Order order{bucket_.order_context()};
  const Result<NodeId> node = co_await context_.sender.reserve(&caller_, &order);
  if (!node) co_return;
  for (const Difference& failed : progress_.failed.listed) {
    copy::VersionTask task{copy::Action::sync, {failed.key, failed.version_id}};
    task.sync = copy::SyncRequest{
        .expected = is_failed_repair(failed) ? copy::Action::verify : copy::Action::check,
        .after_ms = bucket_.floor_ms(),
        .removed_ms = 0};
    if (window_.claim(task.version)) order.tasks.push_back(std::move(task));
  }
  co_await run_order(*node, std::move(order));
  retry_due_ = context_.now() + retry_backoff_.next();
}

Task<void> FeedTurn::run_pass() {
  const auto source = copy::make_source(context_.mirror.env, context_.spec.source,
                                        held_source_options(context_.sender));
  if (!source) end(source.error());
  if (result_) co_return;
  BucketPass pass{bucket_, **source, window_};
  pass_ = &pass;
  const Result<PassProgress> ended = co_await pass.run();
  pass_ = nullptr;
  if (!ended) end(ended.error());
  may_have_staged_ = true;
  pass_due_ = context_.now() + pass_backoff_.next();
}

Task<Result<void>> FeedTurn::discard_staged() {
  discards_staged_ = may_have_staged_ = false;
  is_discarding_ = true;
  const Result<void> aborted =
      co_await copy::abort_staged(context_.mirror.meta, bucket_.record, context_.mirror.deadline());
  is_discarding_ = false;
  changed_.notify_all();
  co_return aborted;
}

bool FeedTurn::continues() const {
  const std::optional<OriginBucket>& source = bucket_.seen.source;
  return !has_gap_ && source && source->incarnation == progress_.source_incarnation &&
         source->end.era == progress_.era;
}

bool FeedTurn::has_settings() const {
  const OriginBucket& source = *bucket_.seen.source;
  return (bucket_.settings_digest == source.settings_digest &&
          bucket_.is_withheld_at_source == source.is_withheld) ||
         bucket_.settings_at == bucket_.seen.requested_at;
}

bool FeedTurn::is_blocked() const { return progress_.pass || progress_.failed.count() > 0; }

void FeedTurn::end(Result<void> result) {
  if (!result_) result_ = std::move(result);
  caller_.is_cancelled = true;
  if (pass_ != nullptr) pass_->cancel();
  changed_.notify_all();
}

}  // namespace predastore::standby
