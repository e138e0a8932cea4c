#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/space_reserve.h"

namespace predastore {

// A call to a drive that took longer than it may.
struct LateCall {
  std::string what;
  std::chrono::nanoseconds taken{};
};

// What all calls to one drive pass: it knows which are under way, refuses all when the drive was
// given up, and makes room when its file system is full. Any thread. Calls that hang keep it alive.
class IoMonitor {
 public:
  using Duration = std::chrono::nanoseconds;
  // Disks repeat a read for many seconds, and the kernel resets a device that is silent for 30.
  static constexpr Duration kAnswersWithin = std::chrono::seconds{35};

  explicit IoMonitor(std::unique_ptr<SpaceReserve> reserve = nullptr)
      : reserve_(std::move(reserve)) {}
  IoMonitor(const IoMonitor&) = delete;
  IoMonitor& operator=(const IoMonitor&) = delete;

  // Under way until it is destroyed. `what` is a literal.
  class Call {
   public:
    Call(IoMonitor& monitor, std::string_view what, Duration within = kAnswersWithin);
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

   private:
    friend class IoMonitor;
    IoMonitor& monitor_;
    std::string_view what_;
    Duration begun_;
    Duration within_;
    Call* previous_ = nullptr;
    Call* next_ = nullptr;
  };

  // The oldest that took longer than it may, and `at_most`; none: the drive answers.
  std::optional<LateCall> late(Duration at_most = Duration::max()) const;
  // For how long the drive has owed its oldest answer; zero when nothing is under way. Without
  // calls that may take longer than others.
  Duration waiting() const;

  // For a call that failed for want of descriptors or memory, which is no fault of the drive: waits
  // a moment. True: try again. False: the drive was given up. No call is late meanwhile.
  bool wait_for_means();
  bool lacks_means() const;  // a call waits for them

  void give_up() { is_given_up_ = true; }
  bool is_given_up() const { return is_given_up_; }
  // Unavailable: the drive was given up.
  Result<void> available() const;

  // After ENOSPC or EDQUOT: true when there is room now and the call is worth another try.
  bool make_room(std::size_t write_bytes = 0) {
    return reserve_ != nullptr && reserve_->release(write_bytes);
  }
  SpaceReserve* reserve() { return reserve_.get(); }  // may be none

 private:
  // Since when a call that began at `begun` counts.
  Duration counts_since(Duration begun) const { return std::max(begun, lacked_at_); }

  mutable std::mutex mutex_;
  Duration lacked_at_{};  // when a call last met a want of descriptors or memory
  Call* oldest_ = nullptr;
  Call* newest_ = nullptr;
  std::atomic<bool> is_given_up_ = false;
  const std::unique_ptr<SpaceReserve> reserve_;
};

}  // namespace predastore
