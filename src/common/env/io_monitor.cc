#include "env/io_monitor.h"

#include <algorithm>
#include <thread>
#include <utility>

namespace predastore {
namespace {

constexpr std::chrono::milliseconds kMeansInterval{20};

// Not a Clock: a call that hangs may end after the loop and its clock are gone.
IoMonitor::Duration now() { return std::chrono::steady_clock::now().time_since_epoch(); }

}  // namespace

IoMonitor::Call::Call(IoMonitor& monitor, std::string_view what, Duration within)
    : monitor_(monitor), what_(what), begun_(now()), within_(within) {
  const std::lock_guard lock(monitor_.mutex_);
  previous_ = std::exchange(monitor_.newest_, this);
  (previous_ == nullptr ? monitor_.oldest_ : previous_->next_) = this;
}

IoMonitor::Call::~Call() {
  const std::lock_guard lock(monitor_.mutex_);
  (previous_ == nullptr ? monitor_.oldest_ : previous_->next_) = next_;
  (next_ == nullptr ? monitor_.newest_ : next_->previous_) = previous_;
}

std::optional<LateCall> IoMonitor::late(Duration at_most) const {
  const std::lock_guard lock(mutex_);
  const Duration at = now();
  for (const Call* call = oldest_; call != nullptr; call = call->next_) {
    const Duration taken = at - counts_since(call->begun_);
    if (taken > std::min(call->within_, at_most)) return LateCall{std::string{call->what_}, taken};
  }
  return std::nullopt;
}

IoMonitor::Duration IoMonitor::waiting() const {
  const std::lock_guard lock(mutex_);
  const Call* call = oldest_;
  while (call != nullptr && call->within_ > kAnswersWithin) call = call->next_;
  return call == nullptr ? Duration{} : now() - counts_since(call->begun_);
}

bool IoMonitor::wait_for_means() {
  {
    const std::lock_guard lock(mutex_);
    lacked_at_ = now();
  }
  std::this_thread::sleep_for(kMeansInterval);
  return !is_given_up_;
}

bool IoMonitor::lacks_means() const {
  const std::lock_guard lock(mutex_);
  return lacked_at_ != Duration{} && now() - lacked_at_ < std::chrono::seconds{1};
}

Result<void> IoMonitor::available() const {
  if (is_given_up_) return make_error(ErrorCode::Unavailable, "the drive is not responding");
  return {};
}

}  // namespace predastore
