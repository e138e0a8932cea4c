#include "events/delivery/subscriber.h"

#include <algorithm>
#include <limits>

#include "meta/client/requests.h"
#include "meta/feed.h"
#include "telemetry/log.h"

namespace predastore::notify {
namespace {

// A subscription reads ahead by the minimum once its target's windows exceed kTargetWindowBytes.
// Both are larger for a subscription that delivers, because stuck ones never release their memory.
constexpr std::size_t kDeliveringFactor = 4;
constexpr std::size_t kWindowMaxRows = 2048;
constexpr std::size_t kWindowMinRows = 8;
constexpr std::size_t kReloadMaxRows = 32;
constexpr std::size_t kTargetWindowBytes = std::size_t{8} << 20;

constexpr Duration kReadInterval = 20ms;  // at the end of a feed
constexpr Duration kStoreInterval = 1s;
constexpr Duration kEarlyStoreInterval = 250ms;  // of drained subscriptions, for each target
constexpr Duration kErrorTextInterval = 5s;
constexpr Duration kFinalStoreTimeout = 500ms;

// Apply would cut the text inside a character.
std::string fit_error(std::string text) {
  std::size_t size = std::min(text.size(), meta::kFeedErrorMaxBytes);
  while (size > 0 && (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U) --size;
  text.resize(size);
  return text;
}

void log_delivery_state(const std::string& target, const meta::pb::Feed& feed,
                        const std::string& error) {
  if (error.empty())
    return telemetry::log_info("resumed event delivery",
                               {{"target", target}, {"bucket", feed.bucket()}});
  telemetry::log_warn("failed to deliver events",
                      {{"target", target}, {"bucket", feed.bucket()}, {"error", error}});
}

}  // namespace

Subscriber::Subscriber(Clock& clock, meta::Client& meta, std::shared_ptr<TargetSender> sender,
                       std::uint32_t id)
    : clock_(clock),
      meta_(meta),
      sender_(std::move(sender)),
      outbox_(std::make_shared<Outbox>(clock, id)),
      window_(outbox_->window) {}

Task<void> Subscriber::run() {
  Instant store_not_before{};  // reads continue while the metadata accepts no writes
  while (!is_stopping_) {
    const Instant now = clock_.now();
    if (std::exchange(sender_generation_, sender_->generation()) != sender_->generation())
      window_.reset_backoff();
    window_.release_retries(now);
    sender_->offer(outbox_);
    update_budget();
    const Instant store_at = std::max(plan_store(now), store_not_before);
    const Instant read_at = window_.needs_reload() || wanted_rows() > 0 ? next_read_ : kNever;
    if (store_at <= now) {
      sender_->budget().next_early_store = now + kEarlyStoreInterval;
      const auto stored = co_await store_progress(current_error(), kMetadataTimeout);
      if (!stored) store_not_before = clock_.now() + kStoreInterval;
    } else if (read_at <= now) {
      auto reading = window_.needs_reload() ? reload_parked() : read_page();
      const auto read = co_await std::move(reading);
      if (!read) next_read_ = clock_.now() + kStoreInterval;
    } else {
      const Instant wake_at = std::min(std::min(store_at, read_at), window_.next_retry());
      (void)co_await outbox_->changed.wait_until(wake_at);
    }
  }
  // Spares the target repeats after a restart.
  if (window_.unstored_rows(/*is_last=*/true) > 0)
    (void)co_await store_progress(stored_error_, kFinalStoreTimeout);
  window_.drop_below(std::numeric_limits<std::uint64_t>::max());
  sender_->budget().window_bytes -= budgeted_bytes_;
}

void Subscriber::stop() {
  is_stopping_ = true;
  outbox_->changed.notify_all();
}

void Subscriber::observe(const meta::pb::Feed& feed, const meta::pb::Subscription& stored) {
  meta::pb::Feed& copy = outbox_->feed;
  copy.set_incarnation(feed.incarnation());
  copy.set_bucket(feed.bucket());
  copy.set_owner(feed.owner());
  copy.set_region(feed.region());
  observe_progress(feed, stored);
}

void Subscriber::observe_progress(const meta::pb::Feed& feed,
                                  const meta::pb::Subscription& stored) {
  *outbox_->feed.mutable_options() = feed.options();
  feed_end_ = std::max(feed_end_, feed.next());
  stored_error_ = stored.last_error();
  const bool has_backlog = meta::backlog_of(stored) > 0;
  window_.drop_below(has_backlog ? meta::backlog_start_of(stored) : feed.next());
  window_.observe_cursor(stored.pending_count() > 0 ? stored.cursor() : feed.next());
  if (has_backlog || budgeted_bytes_ > 0) outbox_->changed.notify_all();
}

void Subscriber::wait_for(const meta::pb::Subscription* predecessor) {
  if (has_predecessor_) outbox_->changed.notify_all();
  has_predecessor_ = predecessor != nullptr;
  is_predecessor_failing_ = has_predecessor_ && !predecessor->last_error().empty();
}

void Subscriber::on_feed_change() {
  if (!std::exchange(has_feed_changed_, true)) outbox_->changed.notify_all();
}

void Subscriber::update_budget() {
  std::size_t& total_bytes = sender_->budget().window_bytes;
  total_bytes = total_bytes - budgeted_bytes_ + window_.size_bytes();
  budgeted_bytes_ = window_.size_bytes();
}

std::size_t Subscriber::wanted_rows() const {
  if (!has_feed_changed_ && window_.read_position() >= feed_end_) return 0;
  if (has_predecessor_) return 0;
  // While the target is down, one read follows each probe, to find events that it accepts.
  if (window_.size() > 0 && attempts_at_read_ == outbox_->attempt_count &&
      !sender_->obstacle(*outbox_).empty())
    return 0;
  const bool is_delivering = outbox_->attempt_count > 0 && !window_.has_failures();
  const std::size_t factor = is_delivering ? kDeliveringFactor : 1;
  const bool has_budget = sender_->budget().window_bytes < factor * kTargetWindowBytes;
  const std::size_t rows_max = has_budget ? kWindowMaxRows : factor * kWindowMinRows;
  return window_.size() <= rows_max / 2 ? rows_max / 2 : 0;
}

bool Subscriber::is_drained() const {
  return window_.is_empty() && window_.read_position() >= feed_end_;
}

std::string Subscriber::current_error() const {
  if (is_drained()) return {};
  if (is_predecessor_failing_)
    return "waiting for the events of a deleted bucket with the same name, whose delivery fails";
  if (std::string obstacle = sender_->obstacle(*outbox_); !obstacle.empty())
    return fit_error(std::move(obstacle));
  if (window_.has_failures()) return fit_error(outbox_->last_error);
  // The previous leader's error holds until this one has a result.
  return outbox_->attempt_count == 0 ? stored_error_ : std::string{};
}

Instant Subscriber::plan_store(Instant now) {
  const std::uint64_t rows = window_.unstored_rows();
  const std::string error = current_error();
  if (rows == 0 && error == stored_error_) return unstored_since_ = kNever;
  unstored_since_ = std::min(unstored_since_, now);
  if (rows == 0) {
    const bool is_only_text = !error.empty() && !stored_error_.empty();
    return unstored_since_ + (is_only_text ? kErrorTextInterval : kStoreInterval);
  }
  // Delivered rows count towards the backlog limit until the progress is stored.
  if (rows >= meta::kFeedStepRows ||
      outbox_->settled_bytes >= meta::bytes_max_of(outbox_->feed) / 4)
    return now;
  const Instant regular = unstored_since_ + kStoreInterval;
  const bool is_idle = is_drained() && !has_feed_changed_;
  return is_idle ? std::min(regular, sender_->budget().next_early_store) : regular;
}

Task<Result<void>> Subscriber::read_page() {
  Semaphore& calls = sender_->budget().metadata_calls;
  PREDA_CO_CHECK(co_await calls.acquire(1, clock_.now() + kMetadataTimeout));
  const SemaphoreHold hold{calls, 1};
  if (is_stopping_) co_return ErrorCode::Cancelled;
  const Instant started = clock_.now();
  meta::pb::ReadFeed query;
  query.set_incarnation(outbox_->feed.incarnation());
  query.set_subscription(outbox_->subscription);
  query.set_from(window_.read_position());
  query.set_changes_max(static_cast<std::uint32_t>(wanted_rows()));
  has_feed_changed_ = false;  // after a failure, the dispatcher reports the feed's end
  PREDA_CO_TRY(meta::pb::FeedPage page, co_await meta_.fetch(query, started + kMetadataTimeout));
  // After the page, so that no event is sent under a definition that was replaced before it.
  if (!page.changes().empty() && !is_stopping_) {
    PREDA_CO_CHECK(co_await sender_->refresh());
  }
  const auto& all = page.feed().subscriptions();
  const auto stored = std::ranges::find(all, outbox_->subscription, &meta::pb::Subscription::id);
  if (stored == all.end()) co_return ErrorCode::NotFound;  // the dispatcher will stop this task
  observe_progress(page.feed(), *stored);
  if (page.next() >= page.feed().next() || page.next() == query.from())
    next_read_ = started + kReadInterval;
  attempts_at_read_ = outbox_->attempt_count;
  window_.add(std::move(page));
  co_return Result<void>{};
}

Task<Result<void>> Subscriber::reload_parked() {
  const bool has_room =
      window_.size() < kWindowMaxRows / 2 && sender_->budget().window_bytes < kTargetWindowBytes;
  const EventWindow::Reload reload = window_.plan_reload(has_room ? kReloadMaxRows : 1);
  const Instant deadline = clock_.now() + kMetadataTimeout;
  Semaphore& calls = sender_->budget().metadata_calls;
  PREDA_CO_CHECK(co_await calls.acquire(1, deadline));
  const SemaphoreHold hold{calls, 1};
  if (is_stopping_) co_return ErrorCode::Cancelled;
  meta::pb::ReadFeed query;
  query.set_incarnation(outbox_->feed.incarnation());
  query.set_subscription(outbox_->subscription);
  query.mutable_sequences()->Add(reload.sequences.begin(), reload.sequences.end());
  PREDA_CO_TRY(meta::pb::FeedPage page, co_await meta_.fetch(std::move(query), deadline));
  window_.add(reload, std::move(page));
  co_return Result<void>{};
}

Task<Result<void>> Subscriber::store_progress(std::string error, Duration timeout) {
  const bool is_final = is_stopping_;
  const Instant deadline = clock_.now() + timeout;
  Semaphore& calls = sender_->budget().metadata_calls;
  PREDA_CO_CHECK(co_await calls.acquire(1, deadline));
  const SemaphoreHold hold{calls, 1};
  if (is_stopping_ && !is_final) co_return ErrorCode::Cancelled;
  meta::pb::AdvanceFeed command = window_.progress(is_final);
  command.set_incarnation(outbox_->feed.incarnation());
  command.set_subscription(outbox_->subscription);
  command.set_last_error(error);
  outbox_->settled_bytes = 0;
  const bool was_failing = !stored_error_.empty();
  // The progress of a former leader could end its successor's repeats halfway, and leave an old
  // event as the last one that the target has received for a key.
  const meta::WriteDeadline write_deadline{deadline, sender_->leadership()};
  if (!write_deadline.is_wanted()) co_return ErrorCode::NotLeader;
  PREDA_CO_CHECK(co_await meta_.submit(command, write_deadline));
  if (was_failing == error.empty()) log_delivery_state(sender_->name(), outbox_->feed, error);
  window_.on_stored(command);
  stored_error_ = std::move(error);
  unstored_since_ = kNever;
  co_return Result<void>{};
}

}  // namespace predastore::notify
