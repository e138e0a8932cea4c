#include "events/delivery/target_sender.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "digest/hash.h"
#include "events/message.h"
#include "telemetry/log.h"

namespace predastore::notify {
namespace {

constexpr std::uint64_t kMetadataCallsMax = 8;
constexpr std::size_t kFailuresUntilDown = 3;
constexpr Duration kTestEventLifetime = 1h;

Message message_of(const Outbox& outbox, const EventWindow::Batch& batch,
                   events::MessageFormat format) {
  std::string sequencers;
  for (const meta::pb::Change* change : batch) sequencers += events::sequencer_of(*change);
  if (batch.size() > 1) sequencers = to_hex(as_bytes(digest::sha256(sequencers)).first(16));
  return {.id = fmt::format("{:016x}-{}-{}", outbox.feed.incarnation(), outbox.subscription,
                            sequencers),
          .key = outbox.feed.bucket() + '/' + batch.front()->key(),
          .body = events::format_message(outbox.feed, batch, outbox.subscription, format)};
}

bool has_ready_event(const Outbox& outbox) {
  return outbox.window.has_unsent() || outbox.window.has_due_retry();
}

}  // namespace

TargetSender::TargetSender(Environment env, meta::SettingsService& meta,
                           std::function<bool()> is_leader, std::string name)
    : env_(env),
      meta_(meta),
      is_leader_(std::move(is_leader)),
      name_(std::move(name)),
      budget_{Semaphore{env.clock, kMetadataCallsMax}},
      changed_(env.clock),
      sends_(env.executor, env.clock) {}

Task<void> TargetSender::run() {
  while (!is_stopping_) {
    const Instant now = env_.clock.now();
    start_attempts();
    Instant wake_at = next_probe_ > now ? next_probe_ : kNever;
    if (sink_ != nullptr && sink_->paused_until() > now) wake_at = sink_->paused_until();
    if (std::exchange(needs_refresh_, false)) {
      (void)co_await refresh();  // requested again while events are pending
    } else {
      (void)co_await changed_.wait_until(wake_at);
    }
  }
  (void)co_await sends_.join();
}

void TargetSender::stop() {
  is_stopping_ = true;
  if (const auto sink = std::exchange(sink_, nullptr)) sink->stop();
  changed_.notify_all();
}

Task<Result<void>> TargetSender::refresh() {
  const std::uint64_t number = ++started_refresh_;
  PREDA_CO_TRY(const auto text, co_await meta_.get_setting(events::kTarget.key(name_),
                                                           env_.clock.now() + kMetadataTimeout));
  // A slow response must not bring back an older definition.
  if (number > applied_refresh_ && !is_stopping_) {
    applied_refresh_ = number;
    configure(events::kTarget.decode(text, name_));
  }
  co_return Result<void>{};
}

void TargetSender::request_refresh() {
  needs_refresh_ = true;
  changed_.notify_all();
}

void TargetSender::configure(Result<std::optional<events::Target>> stored) {
  if (sink_ != nullptr && stored && *stored == target_) return;
  if (const auto old = std::exchange(sink_, nullptr)) old->stop();
  if (!stored || !stored->has_value()) {
    last_error_ = fmt::format("target {} {}; define it with `predastore target create`", name_,
                              stored ? "does not exist" : "cannot be decoded");
    return;
  }
  target_ = std::move(**stored);
  auto sink = make_sink(env_, target_);
  if (!sink) {
    last_error_ = sink.error().detail;
    return;
  }
  sink_ = std::move(*sink);
  limit_ = {sink_->window(), send_timeout_of(target_)};
  retries_yield_until_ = {};
  ++generation_;
  failure_count_ = 0;
  changed_.notify_all();
}

std::string TargetSender::obstacle(const Outbox& outbox) const {
  if (sink_ == nullptr) return last_error_;
  if (!events::allows_account(target_, outbox.feed.owner()))
    return fmt::format(
        "target {} does not allow the bucket's account; add the account to the target, or discard "
        "the events",
        name_);
  return is_down() || is_paused() ? last_error_ : std::string{};
}

void TargetSender::offer(const std::shared_ptr<Outbox>& outbox) {
  if (!has_ready_event(*outbox)) return;
  if (!std::exchange(outbox->is_queued, true)) queue_.push_back(outbox);
  if (sink_ != nullptr && may_send(*outbox)) start_attempts();
}

bool TargetSender::is_down() const { return failure_count_ >= kFailuresUntilDown; }

bool TargetSender::is_paused() const { return env_.clock.now() < sink_->paused_until(); }

// Events that make the target hang must not occupy all its connections, or all its time.
bool TargetSender::may_retry(const Outbox& outbox) const {
  if (!outbox.window.has_due_retry() || 2 * retry_count_ >= limit_.value()) return false;
  return !outbox.window.has_unsent() || env_.clock.now() >= retries_yield_until_;
}

// The target may fail only for some buckets, so the others share a second slot without a delay.
bool TargetSender::may_send(const Outbox& outbox) const {
  if (is_down()) {
    const bool is_probe_due = in_flight_count_ == 0 && env_.clock.now() >= next_probe_;
    if (outbox.has_last_attempt_failed ? !is_probe_due : outbox.in_flight_count > 0) return false;
  }
  return (outbox.window.has_unsent() || may_retry(outbox)) &&
         events::allows_account(target_, outbox.feed.owner());
}

void TargetSender::start_attempts() {
  if (sink_ == nullptr || !is_leader_() || is_paused()) return;
  const std::size_t limit = is_down() ? std::min<std::size_t>(2, sink_->window()) : limit_.value();
  for (auto next = queue_.begin(); next != queue_.end() && in_flight_count_ < limit;) {
    Outbox& outbox = **next;
    if (!has_ready_event(outbox)) {
      outbox.is_queued = false;
      next = queue_.erase(next);
    } else if (may_send(outbox)) {
      Attempt attempt = take_attempt(*next);
      Message message = message_of(outbox, attempt.batch, target_.format);
      queue_.push_back(*next);
      next = queue_.erase(next);
      sends_.spawn(send(std::move(attempt), std::move(message)));
    } else {
      ++next;
    }
  }
}

TargetSender::Attempt TargetSender::take_attempt(std::shared_ptr<Outbox> outbox) {
  EventWindow& window = outbox->window;
  const bool is_retry = is_down() ? !window.has_unsent() : may_retry(*outbox);
  Attempt attempt{std::move(outbox), sink_, {}, is_retry, is_down(), env_.clock.now()};
  attempt.load = ++in_flight_count_;
  ++attempt.outbox->in_flight_count;
  if (is_retry) {
    ++retry_count_;
    attempt.batch = window.take_retry();
  } else if (attempt.is_probe) {
    attempt.batch = window.take_probe();
  } else {
    const bool has_batches = target_.type == events::TargetType::webhook && target_.batch > 1;
    attempt.batch = window.take_unsent(has_batches ? target_.batch : 1);
  }
  return attempt;
}

// It leaves the next attempt to run(), because it may end inside start_attempts().
Task<void> TargetSender::send(Attempt attempt, Message message) {
  const Result<Receipt> receipt = co_await attempt.sink->send(std::move(message));
  --in_flight_count_;
  --attempt.outbox->in_flight_count;
  if (attempt.is_retry) --retry_count_;
  Outbox& outbox = *attempt.outbox;
  // Only the present definition may reject an event.
  if (attempt.sink != sink_ && (!receipt || !receipt->rejection.empty())) {
    outbox.window.put_back(attempt.batch);
  } else if (receipt) {
    on_receipt(attempt, *receipt);
  } else {
    on_failure(attempt, receipt.error());
  }
  ++outbox.attempt_count;
  outbox.has_last_attempt_failed = !receipt;
  if (!std::exchange(outbox.is_queued, true)) queue_.push_back(attempt.outbox);
  outbox.changed.notify_all();
  changed_.notify_all();
}

void TargetSender::on_receipt(const Attempt& attempt, const Receipt& receipt) {
  Outbox& outbox = *attempt.outbox;
  failure_count_ = 0;
  limit_.on_response(attempt.load, env_.clock.now() - attempt.started);
  const std::size_t bytes_before = outbox.window.size_bytes();
  if (receipt.rejection.empty()) {
    outbox.has_delivered = true;
    outbox.window.acknowledge(attempt.batch);
  } else {
    if (attempt.batch.size() == 1)
      telemetry::log_often(telemetry::LogLevel::error, "target rejected an event",
                           {{"target", name_},
                            {"bucket", outbox.feed.bucket()},
                            {"key", attempt.batch.front()->key()},
                            {"sequencer", events::sequencer_of(*attempt.batch.front())},
                            {"reason", receipt.rejection}});
    outbox.window.reject(attempt.batch);
  }
  outbox.settled_bytes += bytes_before - outbox.window.size_bytes();
}

void TargetSender::on_failure(const Attempt& attempt, const Error& error) {
  const Instant now = env_.clock.now();
  last_error_ = error.detail.empty() ? error.to_string() : error.detail;
  attempt.outbox->last_error = last_error_;
  if (is_futile_test(attempt)) {
    telemetry::log_warn(
        "failed to deliver a test event, and dropped it",
        {{"target", name_}, {"bucket", attempt.outbox->feed.bucket()}, {"error", last_error_}});
    attempt.outbox->window.reject(attempt.batch);
  } else {
    attempt.outbox->window.fail(attempt.batch, now);
  }
  if (error.code == ErrorCode::TimedOut || is_paused()) limit_.on_overload(attempt.load);
  // First attempts get as much time as this failure has cost.
  const Instant resumes_at = std::max(now, sink_->paused_until());
  retries_yield_until_ =
      std::max(retries_yield_until_, resumes_at + (resumes_at - attempt.started));
  if (!attempt.is_retry) ++failure_count_;
  if (!attempt.is_probe) probe_backoff_.reset();
  // The early probe of a further bucket does not lengthen the delay.
  if (!attempt.is_probe || now >= next_probe_) next_probe_ = now + probe_backoff_.next();
}

// A test event reports no change, and many receivers fail on a message without records.
bool TargetSender::is_futile_test(const Attempt& attempt) const {
  const meta::pb::Change& event = *attempt.batch.front();
  if (!attempt.is_retry || !is_test_event(event)) return false;
  const auto age = env_.clock.wall_now().time_since_epoch() - event.time_ms() * 1ms;
  return attempt.outbox->has_delivered || age >= kTestEventLifetime;
}

}  // namespace predastore::notify
