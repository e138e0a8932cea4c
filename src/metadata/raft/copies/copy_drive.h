#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/drive_access.h"
#include "env/environment.h"
#include "env/sync.h"
#include "raft/pending.h"

namespace predastore::raft {

// A drive that records which copies of the metadata are whole, and may have one. It may hang:
// callers say how long they wait, and then this process gives it up for good. On one loop.
class CopyDrive {
 public:
  // `place` is its directory. Without an access of its own its files are those of `env`.
  CopyDrive(Environment env, std::string place, std::shared_ptr<DriveAccess> access);
  ~CopyDrive();  // after close()

  const std::string& place() const { return place_; }
  std::string directory() const { return place_ + "/metadata"; }
  std::string copy_directory() const { return directory() + "/copy"; }
  FileSystem& files() { return access_ != nullptr ? access_->files() : env_.files; }

  // Begins work on it; what the task needs belongs to the task.
  template <class T>
  std::shared_ptr<Pending<T>> begin(Task<Result<T>> work) {
    auto pending = std::make_shared<Pending<T>>(env_.clock);
    if (is_given_up_) {
      pending->resolve(make_error(ErrorCode::Unavailable, place_ + " is not responding"));
    } else {
      tasks_.spawn(resolve<T>(std::move(work), pending));
    }
    return pending;
  }
  // TimedOut: it was given up.
  template <class T>
  Task<Result<T>> in_time(Task<Result<T>> work, Duration within) {
    const auto pending = begin<T>(std::move(work));
    const bool is_in_time = co_await pending->wait_until(env_.clock.now() + within);
    if (!is_in_time) {
      give_up();
      co_return make_error(ErrorCode::TimedOut, place_ + " is not responding");
    }
    co_return *std::move(pending->result);
  }
  void give_up();
  bool is_given_up() const { return is_given_up_; }
  bool is_idle() const;  // no call is in flight, not even one that timed out

  // Keeps other processes out of directory(), if it is there. Conflict: one has it, also after a
  // while.
  Task<Result<void>> lock();
  void unlock() { lock_.reset(); }
  // Ends what is still under way. Later work fails.
  Task<void> close();

 private:
  template <class T>
  static Task<void> resolve(Task<Result<T>> work, std::shared_ptr<Pending<T>> pending) {
    Result<T> result = co_await std::move(work);
    pending->resolve(std::move(result));
  }

  Environment env_;
  std::string place_;
  std::shared_ptr<DriveAccess> access_;
  std::shared_ptr<void> lock_;
  bool is_given_up_ = false;
  TaskGroup tasks_;
};

}  // namespace predastore::raft
