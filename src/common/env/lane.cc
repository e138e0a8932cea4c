#include "env/lane.h"

namespace predastore {

Lane::Lane(std::size_t thread_count, std::unique_ptr<SpaceReserve> reserve)
    : monitor_(std::make_shared<IoMonitor>(std::move(reserve))), threads_(thread_count) {}

void Lane::set_reserve(std::unique_ptr<SpaceReserve> reserve) {
  monitor_ = std::make_shared<IoMonitor>(std::move(reserve));
}

Task<void> Lane::tend() {
  auto work = [monitor = monitor_]() -> Result<void> {
    if (monitor->reserve() != nullptr) monitor->reserve()->tend();
    return {};
  };
  (void)co_await run_blocking(threads_, std::move(work));
}

void Lane::tend_soon() {
  threads_.run([monitor = monitor_] {
    if (monitor->reserve() != nullptr) monitor->reserve()->tend();
  });
}

void Lane::give_up() {
  monitor_->give_up();
  threads_.give_up();
  if (ring_ != nullptr) ring_->give_up();
}

}  // namespace predastore
