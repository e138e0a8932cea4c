#include "env/watchdog.h"

#include <utility>

namespace predastore {

Watchdog::Watchdog(std::chrono::nanoseconds interval, std::function<void()> look)
    : interval_(interval), look_(std::move(look)), thread_([this] { run(); }) {}

Watchdog::~Watchdog() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Watchdog::run() {
  std::unique_lock lock(mutex_);
  while (!changed_.wait_for(lock, interval_, [this] { return is_stopping_; })) {
    lock.unlock();
    look_();
    lock.lock();
  }
}

}  // namespace predastore
