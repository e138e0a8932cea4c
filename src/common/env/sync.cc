#include "env/sync.h"

#include <algorithm>
#include <boost/asio/async_result.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <exception>

#include "base/assert.h"

namespace predastore {
namespace asio = boost::asio;
namespace {

// A suspended coroutine, which goes on with whether it was notified.
using Handler = asio::async_result<asio::use_awaitable_t<>, void(bool)>::handler_type;

// Posts rather than calls, so that whoever notifies never runs the waiter's code inside its own.
void complete(Handler handler, bool notified) {
  const Executor executor = handler.get_executor();
  asio::post(executor, [h = std::move(handler), notified]() mutable { std::move(h)(notified); });
}

[[noreturn]] void task_threw() {
  PREDA_ASSERT(!"an exception left a spawned task");
  std::abort();
}

}  // namespace

struct Signal::Waiter {
  Handler handler;
  Clock::TimerId timer = 0;
};

Signal::Signal(Clock& clock) : clock_(clock) {}

Signal::~Signal() {
  // Coroutines that were abandoned together with their loop (a stopped io_context) are destroyed,
  // not resumed.
  for (const Waiter& waiter : waiters_) clock_.cancel(waiter.timer);
}

bool Signal::has_waiters() const { return !waiters_.empty(); }

void Signal::notify_one() {
  PREDA_ASSERT(clock_.is_on_loop());
  if (waiters_.empty()) return;
  Waiter waiter = std::move(waiters_.front());
  waiters_.pop_front();
  if (waiter.timer != 0) clock_.cancel(waiter.timer);
  complete(std::move(waiter.handler), true);
}

void Signal::notify_all() {
  PREDA_ASSERT(clock_.is_on_loop());
  for (std::size_t count = waiters_.size(); count > 0; --count) notify_one();
}

// No coroutine itself, for one less in every wait. A deadline that has passed still takes a turn of
// the loop, so that a caller that retries cannot spin without letting others run.
Task<bool> Signal::wait_until(Instant deadline) {
  auto initiate = [this, deadline](Handler handler) {
    PREDA_ASSERT(clock_.is_on_loop());
    if (deadline != kNever && deadline <= clock_.now()) return complete(std::move(handler), false);
    const auto position = waiters_.insert(waiters_.end(), Waiter{std::move(handler)});
    if (deadline == kNever) return;
    position->timer = clock_.call_at(deadline, [this, position] {
      Waiter expired = std::move(*position);
      waiters_.erase(position);
      complete(std::move(expired.handler), false);
    });
  };
  return asio::async_initiate<const asio::use_awaitable_t<>, void(bool)>(initiate,
                                                                         asio::use_awaitable);
}

Task<void> Signal::wait() { co_await wait_until(kNever); }

struct SharedCount::Waiter {
  std::uint64_t count;
  std::weak_ptr<Semaphore::Loop> loop;  // which owns the coroutine that this is a part of
  bool is_granted = false;
};

// A place in the queue, for as long as its coroutine waits.
class Semaphore::Place {
 public:
  Place(std::shared_ptr<SharedCount> shared, std::uint64_t count, const std::shared_ptr<Loop>& loop)
      : shared_(std::move(shared)), waiter_{count, loop} {
    const std::lock_guard lock(shared_->mutex_);
    at_ = shared_->queue_.insert(shared_->queue_.end(), &waiter_);
    woken_ = grant(*shared_);  // what was released since this one was refused
  }
  // Only a coroutine that is abandoned, with all that it holds, is still here.
  ~Place() {
    const std::lock_guard lock(shared_->mutex_);
    if (!is_over_ && !waiter_.is_granted) shared_->queue_.erase(at_);
  }
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;

  Woken take_woken() { return std::exchange(woken_, {}); }
  bool is_granted() const {
    const std::lock_guard lock(shared_->mutex_);
    return waiter_.is_granted;
  }
  // False: it was granted in the last moment.
  bool leave() {
    const std::lock_guard lock(shared_->mutex_);
    if (waiter_.is_granted) return false;
    shared_->queue_.erase(at_);
    is_over_ = true;
    woken_ = grant(*shared_);  // it may have stood before smaller ones
    return true;
  }

 private:
  std::shared_ptr<SharedCount> shared_;
  SharedCount::Waiter waiter_;
  std::list<SharedCount::Waiter*>::iterator at_;
  Woken woken_;
  bool is_over_ = false;
};

Semaphore::Semaphore(Clock& clock, std::uint64_t available)
    : shared_(std::make_shared<SharedCount>(available)), loop_(std::make_shared<Loop>(clock)) {}

Semaphore::Semaphore(Executor executor, Clock& clock, std::shared_ptr<SharedCount> shared)
    : shared_(std::move(shared)), loop_(std::make_shared<Loop>(clock)) {
  loop_->executor = std::move(executor);
}

std::uint64_t Semaphore::available() const {
  const std::lock_guard lock(shared_->mutex_);
  return shared_->available_;
}

bool Semaphore::has_waiters() const {
  const std::lock_guard lock(shared_->mutex_);
  return !shared_->queue_.empty();
}

bool Semaphore::try_acquire(std::uint64_t count) {
  const std::lock_guard lock(shared_->mutex_);
  if (!shared_->queue_.empty() || count > shared_->available_) return false;
  shared_->available_ -= count;
  return true;
}

// With the lock held; wake() follows without it.
Semaphore::Woken Semaphore::grant(SharedCount& shared) {
  Woken woken;
  while (!shared.queue_.empty() && shared.queue_.front()->count <= shared.available_) {
    SharedCount::Waiter& waiter = *shared.queue_.front();
    shared.queue_.pop_front();
    shared.available_ -= waiter.count;
    waiter.is_granted = true;
    std::shared_ptr<Loop> loop = waiter.loop.lock();
    if (loop && std::ranges::find(woken, loop) == woken.end()) woken.push_back(std::move(loop));
  }
  return woken;
}

void Semaphore::wake(Woken woken) {
  for (std::shared_ptr<Loop>& loop : woken) {
    if (!loop->executor) {
      loop->granted.notify_all();
      continue;
    }
    const Executor executor = *loop->executor;
    asio::post(executor, [loop = std::move(loop)] { loop->granted.notify_all(); });
  }
}

Task<Result<void>> Semaphore::acquire(std::uint64_t count, Instant deadline) {
  if (count > shared_->capacity_)
    co_return make_error(ErrorCode::InvalidArgument,
                         "the request exceeds the total resource budget");
  if (try_acquire(count)) co_return Result<void>{};
  Place place{shared_, count, loop_};
  wake(place.take_woken());
  while (!place.is_granted()) {
    if (co_await loop_->granted.wait_until(deadline)) continue;
    if (!place.leave()) break;
    wake(place.take_woken());
    co_return make_error(ErrorCode::TimedOut, "timed out waiting for a resource budget");
  }
  co_return Result<void>{};
}

void Semaphore::release(std::uint64_t count) {
  Woken woken;
  {
    const std::lock_guard lock(shared_->mutex_);
    shared_->available_ += count;
    PREDA_ASSERT(shared_->available_ <= shared_->capacity_);
    woken = grant(*shared_);
  }
  wake(std::move(woken));
}

TaskGroup::TaskGroup(Executor executor, Clock& clock)
    : executor_(std::move(executor)), state_(std::make_shared<State>(clock)) {}

TaskGroup::~TaskGroup() = default;

void TaskGroup::spawn(Task<void> task) {
  PREDA_ASSERT(state_->clock.is_on_loop());
  ++state_->running;
  asio::co_spawn(executor_, std::move(task), [state = state_](std::exception_ptr thrown) {
    if (thrown) task_threw();
    if (--state->running == 0) state->idle.notify_all();
  });
}

void TaskGroup::spawn(Task<Result<void>> task) {
  PREDA_ASSERT(state_->clock.is_on_loop());
  ++state_->running;
  asio::co_spawn(executor_, std::move(task),
                 [state = state_](std::exception_ptr thrown, Result<void> result) {
                   if (thrown) task_threw();
                   if (!result && state->first_error.has_value())
                     state->first_error = std::move(result);
                   if (--state->running == 0) state->idle.notify_all();
                 });
}

Task<Result<void>> TaskGroup::join() {
  auto state = state_;
  while (state->running > 0) co_await state->idle.wait();
  co_return state->first_error;
}

}  // namespace predastore
