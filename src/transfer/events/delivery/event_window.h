#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "env/backoff.h"
#include "meta/feed.pb.h"

namespace predastore::notify {

inline constexpr Backoff kDeliveryBackoff{100ms, 30s};

// The events of one subscription that have been read, but neither acknowledged nor rejected. It
// releases only the oldest event of each key, and the keys in it do not wait for each other. No
// I/O.
class EventWindow {
 public:
  // The events of one message. They stay valid until the batch is returned.
  using Batch = std::vector<const meta::pb::Change*>;

  // The page starts at or before read_position().
  void add(meta::pb::FeedPage page);
  // The stored cursor has reached `cursor`: by progress, an overflow or an operator's command.
  void drop_below(std::uint64_t cursor);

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

  // All events below it are acknowledged, rejected or dropped.
  std::uint64_t cursor() const;
  std::uint64_t stored_cursor() const { return stored_cursor_; }
  std::uint64_t read_position() const { return read_position_; }
  const std::set<std::uint64_t>& rejected() const { return rejected_; }  // from stored_cursor()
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

  const meta::pb::Change* take(std::uint64_t sequence);
  Event* keep_for_retry(std::uint64_t sequence);
  void erase(std::uint64_t sequence);

  std::map<std::uint64_t, Event> events_;
  std::set<std::pair<std::string_view, std::uint64_t>> by_key_;  // the keys are in `events_`
  // The oldest event of each key is in flight, or in one of these three.
  std::set<std::uint64_t> unsent_;
  std::set<std::pair<Instant, std::uint64_t>> due_;
  std::set<std::pair<Instant, std::uint64_t>> delayed_;
  std::set<std::uint64_t> rejected_;
  std::uint64_t stored_cursor_ = 0;
  std::uint64_t read_position_ = 0;
  std::size_t size_bytes_ = 0;
  std::size_t failed_count_ = 0;
  bool probes_oldest_ = false;
};

}  // namespace predastore::notify
