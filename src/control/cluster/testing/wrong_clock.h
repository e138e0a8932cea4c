#pragma once

#include <functional>

#include "env/clock.h"

namespace predastore::cluster {

// A manual clock whose wall time can be stepped.
class WrongClock final : public Clock {
 public:
  Instant now() const override { return now_; }
  WallTime wall_now() const override {
    return kToday + std::chrono::duration_cast<std::chrono::milliseconds>(now_.time_since_epoch()) +
           wrong_by;
  }
  TimerId call_at(Instant, std::function<void()>) override { return 1; }
  void cancel(TimerId) override {}
  void pass(Duration time) { now_ += time; }

  std::chrono::milliseconds wrong_by{0};

 private:
  static constexpr WallTime kToday{std::chrono::seconds{1'800'000'000}};
  Instant now_{};
};

}  // namespace predastore::cluster
