#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "env/sync.h"
#include "env/task.h"

namespace predastore {

// A stop request that interrupts sleeps. Used on one loop.
class StopSignal {
 public:
  explicit StopSignal(Clock& clock) : clock_(clock), changed_(clock) {}

  void stop();
  bool is_stopping() const { return is_stopping_; }
  // These return false, possibly early, once stop() has been called.
  Task<bool> sleep_until(Instant deadline);
  Task<bool> sleep_for(Duration duration) { return sleep_until(clock_.now() + duration); }

 private:
  friend class PeriodicTask;

  Clock& clock_;
  Signal changed_;
  bool is_stopping_ = false;
};

// Base class of background work that repeats until it is stopped. Runs never overlap, and a failed
// run is retried at the next interval. The owner spawns run(), calls stop(), and waits for run() to
// return before it destroys the task.
class PeriodicTask : public StopSignal {
 public:
  struct Schedule {
    std::string_view name;  // a literal, shown by `status`
    Duration interval;
    bool runs_at_start = false;
  };
  struct Duty {
    std::string_view name;
    Duration interval;
    std::optional<Error> last_error;
  };

  PeriodicTask(Clock& clock, Schedule schedule) : StopSignal(clock), schedule_(schedule) {}
  virtual ~PeriodicTask() = default;

  Task<void> run();
  // Starts the next run now, or directly after the current one.
  void wake();

  const Schedule& task_schedule() const { return schedule_; }
  // Empty if the last run succeeded or was skipped.
  const std::optional<Error>& last_error() const { return last_error_; }
  // What `status` lists for this task: by default, its schedule and its last error.
  virtual std::vector<Duty> duties() const;
  // Runs are skipped while this is false, for example on a node that is not the leader.
  virtual bool is_enabled() const { return true; }

 protected:
  virtual Task<Result<void>> run_once() = 0;
  // By default a multiple of the interval, so that an idle process wakes once for all its tasks.
  virtual Instant next_run(Instant now);

 private:
  Schedule schedule_;
  std::optional<Error> last_error_;
  bool is_woken_ = false;
};

}  // namespace predastore
