#include "events/delivery/event_window.h"

#include <algorithm>
#include <limits>

#include "meta/feed.h"

namespace predastore::notify {
namespace {

// Of rows. Their JSON usually stays below 1 MiB, the default request limit of nginx.
constexpr std::size_t kBatchMaxBytes = 512 * 1024;

}  // namespace

bool is_test_event(const meta::pb::Change& change) {
  return change.kind() == static_cast<std::uint32_t>(meta::ChangeKind::test);
}

void EventWindow::add(meta::pb::FeedPage page) {
  for (meta::pb::Change& change : *page.mutable_changes()) {
    const std::uint64_t sequence = change.sequence();
    if (sequence < read_position_) continue;
    const Event* oldest = has_failures() ? oldest_of(change.key()) : nullptr;
    if ((oldest != nullptr && oldest->has_failed) || parked_.contains(change.key())) {
      parked_[change.key()].push_back(sequence);
      continue;
    }
    insert(std::move(change));
    // It was set aside, so its next failure does not indicate that the target is down.
    if (sequence < stored_cursor_ && unsent_.erase(sequence) != 0)
      due_.emplace(Instant{}, sequence);
  }
  read_position_ = std::max(read_position_, page.next());
}

// An event in flight stays, so that the next one of its key cannot overtake it.
void EventWindow::drop_below(std::uint64_t sequence) {
  if (sequence <= dropped_below_) return;
  dropped_below_ = sequence;
  observe_cursor(sequence);
  read_position_ = std::max(read_position_, sequence);
  settled_.erase(settled_.begin(), settled_.lower_bound(sequence));
  for (auto next = parked_.begin(); next != parked_.end();) unpark_below(next++, sequence);
  for (auto next = events_.begin(); next != events_.end() && next->first < sequence;) {
    const auto& [dropped, event] = *next++;
    if (!event.is_in_flight) erase(dropped);
  }
}

void EventWindow::observe_cursor(std::uint64_t cursor) {
  stored_cursor_ = std::max(stored_cursor_, cursor);
}

EventWindow::Reload EventWindow::plan_reload(std::size_t count_max) const {
  PREDA_ASSERT(needs_reload() && count_max > 0);
  const auto& [key, all] = *parked_.find(*reloadable_.begin());
  const auto count = static_cast<std::ptrdiff_t>(std::min(count_max, all.size()));
  return {key, {all.begin(), all.begin() + count}};
}

void EventWindow::add(const Reload& reload, meta::pb::FeedPage page) {
  if (const auto entry = parked_.find(reload.key); entry != parked_.end())
    unpark_below(entry, reload.sequences.back() + 1);
  for (meta::pb::Change& change : *page.mutable_changes()) {
    if (change.sequence() < dropped_below_) continue;
    reloadable_.erase(reload.key);
    insert(std::move(change));
  }
}

EventWindow::Batch EventWindow::take_unsent(std::size_t count_max) {
  Batch batch;
  for (std::size_t bytes = 0; has_unsent() && batch.size() < count_max && bytes < kBatchMaxBytes;) {
    const Event& event = events_.at(*unsent_.begin());
    if (!batch.empty() && (is_test_event(event.change) || is_test_event(*batch.front()))) break;
    bytes += event.size_bytes;
    batch.push_back(take(event.change.sequence()));
  }
  return batch;
}

EventWindow::Batch EventWindow::take_probe() {
  PREDA_ASSERT(has_unsent());
  probes_oldest_ = !probes_oldest_;
  return {take(probes_oldest_ ? *unsent_.begin() : *unsent_.rbegin())};
}

EventWindow::Batch EventWindow::take_retry() {
  PREDA_ASSERT(has_due_retry());
  const std::uint64_t sequence = due_.extract(due_.begin()).value().second;
  return {take(sequence)};
}

void EventWindow::acknowledge(const Batch& batch) {
  for (const meta::pb::Change* change : batch) settle(change->sequence(), Outcome::delivered);
}

void EventWindow::reject(const Batch& batch) {
  if (batch.size() > 1) return put_back(batch);
  settle(batch.front()->sequence(), Outcome::rejected);
}

void EventWindow::fail(const Batch& batch, Instant now) {
  for (const meta::pb::Change* change : batch) {
    Event* const event = keep_for_retry(change->sequence());
    if (event == nullptr) continue;
    if (!std::exchange(event->has_failed, true)) ++failed_count_;
    event->retry_at = now + event->backoff.next();
    delayed_.emplace(event->retry_at, change->sequence());
    park_behind(*change);
  }
}

void EventWindow::put_back(const Batch& batch) {
  for (const meta::pb::Change* change : batch) {
    if (const Event* event = keep_for_retry(change->sequence()))
      due_.emplace(event->retry_at, change->sequence());
  }
}

void EventWindow::release_retries(Instant now) {
  while (next_retry() <= now) due_.insert(delayed_.extract(delayed_.begin()));
}

void EventWindow::reset_backoff() {
  for (auto& [sequence, event] : events_) event.backoff.reset();
  due_.merge(delayed_);
}

// It lists every settled event below its cursor, so it is correct whichever earlier commands were
// applied: those of a former leader, or those that timed out.
meta::pb::AdvanceFeed EventWindow::progress(bool is_last) const {
  meta::pb::AdvanceFeed command;
  command.set_sets_aside(true);
  command.set_cursor(std::min(cursor(is_last), stored_cursor_ + meta::kFeedStepRows));
  std::uint64_t count = 0;
  for (const auto& [sequence, outcome] : settled_) {
    if (++count > meta::kFeedStepRows) command.set_cursor(std::min(command.cursor(), sequence));
    if (sequence >= command.cursor()) break;
    if (outcome == Outcome::rejected)
      command.add_rejected(sequence);
    else
      command.add_delivered(sequence);
  }
  return command;
}

void EventWindow::on_stored(const meta::pb::AdvanceFeed& progress) {
  observe_cursor(progress.cursor());
  for (const std::uint64_t sequence : progress.delivered()) settled_.erase(sequence);
  for (const std::uint64_t sequence : progress.rejected()) settled_.erase(sequence);
}

std::uint64_t EventWindow::unstored_rows(bool is_last) const {
  const bool has_settled_aside = !settled_.empty() && settled_.begin()->first < stored_cursor_;
  return std::max<std::uint64_t>(cursor(is_last) - stored_cursor_,
                                 has_settled_aside ? settled_.size() : 0);
}

// Setting an event aside costs a write, so the cursor passes one only to store later outcomes.
std::uint64_t EventWindow::cursor(bool is_last) const {
  const auto oldest = events_.lower_bound(stored_cursor_);
  if (oldest == events_.end()) return std::max(read_position_, stored_cursor_);
  const bool is_held = is_last || has_failures() || settled_.size() >= 2 * meta::kFeedStepRows;
  if (!is_held || settled_.empty()) return oldest->first;
  return std::max(oldest->first, settled_.rbegin()->first + 1);
}

const EventWindow::Event* EventWindow::oldest_of(std::string_view key) const {
  const auto entry = by_key_.lower_bound({key, 0});
  return entry != by_key_.end() && entry->first == key ? &events_.at(entry->second) : nullptr;
}

void EventWindow::insert(meta::pb::Change change) {
  const std::uint64_t sequence = change.sequence();
  Event& event = events_[sequence];
  event.size_bytes = sizeof(Event) + change.ByteSizeLong();
  event.change = std::move(change);
  size_bytes_ += event.size_bytes;
  const auto entry = by_key_.emplace(event.change.key(), sequence).first;
  if (entry == by_key_.begin() || std::prev(entry)->first != entry->first) unsent_.insert(sequence);
}

void EventWindow::park_behind(const meta::pb::Change& failed) {
  const auto end = by_key_.upper_bound({failed.key(), std::numeric_limits<std::uint64_t>::max()});
  while (std::prev(end)->second != failed.sequence()) {
    const std::uint64_t newest = std::prev(end)->second;
    parked_[failed.key()].push_front(newest);
    erase(newest);
  }
}

void EventWindow::unpark_below(Parked::iterator entry, std::uint64_t sequence) {
  auto& [key, sequences] = *entry;
  sequences.erase(sequences.begin(), std::ranges::lower_bound(sequences, sequence));
  if (!sequences.empty()) return;
  reloadable_.erase(key);
  parked_.erase(entry);
}

void EventWindow::settle(std::uint64_t sequence, Outcome outcome) {
  if (sequence >= dropped_below_) settled_.emplace(sequence, outcome);
  erase(sequence);
}

const meta::pb::Change* EventWindow::take(std::uint64_t sequence) {
  unsent_.erase(sequence);
  Event& event = events_.at(sequence);
  event.is_in_flight = true;
  return &event.change;
}

// Null if the event was dropped while it was in flight.
EventWindow::Event* EventWindow::keep_for_retry(std::uint64_t sequence) {
  if (sequence < dropped_below_) {
    erase(sequence);
    return nullptr;
  }
  Event& event = events_.at(sequence);
  event.is_in_flight = false;
  return &event;
}

void EventWindow::erase(std::uint64_t sequence) {
  const Event& event = events_.at(sequence);
  const std::string_view key = event.change.key();
  const auto later = by_key_.erase(by_key_.find({key, sequence}));
  const bool was_oldest = later == by_key_.begin() || std::prev(later)->first != key;
  if (was_oldest && later != by_key_.end() && later->first == key)
    unsent_.insert(later->second);
  else if (was_oldest && parked_.contains(key))
    reloadable_.emplace(key);
  unsent_.erase(sequence);
  due_.erase({event.retry_at, sequence});
  delayed_.erase({event.retry_at, sequence});
  size_bytes_ -= event.size_bytes;
  if (event.has_failed) --failed_count_;
  events_.erase(sequence);
}

}  // namespace predastore::notify
