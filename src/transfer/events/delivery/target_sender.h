#pragma once

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "env/sync.h"
#include "events/delivery/concurrency_limit.h"
#include "events/delivery/event_window.h"
#include "events/delivery/sink.h"

namespace predastore::notify {

inline constexpr Duration kMetadataTimeout = 5s;

// The state that a subscription shares with the sender of its target.
struct Outbox {
  Outbox(Clock& clock, std::uint32_t id) : subscription(id), changed(clock) {}

  const std::uint32_t subscription;
  meta::pb::Feed feed;  // only the bucket's identity and options
  EventWindow window;
  Signal changed;
  std::string last_error;
  std::uint64_t attempt_count = 0;  // that have ended
  std::uint64_t settled_bytes = 0;  // since progress was last stored
  std::size_t in_flight_count = 0;
  bool has_delivered = false;
  bool has_last_attempt_failed = false;
  bool is_queued = false;
};

// Sends the events of all buckets to one target, round robin. While the target is down, it sends
// one event at a time as a probe. Targets share nothing, so one that hangs delays no other.
class TargetSender {
 public:
  TargetSender(Environment env, meta::SettingsService& meta, std::function<bool()> is_leader,
               std::string name);

  Task<void> run();
  void stop();

  // Fetches the target's definition, and replaces the sink if that has changed.
  Task<Result<void>> refresh();
  void request_refresh();
  // Call it whenever the window may have become ready to send.
  void offer(const std::shared_ptr<Outbox>& outbox);

  const std::string& name() const { return name_; }
  const std::function<bool()>& leadership() const { return is_leader_; }
  // Increases with each new sink.
  std::uint64_t generation() const { return generation_; }
  // Why the bucket's events cannot be delivered now. Empty if nothing is known against it.
  std::string obstacle(const Outbox& outbox) const;

  // Limits that the target's subscriptions share.
  struct Budget {
    Semaphore metadata_calls;
    std::size_t window_bytes = 0;
    Instant next_early_store{};
  };
  Budget& budget() { return budget_; }

 private:
  struct Attempt {
    std::shared_ptr<Outbox> outbox;
    std::shared_ptr<Sink> sink;
    EventWindow::Batch batch;
    bool is_retry = false;
    bool is_probe = false;
    Instant started{};
    std::size_t load = 0;  // as in ConcurrencyLimit
  };

  void configure(Result<std::optional<events::Target>> stored);
  bool is_down() const;
  bool is_paused() const;
  bool may_retry(const Outbox& outbox) const;
  bool may_send(const Outbox& outbox) const;
  void start_attempts();
  Attempt take_attempt(std::shared_ptr<Outbox> outbox);
  Task<void> send(Attempt attempt, Message message);
  void on_receipt(const Attempt& attempt, const Receipt& receipt);
  void on_failure(const Attempt& attempt, const Error& error);
  bool is_futile_test(const Attempt& attempt) const;

  Environment env_;
  meta::SettingsService& meta_;
  std::function<bool()> is_leader_;
  std::string name_;
  Budget budget_;
  Signal changed_;
  TaskGroup sends_;
  bool is_stopping_ = false;

  events::Target target_;
  std::shared_ptr<Sink> sink_;  // attempts keep a replaced sink alive
  std::uint64_t generation_ = 0;
  std::uint64_t started_refresh_ = 0;
  std::uint64_t applied_refresh_ = 0;
  bool needs_refresh_ = false;

  std::list<std::shared_ptr<Outbox>> queue_;
  ConcurrencyLimit limit_;
  Instant retries_yield_until_{};  // to first attempts
  std::size_t in_flight_count_ = 0;
  std::size_t retry_count_ = 0;  // in flight
  // Of first attempts since the last receipt. A failed retry may be the fault of its event.
  std::size_t failure_count_ = 0;
  std::string last_error_;
  Backoff probe_backoff_ = kDeliveryBackoff;
  Instant next_probe_{};
};

}  // namespace predastore::notify
