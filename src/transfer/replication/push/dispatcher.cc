#include "replication/push/dispatcher.h"

#include "replication/push/destination.h"
#include "replication/push/sender.h"

namespace predastore::push {
namespace {

constexpr Duration kSweepInterval = 60s;

Task<void> run_sender(std::shared_ptr<Sender> sender) { co_await sender->run(); }

}  // namespace

Dispatcher::Dispatcher(Environment env, copy::OrderSender::Parts workers,
                       std::function<bool()> is_leader, FetchReplications fetch)
    : PeriodicTask(env.clock, {.name = "replication", .interval = 1s}),
      context_(std::make_unique<SenderContext>(env, workers, std::move(is_leader))),
      fetch_(std::move(fetch)),
      tasks_(env.executor, env.clock) {}

Dispatcher::~Dispatcher() = default;

Task<void> Dispatcher::run() {
  co_await PeriodicTask::run();
  (void)co_await tasks_.join();
}

void Dispatcher::stop() {
  PeriodicTask::stop();
  reconcile({});
  context_->services.stop();
}

void Dispatcher::on_change(Incarnation bucket) {
  // Another leader may be sending, even if this node leads again before its next run.
  if (!senders_.empty() && !context_->is_leader()) reconcile({});
  bool is_known = false;
  for (auto each = senders_.lower_bound({bucket.value(), 0});
       each != senders_.end() && each->first.first == bucket.value(); ++each) {
    each->second->wake();
    is_known = true;
  }
  if (!std::exchange(has_changes_, true) && !is_known) wake();
}

bool Dispatcher::is_enabled() const { return is_active_ || context_->is_leader(); }

Task<Result<void>> Dispatcher::run_once() {
  const Instant now = context_->env.clock.now();
  is_active_ = context_->is_leader();
  if (!is_active_) reconcile({});
  if (!is_active_ || now >= next_sweep_) {
    context_->services.sweep();
    next_sweep_ = now + kSweepInterval;
    has_changes_ = true;
    // A snapshot changes the queues without a report.
    for (const auto& [id, sender] : senders_) sender->wake();
  }
  if (!is_active_ || !std::exchange(has_changes_, false)) co_return Result<void>{};
  const auto list = co_await fetch_(now + kMetadataTimeout);
  if (!list) {
    has_changes_ = true;
    co_return list.error();
  }
  if (!is_stopping()) reconcile(*list);
  co_return Result<void>{};
}

void Dispatcher::reconcile(const meta::pb::ReplicationList& list) {
  auto ended = std::exchange(senders_, {});
  for (const meta::pb::Replication& replication : list.replications()) {
    for (const meta::pb::ReplicationDestination& destination : replication.destinations()) {
      const DestinationId id{replication.incarnation(), destination.id()};
      senders_.insert(ended.extract(id));
      std::shared_ptr<Sender>& sender = senders_[id];
      if (sender != nullptr) continue;
      sender = std::make_shared<Sender>(*context_, replication, destination);
      tasks_.spawn(run_sender(sender));
    }
  }
  for (const auto& [id, sender] : ended) sender->stop();
}

}  // namespace predastore::push
