#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>

#include "env/clock.h"

namespace predastore::console {

// Delays sign-ins after repeated failures of one subject: an access key id, or a client address.
// After five failures the next attempt must wait 1 s, then 2 s, up to a minute. Used on one loop.
class SignInLimiter {
 public:
  static constexpr std::size_t kSubjectsMax = 4096;

  // Rounded up; 0 if an attempt is allowed now.
  std::chrono::seconds wait_time(const std::string& subject, Instant now) const;
  void record_failure(const std::string& subject, Instant now);
  void forget(const std::string& subject) { subjects_.erase(subject); }

 private:
  struct Failures {
    unsigned count = 0;
    Instant last{};
  };
  void evict(Instant now);

  std::map<std::string, Failures> subjects_;
};

}  // namespace predastore::console
