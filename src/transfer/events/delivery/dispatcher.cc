#include "events/delivery/dispatcher.h"

#include <algorithm>
#include <tuple>
#include <vector>

#include "events/delivery/subscriber.h"

namespace predastore::notify {
namespace {

constexpr Duration kIdleScanInterval = 60s;
constexpr Duration kScanPauseMin = 250ms;
constexpr Duration kScanPausePerFeed = 1ms;

struct ListedSubscription {
  const meta::pb::Feed* feed;
  const meta::pb::Subscription* stored;

  // To a target, a bucket that was deleted and created again has the same keys.
  auto stream() const { return std::tie(stored->target(), feed->bucket(), feed->owner()); }
  // A recovery gives all feeds the same era.
  auto position() const {
    return std::tuple{stream(), !feed->is_bucket_deleted(), feed->era(),
                      -static_cast<std::int64_t>(stored->oldest_age_ms())};
  }
};

std::vector<ListedSubscription> in_delivery_order(const meta::pb::FeedList& list) {
  std::vector<ListedSubscription> all;
  for (const meta::pb::Feed& feed : list.feeds()) {
    for (const meta::pb::Subscription& stored : feed.subscriptions())
      all.push_back({&feed, &stored});
  }
  std::ranges::sort(all, {}, &ListedSubscription::position);
  return all;
}

template <class Worker>
Task<void> run_shared(std::shared_ptr<Worker> worker) {
  co_await worker->run();
}

}  // namespace

Dispatcher::Dispatcher(Environment env, meta::SettingsService& meta,
                       std::function<bool()> is_leader, FetchFeeds fetch_feeds)
    : PeriodicTask(env.clock, {.name = "notifications", .interval = 1s}),
      env_(env),
      meta_(meta),
      is_leader_(std::move(is_leader)),
      fetch_feeds_(std::move(fetch_feeds)),
      tasks_(env.executor, env.clock) {}

Task<void> Dispatcher::run() {
  co_await PeriodicTask::run();
  (void)co_await tasks_.join();
}

void Dispatcher::stop() {
  PeriodicTask::stop();
  reconcile({});
}

void Dispatcher::on_feed_change(Incarnation feed) {
  for (auto each = subscribers_.lower_bound({feed.value(), 0});
       each != subscribers_.end() && each->first.first == feed.value(); ++each)
    each->second->on_feed_change();
  if (!std::exchange(needs_scan_, true)) wake();
}

Task<Result<void>> Dispatcher::run_once() {
  is_active_ = is_leader_();
  if (!is_active_) {
    reconcile({});
    needs_scan_ = true;
    co_return Result<void>{};
  }
  const Instant now = env_.clock.now();
  if (now < earliest_scan_ || (!needs_scan_ && now < latest_scan_)) co_return Result<void>{};
  needs_scan_ = false;
  latest_scan_ = now;  // the next run repeats a failed scan
  PREDA_CO_TRY(const auto list, co_await fetch_feeds_(now + kMetadataTimeout));
  earliest_scan_ = now + std::max(kScanPauseMin, list.feeds_size() * kScanPausePerFeed);
  latest_scan_ = now + kIdleScanInterval;
  if (!is_stopping()) reconcile(list);
  co_return Result<void>{};
}

Instant Dispatcher::next_run(Instant now) {
  const Instant regular = PeriodicTask::next_run(now);
  return is_active_ && needs_scan_ ? std::min(regular, earliest_scan_) : regular;
}

void Dispatcher::reconcile(const meta::pb::FeedList& list) {
  auto ended_subscribers = std::exchange(subscribers_, {});
  auto ended_senders = std::exchange(senders_, {});
  const std::vector<ListedSubscription> all = in_delivery_order(list);
  const ListedSubscription* previous = nullptr;
  for (const ListedSubscription& listed : all) {
    const std::string& target = listed.stored->target();
    senders_.insert(ended_senders.extract(target));
    std::shared_ptr<TargetSender>& sender = senders_[target];
    if (sender == nullptr) {
      sender = std::make_shared<TargetSender>(env_, meta_, is_leader_, target);
      tasks_.spawn(run_shared(sender));
    }
    const SubscriptionId id{listed.feed->incarnation(), listed.stored->id()};
    subscribers_.insert(ended_subscribers.extract(id));
    std::shared_ptr<Subscriber>& subscriber = subscribers_[id];
    const bool is_new = subscriber == nullptr;
    if (is_new) subscriber = std::make_shared<Subscriber>(env_.clock, meta_, sender, id.second);
    const bool must_wait = previous != nullptr && previous->stream() == listed.stream();
    subscriber->wait_for(must_wait ? previous->stored : nullptr);
    subscriber->observe(*listed.feed, *listed.stored);
    if (is_new) tasks_.spawn(run_shared(subscriber));
    // Nothing reports a changed target or an ended subscription, so a backlog is polled.
    if (meta::backlog_of(*listed.stored) > 0) {
      sender->request_refresh();
      latest_scan_ = earliest_scan_;
    }
    previous = &listed;
  }
  for (const auto& [id, subscriber] : ended_subscribers) subscriber->stop();
  for (const auto& [target, sender] : ended_senders) sender->stop();
}

}  // namespace predastore::notify
