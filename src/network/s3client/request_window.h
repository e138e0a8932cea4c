#pragma once

#include <cstdint>
#include <memory>

#include "env/sync.h"

namespace predastore::s3client {

Error stopped_error();

// Admits callers in the order of arrival. Unlike a Semaphore, it has a variable limit and can be
// closed.
class Gate {
 public:
  struct Leave {
    void operator()(Gate* gate) const;
  };
  using Permit = std::unique_ptr<Gate, Leave>;

  Gate(Clock& clock, std::size_t limit) : changed_(clock), limit_(limit) {}

  // Has no deadline: the holders' own timeouts bound the wait. Cancelled after close().
  Task<Result<Permit>> enter();
  Permit enter_beyond_limit();
  void set_limit(std::size_t limit);
  void close();

  std::size_t limit() const { return limit_; }
  std::size_t holders() const { return holders_; }

 private:
  void admit();

  Signal changed_;
  std::size_t limit_;
  std::size_t holders_ = 0;
  std::uint64_t tickets_issued_ = 0;
  std::uint64_t tickets_admitted_ = 0;
  bool is_closed_ = false;
};

// Limits the requests that await a response. Throttling halves the limit, and each full round of
// other responses raises it by one. Open bodies do not count, so their holders cannot block others.
class RequestWindow {
 public:
  RequestWindow(Clock& clock, std::size_t limit_max)
      : gate_(clock, limit_max), limit_max_(limit_max) {}

  Gate& gate() { return gate_; }
  std::uint64_t epoch() const { return epoch_; }
  // `sent_in` is the epoch() in which the request was sent: a burst of rejections counts once.
  void on_throttled(std::uint64_t sent_in);
  void on_served();

 private:
  Gate gate_;
  std::size_t limit_max_;
  std::size_t served_ = 0;
  std::uint64_t epoch_ = 0;
};

}  // namespace predastore::s3client
