#pragma once

#include <algorithm>
#include <cstddef>

#include "env/clock.h"

namespace predastore::object {

// The number of windows that a download holds, including the one that it is writing. A window that
// is fetched too early takes memory, and leaves the CPU cache before it is sent.
//
// One late window raises the number to its maximum, so a distant or lossy path loses at most
// `kLateAfter`. It falls again only while the client is slower than the shards.
//
// On a busy node windows are late because of the CPU, and fetching more only adds work. So all
// downloads share the maximum of one, except those that have waited as long as on a slow path.
class ReadAhead {
 public:
  static constexpr Duration kLateAfter = std::chrono::microseconds{500};
  // Longer than the waits on a busy node or hard disk, which gain most from few, large windows.
  static constexpr Duration kSlowPathAfter = std::chrono::milliseconds{400};

  explicit ReadAhead(std::size_t windows_max)
      : windows_max_(windows_max), windows_(std::min(kWindowsMin, windows_max)) {}

  std::size_t windows() const { return windows_; }
  bool is_path_slow() const { return is_path_slow_; }

  // Whether a download that holds `own` windows may fetch another, while all downloads of the node
  // hold `all_ahead` in addition to their first.
  bool allows(std::size_t own, std::size_t all_ahead) const {
    return own < kWindowsMin || is_path_slow_ || all_ahead + 1 < windows_max_;
  }

  void note_wait(Duration waited) { is_path_slow_ = is_path_slow_ || waited >= kSlowPathAfter; }
  void note_late() {
    windows_ = windows_max_;
    punctual_count_ = 0;
  }
  // Windows that were requested together arrive together, so a short series means nothing.
  void note_punctual() {
    if (++punctual_count_ < 2 * windows_max_) return;
    punctual_count_ = 0;
    if (windows_ > kWindowsMin) --windows_;
  }

 private:
  static constexpr std::size_t kWindowsMin = 2;

  std::size_t windows_max_;
  std::size_t windows_;
  std::size_t punctual_count_ = 0;  // in a row
  bool is_path_slow_ = false;
};

}  // namespace predastore::object
