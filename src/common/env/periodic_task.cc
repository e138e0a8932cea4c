#include "env/periodic_task.h"

#include "env/beat.h"

namespace predastore {

void StopSignal::stop() {
  is_stopping_ = true;
  changed_.notify_all();
}

Task<bool> StopSignal::sleep_until(Instant deadline) {
  while (!is_stopping_ && clock_.now() < deadline) (void)co_await changed_.wait_until(deadline);
  co_return !is_stopping_;
}

Task<void> PeriodicTask::run() {
  Instant due = schedule_.runs_at_start ? clock_.now() : next_run(clock_.now());
  while (!is_stopping_) {
    if (!is_woken_ && clock_.now() < due) {
      (void)co_await changed_.wait_until(due);
      continue;
    }
    is_woken_ = false;
    Result<void> result;
    if (is_enabled()) result = co_await run_once();
    last_error_ = result ? std::nullopt : std::optional{result.error()};
    due = next_run(clock_.now());
  }
}

void PeriodicTask::wake() {
  is_woken_ = true;
  changed_.notify_all();
}

std::vector<PeriodicTask::Duty> PeriodicTask::duties() const {
  return {{schedule_.name, schedule_.interval, last_error_}};
}

Instant PeriodicTask::next_run(Instant now) { return next_beat(now, schedule_.interval); }

}  // namespace predastore
