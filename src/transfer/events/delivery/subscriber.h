#pragma once

#include <memory>
#include <string>

#include "events/delivery/target_sender.h"

namespace predastore::notify {

// Reads the pending events of one subscription for the sender of its target, and stores the
// progress. The stored cursor follows acknowledgements, so a crash only causes repeats.
class Subscriber {
 public:
  Subscriber(Clock& clock, meta::Client& meta, std::shared_ptr<TargetSender> sender,
             std::uint32_t id);

  Task<void> run();
  void stop();

  // Takes the stored state, which may be older than that of an earlier call.
  void observe(const meta::pb::Feed& feed, const meta::pb::Subscription& stored);
  // Not null: no event is read until this subscription of a deleted bucket has ended.
  void wait_for(const meta::pb::Subscription* predecessor);
  void on_feed_change();

 private:
  void observe_progress(const meta::pb::Feed& feed, const meta::pb::Subscription& stored);
  void update_budget();
  std::size_t wanted_rows() const;
  bool is_drained() const;
  std::string current_error() const;
  Instant plan_store(Instant now);
  Task<Result<void>> read_page();
  Task<Result<void>> reload_parked();
  Task<Result<void>> store_progress(std::string error, Duration timeout);

  Clock& clock_;
  meta::Client& meta_;
  std::shared_ptr<TargetSender> sender_;
  std::shared_ptr<Outbox> outbox_;
  EventWindow& window_;
  bool is_stopping_ = false;
  std::uint64_t sender_generation_ = 0;
  std::size_t budgeted_bytes_ = 0;

  bool has_predecessor_ = false;
  bool is_predecessor_failing_ = false;
  bool has_feed_changed_ = false;  // since the last read began
  std::uint64_t feed_end_ = 0;
  std::uint64_t attempts_at_read_ = 0;
  Instant next_read_{};

  std::string stored_error_;
  Instant unstored_since_ = kNever;
};

}  // namespace predastore::notify
