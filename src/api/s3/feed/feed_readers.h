#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "s3wire/error_table.h"

namespace predastore::s3 {

// Admission control for the requests that read change feeds on one node. They mostly wait, so they
// have a limit separate from that of other requests. Any thread.
class FeedReaders {
 public:
  static constexpr std::size_t kReadersMax = 256;

  // Held while a request runs. FeedReaders outlives it.
  using Slot = std::shared_ptr<const void>;

  explicit FeedReaders(std::size_t readers_max = kReadersMax) : readers_max_(readers_max) {}

  // SlowDown at the limit, of which one account may use half.
  S3Result<Slot> admit(const std::string& account);
  // Ends all waits, so that they do not delay a shutdown.
  void stop() { is_stopped_ = true; }
  bool is_stopped() const { return is_stopped_; }

 private:
  const std::size_t readers_max_;
  std::atomic<bool> is_stopped_ = false;
  std::mutex mutex_;
  std::multiset<std::string> accounts_;  // one entry for each reader
};

}  // namespace predastore::s3
