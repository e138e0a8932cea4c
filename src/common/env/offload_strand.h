#pragma once

#include <atomic>
#include <boost/asio/any_completion_handler.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "env/environment.h"
#include "env/loop_threads.h"
#include "env/timer_heap.h"

namespace predastore {

// An executor and a clock whose handlers run one at a time, in order. They run on the home loop,
// which avoids the latency of a thread switch, or temporarily on a dedicated thread. To the objects
// that use it, the strand is a separate loop. Create it with std::make_shared.
class OffloadStrand final : public Clock, public std::enable_shared_from_this<OffloadStrand> {
 public:
  using Handler = boost::asio::any_completion_handler<void()>;

  // `io` is the loop behind home.executor. Starts the thread; see LoopThreads.
  OffloadStrand(Environment home, boost::asio::io_context& io, const char* thread_name);
  ~OffloadStrand() override;

  // Any thread.
  Executor executor();
  boost::asio::io_context& context() { return io_; }
  void post(Handler handler);
  void offload_until(Instant end) { offload_end_ = end; }

  // On the strand. The handlers of one turn wake the home loop once.
  void post_home(Handler handler) { for_home_.push_back(std::move(handler)); }

  // On the home loop. Runs `call` ahead of the queued handlers, and blocks while others run.
  template <class Call>
  auto run_now(Call call) {
    const Exclusive exclusive{*this};
    return call();
  }
  // On the home loop, before its destruction. Ends the thread, and runs all queued handlers before
  // and after `last`. Later handlers run on the home loop, and no timer fires.
  void close(const std::function<void()>& last);
  bool is_closed() const { return is_closed_; }  // on the home loop

  Instant now() const override { return home_.clock.now(); }
  WallTime wall_now() const override { return home_.clock.wall_now(); }
  TimerId call_at(Instant when, std::function<void()> callback) override;
  void cancel(TimerId id) override { timers_.cancel(id); }
  bool is_on_loop() const override { return owner_ == std::this_thread::get_id(); }

 private:
  class Exclusive {
   public:
    explicit Exclusive(OffloadStrand& strand);
    Exclusive(const Exclusive&) = delete;
    Exclusive& operator=(const Exclusive&) = delete;
    ~Exclusive();

   private:
    OffloadStrand& strand_;
  };
  struct Alarm;

  bool is_offloaded() const { return !is_closed_ && now() < offload_end_.load(); }
  bool enqueue(Handler handler);
  void schedule(bool is_on_thread);
  void take_turn(bool is_on_thread);
  bool run_queued();
  void arm();
  void run_due();

  const Environment home_;
  boost::asio::io_context& io_;
  std::unique_ptr<LoopThreads> thread_;
  std::atomic<Instant> offload_end_ = Instant::min();
  std::atomic<bool> is_closed_ = false;

  std::mutex queue_mutex_;
  std::vector<Handler> queue_;
  bool is_scheduled_ = false;

  std::mutex turnstile_;  // keeps a busy thread from starving run_now()
  std::mutex run_mutex_;  // guards the rest
  std::atomic<std::thread::id> owner_;
  std::vector<Handler> running_;
  std::vector<Handler> for_home_;
  TimerHeap timers_;
  std::unique_ptr<Alarm> alarm_;
};

}  // namespace predastore
