#include "raft/copies/copy_drive.h"

namespace predastore::raft {
namespace {

// The process before this one may still be ending.
constexpr Duration kLockedFor = 3s;
constexpr Duration kLockRetry = 100ms;

}  // namespace

CopyDrive::CopyDrive(Environment env, std::string place, std::shared_ptr<DriveAccess> access)
    : env_(env),
      place_(std::move(place)),
      access_(std::move(access)),
      tasks_(env.executor, env.clock) {}

CopyDrive::~CopyDrive() = default;

void CopyDrive::give_up() {
  if (is_given_up_) return;
  is_given_up_ = true;
  if (access_ != nullptr) access_->give_up();
}

bool CopyDrive::is_idle() const {
  return tasks_.running() == 0 && (access_ == nullptr || access_->waiting() == Duration::zero());
}

Task<Result<void>> CopyDrive::lock() {
  if (lock_ != nullptr) co_return Result<void>{};
  const Instant until = env_.clock.now() + kLockedFor;
  for (;;) {
    auto locked = co_await files().lock(directory());
    if (locked) {
      lock_ = *std::move(locked);
      co_return Result<void>{};
    }
    if (locked.error().code != ErrorCode::Conflict) co_return Result<void>{};
    if (env_.clock.now() >= until)
      co_return make_error(ErrorCode::Conflict, directory() +
                                                    ": another process uses it. Stop the other "
                                                    "server, which may be in another container");
    co_await sleep_for(env_.clock, kLockRetry);
  }
}

Task<void> CopyDrive::close() {
  if (tasks_.running() > 0) give_up();
  is_given_up_ = true;
  (void)co_await tasks_.join();
  lock_.reset();
}

}  // namespace predastore::raft
