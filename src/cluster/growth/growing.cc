#include "node/growing.h"

#include <algorithm>

#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kDropInterval = 60s;
constexpr Duration kCallTimeout = 10s;
constexpr Duration kLateInterval = 10s;  // between looks for late chunks
constexpr Duration kLateIntervalMax = 640s;

repair::JobRunnerOptions runner_options(NodeId self) {
  repair::JobRunnerOptions options;
  options.self = self;
  return options;
}

}  // namespace

Growing::Growing(Environment env, NodeId self, Services services, std::function<bool()> is_active)
    : env_(env),
      meta_(services.meta),
      is_rs_automatic_(services.is_rs_automatic),
      is_active_(is_active),
      stopped_(env.clock),
      runner_(env, runner_options(self), services.meta, std::move(is_active),
              std::move(services.load)),
      migration_(env, repair::RsMigrationOptions{}, services.meta, services.chunks),
      rebalancer_(env, repair::RebalanceOptions{}, services.meta, services.chunks, services.shards,
                  std::move(services.on_damage)) {
  runner_.handle(JobKind::rs_migrate,
                 [this](repair::JobControl* control) { return migration_.run(control); });
  runner_.handle(JobKind::rebalance,
                 [this](repair::JobControl* control) { return rebalancer_.run(control); });
}

Task<void> Growing::run() {
  TaskGroup tasks{env_.executor, env_.clock};
  tasks.spawn(runner_.run());
  tasks.spawn(drop_old_rings());
  tasks.spawn(place_late_chunks());
  (void)co_await tasks.join();
}

void Growing::stop() {
  is_stopping_ = true;
  stopped_.notify_all();
  runner_.stop();
}

Task<void> Growing::drop_old_rings() {
  while (!is_stopping_) {
    const Instant until = env_.clock.now() + kDropInterval;
    while (!is_stopping_ && env_.clock.now() < until) (void)co_await stopped_.wait_until(until);
    if (!is_stopping_ && is_active_()) co_await drop_once();
  }
}

// What may go is decided when the command is applied.
Task<void> Growing::drop_once() {
  const auto topology = co_await meta_.topology(env_.clock.now() + kCallTimeout);
  if (!topology) co_return;
  for (const RingEpoch epoch : topology->droppable) {
    const auto dropped = co_await meta_.drop_ring(epoch, env_.clock.now() + kCallTimeout);
    if (dropped) telemetry::log_info("drop an epoch of the ring", {{"epoch", epoch.value()}});
  }
}

// An upload that began before a change of the ring may end after its rebalance; its chunks are then
// under the old ring. Seen twice, because a change of the ring starts a job itself. As long as
// such uploads go on to end, the jobs come at growing intervals.
Task<void> Growing::place_late_chunks() {
  Duration interval = kLateInterval;
  bool was_seen = false;
  while (!is_stopping_) {
    const Instant until = env_.clock.now() + (was_seen ? kLateInterval : interval);
    while (!is_stopping_ && env_.clock.now() < until) (void)co_await stopped_.wait_until(until);
    bool is_seen = false;
    if (!is_stopping_ && is_active_()) is_seen = co_await has_late_chunks();
    if (is_seen && was_seen) {
      const auto job =
          co_await meta_.start_job(JobKind::rebalance, "", env_.clock.now() + kCallTimeout);
      if (job)
        telemetry::log_info("rebalance chunks of uploads that ended late",
                            {{"job", job->id.value()}});
      interval = std::min(2 * interval, kLateIntervalMax);
    } else if (!is_seen && !was_seen) {
      interval = std::max(interval / 2, kLateInterval);
    }
    was_seen = is_seen && !was_seen;
  }
}

// Not when a job is at it, and not when an operator has cancelled the last one or it has failed.
Task<bool> Growing::has_late_chunks() {
  const Instant deadline = env_.clock.now() + kCallTimeout;
  const auto state = co_await meta_.cluster_state(deadline);
  if (!state || state->feature_level < feature::kOldRingQuery) co_return false;
  const auto jobs = co_await meta_.jobs(deadline);
  if (!jobs) co_return false;
  const auto last = std::find_if(jobs->rbegin(), jobs->rend(), [](const JobRecord& job) {
    return job.kind == JobKind::rebalance;
  });
  if (last != jobs->rend() && last->state != JobState::done) co_return false;
  const bool is_migrating = std::ranges::any_of(*jobs, [](const JobRecord& job) {
    return job.kind == JobKind::rs_migrate && is_active(job.state);
  });
  if (is_rs_automatic_ && is_migrating) co_return false;
  const auto old = co_await meta_.old_rings(deadline);
  co_return old && old->chunk_count > 0;
}

}  // namespace predastore::node
