#include "env/loop.h"

#include <boost/asio/steady_timer.hpp>
#include <ctime>
#include <utility>

#include "env/work_note.h"

namespace predastore {
namespace asio = boost::asio;
namespace {

std::chrono::steady_clock::time_point to_steady(Instant instant) {
  return std::chrono::steady_clock::time_point(
      std::chrono::duration_cast<std::chrono::steady_clock::duration>(instant.time_since_epoch()));
}

// Of this thread.
Duration processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds{used.tv_sec} + std::chrono::nanoseconds{used.tv_nsec};
}

}  // namespace

struct LoopClock::SystemTimer {
  explicit SystemTimer(asio::io_context& io) : timer(io) {}
  asio::steady_timer timer;
};

LoopClock::LoopClock(asio::io_context& io) : timer_(std::make_unique<SystemTimer>(io)) {}

LoopClock::~LoopClock() = default;

Instant LoopClock::now() const {
  return Instant(std::chrono::steady_clock::now().time_since_epoch());
}

WallTime LoopClock::wall_now() const {
  return std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
}

Clock::TimerId LoopClock::call_at(Instant when, std::function<void()> callback) {
  if (timer_ == nullptr) return timers_.add(when, nullptr);
  const TimerId id = timers_.add(when, std::move(callback));
  if (when < armed_for_) arm();
  return id;
}

void LoopClock::cancel(TimerId id) { timers_.cancel(id); }

bool LoopClock::is_on_loop() const {
  const std::thread::id running = thread_.load(std::memory_order_relaxed);
  return running == std::thread::id{} || running == std::this_thread::get_id();
}

void LoopClock::begin_run() {
  thread_.store(std::this_thread::get_id(), std::memory_order_relaxed);
}

void LoopClock::end_run() { thread_.store({}, std::memory_order_relaxed); }

void LoopClock::shut_down() {
  timer_.reset();
  // Nothing fires any more; what the callbacks hold goes now, and may still cancel others.
  while (!timers_.empty()) (void)timers_.take_earliest();
}

void LoopClock::arm() {
  armed_for_ = timers_.earliest();
  if (armed_for_ == kNever) {
    timer_->timer.cancel();
    return;
  }
  timer_->timer.expires_at(to_steady(armed_for_));
  timer_->timer.async_wait([this](boost::system::error_code error) {
    if (!error) run_due();
  });
}

void LoopClock::run_due() {
  armed_for_ = Instant::min();  // the callbacks' timers need not arm it: that is done at the end
  const Instant due = now();
  while (timer_ != nullptr && !timers_.empty() && timers_.earliest() <= due)
    timers_.take_earliest()();
  if (timer_ != nullptr) arm();
}

Loop::Loop() : io_(std::make_unique<asio::io_context>(1)), work_(asio::make_work_guard(*io_)) {
  clock_ = std::make_unique<LoopClock>(*io_);
}

Loop::~Loop() {
  work_.reset();
  clock_->shut_down();
  io_.reset();
}

void Loop::run() {
  while (!io_->stopped()) run_one();
  clock_->end_run();
}

void Loop::run_one() {
  clock_->begin_run();
  if (clock_->is_armed_too_early()) {
    if (io_->poll_one() > 0) return;
    clock_->arm();
  }
  if (!report_) {
    io_->run_one();
    return;
  }
  const auto begun = std::chrono::steady_clock::now();
  io_->run_one();
  look_at_work(begun);
}

void Loop::report_longer_than(Duration longest, Report report) {
  longest_ = longest;
  report_ = std::move(report);
  processor_time_ = processor_time();
}

// The time includes the wait for something to do, so only a long one is worth the question how much
// of it the processor worked.
void Loop::look_at_work(std::chrono::steady_clock::time_point begun) {
  const Duration passed = std::chrono::steady_clock::now() - begun;
  const std::string_view what = take_work_note();
  if (passed <= longest_) {
    short_work_ += passed;
    return;
  }
  const Duration now = processor_time();
  const Duration took = now - processor_time_ - short_work_;
  processor_time_ = now;
  short_work_ = {};
  if (took > longest_) report_(took, what);
}

void Loop::stop() { io_->stop(); }

}  // namespace predastore
