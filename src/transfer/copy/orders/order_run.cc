#include "copy/orders/order_run.h"

#include <utility>

#include "base/reason.h"
#include "copy/orders/task_runner.h"
#include "copy/versions/version_tasks.h"
#include "meta/imports.h"

namespace predastore::importer {
namespace {

constexpr int kTaskAttemptsMax = 4;
constexpr Duration kTaskRetryDelay = 500ms;  // doubles with each attempt

Task<Result<TaskResult>> execute_task(OrderScope& scope, const VersionTask& task) {
  if (task.action == kCopyAction) return copy_version(scope, task);
  if (task.action == kRemoveAction) return remove_version(scope, task);
  if (task.action == kMarkAction) return mark_version(scope, task);
  if (task.action == kSyncAction && task.sync) return sync_version(scope, task);
  if (task.action == kVerifyAction) return verify_version(scope, task);
  return check_version(scope, task);
}

const std::string& expected_action(const VersionTask& task) {
  return task.sync ? task.sync->expected : task.action;
}

// The source has already retried its own errors. A mismatch gets one more read.
bool is_worth_retrying(const Error& error, int attempt) {
  if (as_source_error(error)) return false;
  if (error.code == ErrorCode::Corruption) return attempt == 1;
  return attempt < kTaskAttemptsMax &&
         (error.code == ErrorCode::Unavailable || error.code == ErrorCode::TimedOut ||
          error.code == ErrorCode::NotLeader || error.code == ErrorCode::StaleEpoch);
}

}  // namespace

OrderRun::OrderRun(const LocalStore& store, WorkerLimits& limits, std::shared_ptr<Source> source,
                   Order order)
    : scope_(store, limits, std::move(source), std::move(order.context)),
      tasks_(std::move(order.tasks)),
      results_(tasks_.size()),
      ended_(store.env.clock),
      running_(store.env.executor, store.env.clock) {}

Task<void> OrderRun::run() {
  for (std::size_t first = 0, end = 0; first < tasks_.size(); first = end) {
    while (end < tasks_.size() && tasks_[end].version.key == tasks_[first].version.key) ++end;
    running_.spawn(run_key(first, end));
  }
  (void)co_await running_.join();
  has_ended_ = true;
  ended_.notify_all();
}

Task<OrderStatus> OrderRun::wait(Instant deadline) {
  if (!has_ended_) (void)co_await ended_.wait_until(deadline);
  OrderStatus status{has_ended_, scope_.bytes_read(), versions_copied_, {}, abort_reason_};
  if (has_ended_ && scope_.check_wanted()) status.results = results_;
  co_return status;
}

// Removals and the newest copy go first, so that readers do not see an old version as current.
Task<void> OrderRun::run_key(std::size_t first, std::size_t end) {
  while (first < end && expected_action(tasks_[first]) == kRemoveAction) co_await run_task(first++);
  if (first < end && expected_action(tasks_[first]) == kCopyAction) co_await run_task(first++);
  while (first < end) running_.spawn(run_task(first++));
}

Task<void> OrderRun::run_task(std::size_t index) {
  if (TaskRunner* const runner = scope_.local().runner.get()) {
    Result<TaskResult> result = co_await runner->run(&scope_, &tasks_[index]);
    if (result) {
      results_[index] = *std::move(result);
    } else if (scope_.check_wanted()) {
      abort(std::move(result).error());
    }
    co_return;
  }
  Clock& clock = scope_.local().env.clock;
  Result<TaskResult> result = co_await execute_task(scope_, tasks_[index]);
  for (int attempt = 1; !result && is_worth_retrying(result.error(), attempt); ++attempt) {
    if (!scope_.check_wanted()) co_return;
    co_await sleep_for(clock, kTaskRetryDelay * (1 << (attempt - 1)));
    result = co_await execute_task(scope_, tasks_[index]);
  }
  if (result && (tasks_[index].action == kCopyAction || result->outcome == kCopied))
    ++versions_copied_;
  if (!scope_.check_wanted()) co_return;
  if (result) {
    results_[index] = *std::move(result);
  } else if (auto error = as_source_error(result.error())) {
    results_[index] = co_await after_source_error(*std::move(error));
  } else {
    results_[index] = after_local_error(result.error());
  }
}

// One damaged or forbidden object must not stop the import, but an outage must. A request for the
// bucket tells them apart.
Task<TaskResult> OrderRun::after_source_error(Error error) {
  if (error.code == ErrorCode::Conflict) co_return TaskResult{kGone};
  if (error.code == ErrorCode::Unsupported) co_return TaskResult{kSkipped, error.detail};
  if (!std::exchange(is_probing_, true)) {
    std::string bucket = scope_.context().source_bucket.name;
    std::string subresource = "versioning";
    const auto probe = co_await scope_.source().fetch_setting(bucket, subresource);
    is_probing_ = false;
    if (!probe && scope_.check_wanted()) abort(probe.error());
  }
  co_return TaskResult{kFailed, error.detail};
}

TaskResult OrderRun::after_local_error(const Error& error) {
  if (error.code == ErrorCode::Cancelled) {
    scope_.cancel();
  } else if (reason_of(error) == Reason::import_fenced) {
    abort(error);
  } else if (reason_of(error) == Reason::quota_exceeded) {
    abort(make_error(Reason::import_over_quota, "; raise it with `predastore bucket set`"));
  } else if (error.code == ErrorCode::NoSpace) {
    abort(make_error(Reason::import_cluster_full, " (" + error.detail + "); add drives or nodes"));
  } else if (reason_of(error) == Reason::protected_by_lock) {
    return {kFailed, "the version has changed at the source, but is locked here"};
  }
  const bool is_explained =
      error.code == ErrorCode::Corruption || error.code == ErrorCode::Unsupported;
  return {kFailed, is_explained ? error.detail : "this cluster failed: " + error.detail};
}

void OrderRun::abort(Error error) {
  abort_reason_ = std::move(error.detail);
  scope_.cancel();
}

}  // namespace predastore::importer
