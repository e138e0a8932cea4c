#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace predastore {

// Calls something again and again on a thread of its own, so that it is called even when the loop
// and all other threads hang. Destruction waits for a call that is under way.
class Watchdog {
 public:
  Watchdog(std::chrono::nanoseconds interval, std::function<void()> look);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

 private:
  void run();

  const std::chrono::nanoseconds interval_;
  const std::function<void()> look_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace predastore
