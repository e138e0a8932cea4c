#pragma once

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string_view>
#include <thread>

#include "env/clock.h"
#include "env/task.h"
#include "env/timer_heap.h"

namespace predastore {

// The production clock of one loop: any number of timers behind one of the system's.
class LoopClock final : public Clock {
 public:
  explicit LoopClock(boost::asio::io_context& io);
  ~LoopClock() override;

  Instant now() const override;
  WallTime wall_now() const override;
  TimerId call_at(Instant when, std::function<void()> callback) override;
  void cancel(TimerId id) override;
  bool is_on_loop() const override;
  // The calling thread runs the loop from now on; or nobody does.
  void begin_run();
  void end_run();
  // Whether the system's timer stands for one that was cancelled meanwhile, and would wake the loop
  // for nothing; arm() sets it right. For before the loop waits: while it works that is not worth a
  // call.
  bool is_armed_too_early() const { return armed_for_ < timers_.earliest(); }
  void arm();
  // Before the io_context goes: no callback runs any more, and call_at() only hands out ids.
  void shut_down();

 private:
  struct SystemTimer;

  void run_due();

  std::unique_ptr<SystemTimer> timer_;
  TimerHeap timers_;
  std::atomic<std::thread::id> thread_;  // none: nobody runs the loop
  Instant armed_for_ = kNever;
};

// One event loop, for one thread: run() works until stop(), whether or not there is anything to do.
// Everything that is left in it is destroyed, not run, with the loop.
class Loop {
 public:
  Loop();
  ~Loop();
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  boost::asio::io_context& io() { return *io_; }
  Executor executor() { return io_->get_executor(); }
  Clock& clock() { return *clock_; }
  void run();
  void run_one();  // waits for one handler and runs it
  void stop();     // any thread
  // `report` is called after each handler that uses the processor for longer than this, which is
  // how long everything else here waits, with what note_work() said. Time that others take from
  // this thread does not count. Before run().
  using Report = std::function<void(Duration took, std::string_view what)>;
  void report_longer_than(Duration longest, Report report);

 private:
  void look_at_work(std::chrono::steady_clock::time_point begun);

  Duration longest_{};
  Report report_;
  Duration processor_time_{};  // of this thread, when it was last looked at
  Duration short_work_{};      // since then, at most
  // The coroutines that io_ destroys cancel their timers, so the clock goes last.
  std::unique_ptr<LoopClock> clock_;
  std::unique_ptr<boost::asio::io_context> io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
};

}  // namespace predastore
