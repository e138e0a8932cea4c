#pragma once

#include <functional>
#include <string>
#include <utility>

#include "base/result.h"
#include "env/sync.h"

namespace predastore::cluster {

// Keeps a leader from serving reads and proposals until its metadata is known to be current. Raft
// cannot know that if a majority of the disks has returned to a snapshot. Used on one loop.
class LeaderGate {
 public:
  explicit LeaderGate(Clock& clock) : changed_(clock) {}

  // Closes the gate. `request_check` is called whenever a request has to wait.
  void require_check(std::function<void()> request_check) {
    request_check_ = std::move(request_check);
    is_open_ = false;
  }
  void open() { set(true, {}); }
  void close(std::string objection) { set(false, std::move(objection)); }
  void stop() {
    is_stopping_ = true;
    changed_.notify_all();
  }

  bool is_open() const { return is_open_; }
  // Why the metadata is outdated. Empty if the gate is open, or the check has not finished.
  const std::string& objection() const { return objection_; }

  Result<void> check() const {
    if (is_open_) return {};
    return make_error(ErrorCode::Unavailable,
                      objection_.empty()
                          ? "the leader has not compared its metadata with the journal yet"
                          : "the metadata was rolled back; see `predastore status`");
  }
  Task<Result<void>> wait(Instant deadline) {
    if (!is_open_ && objection_.empty() && !is_stopping_) {
      request_check_();
      (void)co_await changed_.wait_until(deadline);
    }
    co_return check();
  }

 private:
  void set(bool is_open, std::string objection) {
    is_open_ = is_open;
    objection_ = std::move(objection);
    changed_.notify_all();
  }

  std::function<void()> request_check_;
  std::string objection_;
  bool is_open_ = true;
  bool is_stopping_ = false;
  Signal changed_;
};

}  // namespace predastore::cluster
