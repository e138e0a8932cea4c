#include "env/thread_pool.h"

#include <boost/asio/post.hpp>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <system_error>
#include <unordered_map>
#include <utility>
#include <vector>

namespace predastore {

// Kept alive by threads that hang.
class ThreadPool::State {
 public:
  void submit(Executor executor, std::function<void()> work, std::function<void()> done) {
    {
      std::unique_lock lock(mutex_);
      if (!is_given_up_) {
        const std::uint64_t id = ++last_id_;
        waiting_.emplace(id, Waiting{std::move(executor), std::move(done)});
        add(Job{id, std::move(work)}, std::move(lock));
        return;
      }
    }
    boost::asio::post(executor, std::move(done));
  }

  bool run(std::function<void()> work) {  // false: it came too late
    std::unique_lock lock(mutex_);
    if (is_stopping_) return false;
    add(Job{0, std::move(work)}, std::move(lock));
    return true;
  }

  void work() {
    const auto self = std::make_shared<Sleeper>();
    std::unique_lock lock(mutex_);
    while (true) {
      while (!is_stopping_ && jobs_.empty()) sleep(self, lock);
      if (jobs_.empty()) return;
      Job job = std::move(jobs_.front());
      jobs_.pop_front();
      const bool is_given_up = is_given_up_;
      lock.unlock();
      if (!is_given_up) job.work();
      job.work =
          nullptr;  // what it shared is the caller's alone again: a store that is to be closed
      lock.lock();
      auto waiting = waiting_.extract(job.id);
      if (waiting.empty()) continue;
      lock.unlock();
      boost::asio::post(waiting.mapped().executor, std::move(waiting.mapped().done));
      waiting = {};
      lock.lock();
    }
  }

  void stop() {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
    while (!sleepers_.empty()) take_sleeper()->woken.notify_one();
  }

  void give_up() {
    std::unordered_map<std::uint64_t, Waiting> waiting;
    {
      const std::lock_guard lock(mutex_);
      is_given_up_ = true;
      waiting = std::exchange(waiting_, {});
    }
    for (auto& [id, one] : waiting) boost::asio::post(one.executor, std::move(one.done));
  }
  bool is_given_up() {
    const std::lock_guard lock(mutex_);
    return is_given_up_;
  }

 private:
  struct Job {
    std::uint64_t id = 0;
    std::function<void()> work;
  };
  struct Waiting {
    Executor executor;
    std::function<void()> done;
  };

  // A thread without work. Each has a condition variable of its own: where several threads wait on
  // one, glibc before 2.41 can lose a wake-up (its bug 25847), and a job then waits for the next.
  struct Sleeper {
    std::condition_variable woken;
    bool is_woken = false;
  };

  // Notifies after unlocking. On a busy machine the woken thread preempts this one, and would
  // immediately block on the mutex.
  void add(Job job, std::unique_lock<std::mutex> lock) {
    jobs_.push_back(std::move(job));
    if (sleepers_.empty()) return;
    const std::shared_ptr<Sleeper> sleeper = take_sleeper();
    lock.unlock();
    sleeper->woken.notify_one();
  }
  void sleep(const std::shared_ptr<Sleeper>& self, std::unique_lock<std::mutex>& lock) {
    self->is_woken = false;
    sleepers_.push_back(self);
    self->woken.wait(lock, [&self] { return self->is_woken; });
  }
  // Selects the thread that ran last, whose memory is still in the CPU cache. Needs the lock.
  std::shared_ptr<Sleeper> take_sleeper() {
    std::shared_ptr<Sleeper> sleeper = std::move(sleepers_.back());
    sleepers_.pop_back();
    sleeper->is_woken = true;
    return sleeper;
  }

  std::mutex mutex_;
  std::vector<std::shared_ptr<Sleeper>> sleepers_;
  std::deque<Job> jobs_;
  std::unordered_map<std::uint64_t, Waiting> waiting_;  // for jobs that wait or are under way
  std::uint64_t last_id_ = 0;                           // zero is of nobody
  bool is_stopping_ = false;
  bool is_given_up_ = false;
};

ThreadPool::ThreadPool(std::size_t thread_count) : state_(std::make_shared<State>()) {
  PREDA_ASSERT(thread_count > 0);
  threads_.reserve(thread_count);
  for (std::size_t i = 0; i < thread_count; ++i) {
    try {
      threads_.emplace_back([state = state_] { state->work(); });
    } catch (const std::system_error&) {
      if (threads_.empty()) throw;
      return;
    }
  }
}

ThreadPool::~ThreadPool() {
  state_->stop();
  const bool is_given_up = state_->is_given_up();
  for (std::thread& thread : threads_) is_given_up ? thread.detach() : thread.join();
}

void ThreadPool::submit(Executor executor, std::function<void()> work, std::function<void()> done) {
  state_->submit(std::move(executor), std::move(work), std::move(done));
}

ThreadPool::LetGo ThreadPool::let_go() const {
  return [state = state_](std::shared_ptr<const void> held) {
    (void)state->run([held = std::move(held)] {});
  };
}

void ThreadPool::run(std::function<void()> work) { (void)state_->run(std::move(work)); }

void ThreadPool::give_up() { state_->give_up(); }

Result<void> check_threads(std::size_t thread_count) {
  std::mutex mutex;
  std::vector<std::thread> threads;
  threads.reserve(thread_count);
  Result<void> result;
  {
    const std::lock_guard all_at_a_time(mutex);
    try {
      while (threads.size() < thread_count)
        threads.emplace_back([&mutex] { const std::lock_guard wait(mutex); });
    } catch (const std::system_error& error) {
      result = make_error(
          ErrorCode::Unavailable,
          "failed to start threads: the system allows " + std::to_string(threads.size()) +
              " more threads, and " + std::to_string(thread_count) +
              " are required (raise ulimit -u or the container's pids limit): " + error.what());
    }
  }
  for (std::thread& thread : threads) thread.join();
  return result;
}

}  // namespace predastore
