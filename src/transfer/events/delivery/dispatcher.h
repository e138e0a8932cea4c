#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "env/periodic_task.h"
#include "meta/feed.h"
#include "meta/settings_service.h"

namespace predastore::notify {

class Subscriber;
class TargetSender;

// Delivers notifications while this node is the metadata leader. It scans the feeds, and runs a
// Subscriber for each subscription and a TargetSender for each of their targets. The events of a
// known subscription do not wait for a scan.
class Dispatcher final : public PeriodicTask {
 public:
  // As meta::fetch_feeds(), but each owner is the id of an account.
  using FetchFeeds = std::function<Task<Result<meta::pb::FeedList>>(Instant deadline)>;

  Dispatcher(Environment env, meta::SettingsService& meta, std::function<bool()> is_leader,
             FetchFeeds fetch_feeds);

  // As those of PeriodicTask, but they include the subscribers and senders.
  Task<void> run();
  void stop();

  void on_feed_change(Incarnation feed);
  bool is_enabled() const override { return is_active_ || is_leader_(); }

 private:
  using SubscriptionId = std::pair<std::uint64_t, std::uint32_t>;  // starts with the incarnation

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  void reconcile(const meta::pb::FeedList& list);

  Environment env_;
  meta::SettingsService& meta_;
  std::function<bool()> is_leader_;
  FetchFeeds fetch_feeds_;
  TaskGroup tasks_;
  std::map<SubscriptionId, std::shared_ptr<Subscriber>> subscribers_;
  std::map<std::string, std::shared_ptr<TargetSender>> senders_;
  bool is_active_ = false;
  bool needs_scan_ = true;
  Instant earliest_scan_{};
  Instant latest_scan_{};
};

}  // namespace predastore::notify
