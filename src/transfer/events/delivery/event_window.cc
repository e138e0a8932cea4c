#include "events/delivery/event_window.h"

#include <algorithm>

#include "meta/feed.h"

namespace predastore::notify {
namespace {

// Of rows. Their JSON usually stays below 1 MiB, the default request limit of nginx.
constexpr std::size_t kBatchMaxBytes = 512 * 1024;

bool is_test_event(const meta::pb::Change& change) {
  return change.kind() == static_cast<std::uint32_t>(meta::ChangeKind::test);
}

}  // namespace

void EventWindow::add(meta::pb::FeedPage page) {
  for (meta::pb::Change& change : *page.mutable_changes()) {
    const std::uint64_t sequence = change.sequence();
    if (sequence < read_position_) continue;
    Event& event = events_[sequence];
    event.size_bytes = sizeof(Event) + change.ByteSizeLong();
    event.change = std::move(change);
    size_bytes_ += event.size_bytes;
    const auto entry = by_key_.emplace(event.change.key(), sequence).first;
    if (entry == by_key_.begin() || std::prev(entry)->first != entry->first)
      unsent_.insert(sequence);
  }
  read_position_ = std::max(read_position_, page.next());
}

// An event in flight stays, so that the next one of its key cannot overtake it.
void EventWindow::drop_below(std::uint64_t cursor) {
  stored_cursor_ = std::max(stored_cursor_, cursor);
  read_position_ = std::max(read_position_, cursor);
  rejected_.erase(rejected_.begin(), rejected_.lower_bound(cursor));
  for (auto next = events_.begin(); next != events_.end() && next->first < cursor;) {
    const auto& [sequence, event] = *next++;
    if (!event.is_in_flight) erase(sequence);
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
  for (const meta::pb::Change* change : batch) erase(change->sequence());
}

void EventWindow::reject(const Batch& batch) {
  if (batch.size() > 1) return put_back(batch);
  const std::uint64_t sequence = batch.front()->sequence();
  if (sequence >= stored_cursor_) rejected_.insert(sequence);
  erase(sequence);
}

void EventWindow::fail(const Batch& batch, Instant now) {
  for (const meta::pb::Change* change : batch) {
    Event* const event = keep_for_retry(change->sequence());
    if (event == nullptr) continue;
    if (!std::exchange(event->has_failed, true)) ++failed_count_;
    event->retry_at = now + event->backoff.next();
    delayed_.emplace(event->retry_at, change->sequence());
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

std::uint64_t EventWindow::cursor() const {
  const auto oldest = events_.lower_bound(stored_cursor_);
  return oldest == events_.end() ? read_position_ : oldest->first;
}

const meta::pb::Change* EventWindow::take(std::uint64_t sequence) {
  unsent_.erase(sequence);
  Event& event = events_.at(sequence);
  event.is_in_flight = true;
  return &event.change;
}

// Null if the event was dropped while it was in flight.
EventWindow::Event* EventWindow::keep_for_retry(std::uint64_t sequence) {
  if (sequence < stored_cursor_) {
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
  if (was_oldest && later != by_key_.end() && later->first == key) unsent_.insert(later->second);
  unsent_.erase(sequence);
  due_.erase({event.retry_at, sequence});
  delayed_.erase({event.retry_at, sequence});
  size_bytes_ -= event.size_bytes;
  if (event.has_failed) --failed_count_;
  events_.erase(sequence);
}

}  // namespace predastore::notify
