#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "env/backoff.h"
#include "meta/feed.pb.h"

namespace predastore::notify {

inline constexpr Backoff kDeliveryBackoff{100ms, 30s};

bool is_test_event(const meta::pb::Change& change);

// The events of one subscription that have been read, but neither acknowledged nor rejected. It
// releases only the oldest event of each key, and the keys in it do not wait for each other. No
// I/O.
//
// Behind a failing event, the events of its key are parked: only their sequence numbers stay in
// memory, so that a busy key cannot fill the window.
class EventWindow {
 public:
  // The events of one message. They stay valid until the batch is returned.
  using Batch = std::vector<const meta::pb::Change*>;

  // The page starts at or before read_position().
  void add(meta::pb::FeedPage page);
  // No event below `sequence` is pending: after progress, an overflow or an operator's command.
  void drop_below(std::uint64_t sequence);
  void observe_cursor(std::uint64_t cursor);

  // Parked events whose turn has come.
  struct Reload {
    std::string key;
    std::vector<std::uint64_t> sequences;
  };
  bool needs_reload() const { return !reloadable_.empty(); }
  Reload plan_reload(std::size_t count_max) const;
  // The page has those of the events that are still pending.
  void add(const Reload& reload, meta::pb::FeedPage page);

  bool has_unsent() const { return !unsent_.empty(); }
  bool has_due_retry() const { return !due_.empty(); }
  // Oldest first. A test event is alone.
  Batch take_unsent(std::size_t count_max);
  // One unsent event, alternately the oldest and the newest, so that a run of events that the
  // target fails does not hide those that it accepts.
  Batch take_probe();
  // One event, so that it cannot make others fail again.
  Batch take_retry();

  // Each batch is returned by one of these.
  void acknowledge(const Batch& batch);
  void reject(const Batch& batch);  // several events are retried separately
  void fail(const Batch& batch, Instant now);
  void put_back(const Batch& batch);  // for an immediate retry

  void release_retries(Instant now);
  Instant next_retry() const { return delayed_.empty() ? kNever : delayed_.begin()->first; }
  void reset_backoff();

  // The next step of progress, without the ids. The last one also passes events in flight.
  meta::pb::AdvanceFeed progress(bool is_last = false) const;
  void on_stored(const meta::pb::AdvanceFeed& progress);
  std::uint64_t unstored_rows(bool is_last = false) const;

  // All events below it are acknowledged, rejected, dropped, or can be set aside.
  std::uint64_t cursor(bool is_last = false) const;
  std::uint64_t stored_cursor() const { return stored_cursor_; }
  std::uint64_t read_position() const { return read_position_; }
  bool is_empty() const { return events_.empty() && parked_.empty(); }
  bool has_failures() const { return failed_count_ > 0; }
  std::size_t size() const { return events_.size(); }
  std::size_t size_bytes() const { return size_bytes_; }

 private:
  struct Event {
    meta::pb::Change change;
    std::size_t size_bytes = 0;
    Backoff backoff = kDeliveryBackoff;
    Instant retry_at{};
    bool has_failed = false;
    bool is_in_flight = false;
  };

  enum class Outcome : std::uint8_t { delivered, rejected };
  using Parked = std::map<std::string, std::deque<std::uint64_t>, std::less<>>;

  const Event* oldest_of(std::string_view key) const;
  void insert(meta::pb::Change change);
  void park_behind(const meta::pb::Change& failed);
  void unpark_below(Parked::iterator entry, std::uint64_t sequence);
  void settle(std::uint64_t sequence, Outcome outcome);
  const meta::pb::Change* take(std::uint64_t sequence);
  Event* keep_for_retry(std::uint64_t sequence);
  void erase(std::uint64_t sequence);

  std::map<std::uint64_t, Event> events_;
  std::set<std::pair<std::string_view, std::uint64_t>> by_key_;  // the keys are in `events_`
  // The oldest event of each key is in flight, or in one of these three.
  std::set<std::uint64_t> unsent_;
  std::set<std::pair<Instant, std::uint64_t>> due_;
  std::set<std::pair<Instant, std::uint64_t>> delayed_;
  Parked parked_;                     // by key, ascending, and after the key's events in `events_`
  std::set<std::string> reloadable_;  // the parked keys without an event in `events_`
  std::map<std::uint64_t, Outcome> settled_;  // until that is stored
  std::uint64_t dropped_below_ = 0;
  std::uint64_t stored_cursor_ = 0;
  std::uint64_t read_position_ = 0;
  std::size_t size_bytes_ = 0;
  std::size_t failed_count_ = 0;
  bool probes_oldest_ = false;
};

}  // namespace predastore::notify
