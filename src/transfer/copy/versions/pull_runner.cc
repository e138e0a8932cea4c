#include <memory>
#include <utility>

#include "base/reason.h"
#include "copy/versions/version_tasks.h"

namespace predastore::copy {
namespace {

constexpr int kTaskAttemptsMax = 4;
constexpr Duration kTaskRetryDelay = 500ms;  // doubles with each attempt

// The source has already retried its own errors. A mismatch gets one more read.
bool is_worth_retrying(const Error& error, int attempt) {
  if (as_source_error(error)) return false;
  if (error.code == ErrorCode::Corruption || reason_of(error) == Reason::part_lost)
    return attempt == 1;
  return attempt < kTaskAttemptsMax &&
         (error.code == ErrorCode::Unavailable || error.code == ErrorCode::TimedOut ||
          error.code == ErrorCode::NotLeader || error.code == ErrorCode::StaleEpoch);
}

// One damaged or forbidden object must not stop the copy, but an outage must.
Task<Result<TaskResult>> after_source_error(OrderScope* scope, Error error) {
  if (error.code == ErrorCode::Conflict) co_return TaskResult{Outcome::gone};
  if (error.code == ErrorCode::Unsupported) co_return TaskResult{Outcome::skipped, error.detail};
  PREDA_CO_CHECK(co_await scope->probe_source());
  co_return TaskResult{Outcome::failed, error.detail};
}

Result<TaskResult> after_local_error(const Error& error) {
  if (reason_of(error) == Reason::import_fenced) return error;
  if (reason_of(error) == Reason::quota_exceeded)
    return make_error(Reason::import_over_quota, "; raise it with `predastore bucket set`");
  if (error.code == ErrorCode::NoSpace)
    return make_error(Reason::import_cluster_full, " (" + error.detail + "); add drives or nodes");
  if (reason_of(error) == Reason::protected_by_lock)
    return TaskResult{Outcome::failed, "the version has changed at the source, but is locked here"};
  const bool is_explained =
      error.code == ErrorCode::Corruption || error.code == ErrorCode::Unsupported;
  return TaskResult{Outcome::failed,
                    is_explained ? error.detail : "this cluster failed: " + error.detail};
}

class PullRunner final : public TaskRunner {
 public:
  explicit PullRunner(TaskSelector select) : select_(select) {}

  Task<Result<TaskResult>> run(OrderScope* scope, const VersionTask* task) override {
    const TaskFunction execute = select_(*task);
    if (execute == nullptr) co_return TaskResult{Outcome::failed, kUnknownTask};
    Result<TaskResult> result = co_await execute(*scope, *task);
    for (int attempt = 1; !result && is_worth_retrying(result.error(), attempt); ++attempt) {
      PREDA_CO_CHECK(scope->check_wanted());
      co_await sleep_for(scope->local().env.clock, kTaskRetryDelay * (1 << (attempt - 1)));
      result = co_await execute(*scope, *task);
    }
    if (result) co_return result;
    PREDA_CO_CHECK(scope->check_wanted());
    if (auto error = as_source_error(result.error()))
      co_return co_await after_source_error(scope, *std::move(error));
    if (result.error().code == ErrorCode::Cancelled) scope->cancel();
    co_return after_local_error(result.error());
  }

 private:
  TaskSelector select_;
};

}  // namespace

std::shared_ptr<TaskRunner> make_pull_runner(TaskSelector select) {
  return std::make_shared<PullRunner>(select);
}

}  // namespace predastore::copy
