#include "env/offload_strand.h"

#include <pthread.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <utility>

namespace predastore {
namespace {

constexpr Duration kTurnTimeMax = 200us;

// Always queues, so that callers never run the strand's handlers.
struct StrandExecutor {
  std::shared_ptr<OffloadStrand> strand;

  template <class Function>
  void execute(Function function) const {
    strand->post(std::move(function));
  }
  boost::asio::execution_context& query(boost::asio::execution::context_t) const noexcept {
    return strand->context();
  }
  static constexpr boost::asio::execution::blocking_t query(
      boost::asio::execution::blocking_t) noexcept {
    return boost::asio::execution::blocking_t::never;
  }
  StrandExecutor require(boost::asio::execution::blocking_t::never_t) const { return *this; }
  bool operator==(const StrandExecutor&) const = default;
};

}  // namespace

// Each loop has a timer, so that the strand's timers wake only the loop that runs it.
struct OffloadStrand::Alarm {
  Alarm(boost::asio::io_context& home, boost::asio::io_context& thread)
      : at_home(home), on_thread(thread) {}
  boost::asio::steady_timer at_home;
  boost::asio::steady_timer on_thread;
  Instant armed_for = kNever;
};

OffloadStrand::Exclusive::Exclusive(OffloadStrand& strand) : strand_(strand) {
  const std::lock_guard turnstile{strand_.turnstile_};
  strand_.run_mutex_.lock();
  strand_.owner_ = std::this_thread::get_id();
}

OffloadStrand::Exclusive::~Exclusive() {
  strand_.arm();
  if (!strand_.for_home_.empty()) {
    auto run = [handlers = std::exchange(strand_.for_home_, {})]() mutable {
      for (Handler& handler : handlers) std::move(handler)();
    };
    boost::asio::post(strand_.io_, std::move(run));
  }
  strand_.owner_ = std::thread::id{};
  strand_.run_mutex_.unlock();
}

OffloadStrand::OffloadStrand(Environment home, boost::asio::io_context& io, const char* thread_name)
    : home_(std::move(home)),
      io_(io),
      thread_(std::make_unique<LoopThreads>(1)),
      alarm_(std::make_unique<Alarm>(io, thread_->loop(0).io())) {
  boost::asio::post(thread_->loop(0).io(),
                    [thread_name] { (void)::pthread_setname_np(::pthread_self(), thread_name); });
}

OffloadStrand::~OffloadStrand() { PREDA_ASSERT(is_closed_); }

Executor OffloadStrand::executor() { return StrandExecutor{shared_from_this()}; }

void OffloadStrand::post(Handler handler) {
  // The home loop first runs its ready handlers, so that all their posts wake the thread once.
  if (enqueue(std::move(handler))) schedule(false);
}

// True if the caller must start a turn.
bool OffloadStrand::enqueue(Handler handler) {
  const std::lock_guard lock{queue_mutex_};
  queue_.push_back(std::move(handler));
  return !std::exchange(is_scheduled_, true);
}

void OffloadStrand::schedule(bool is_on_thread) {
  boost::asio::post(is_on_thread ? thread_->loop(0).io() : io_,
                    [self = shared_from_this(), is_on_thread] { self->take_turn(is_on_thread); });
}

void OffloadStrand::take_turn(bool is_on_thread) {
  if (is_on_thread != is_offloaded()) return schedule(!is_on_thread);
  {
    const Exclusive exclusive{*this};
    const Instant end = now() + kTurnTimeMax;
    while (run_queued() && now() < end) {
    }
  }
  const std::lock_guard lock{queue_mutex_};
  is_scheduled_ = !queue_.empty();
  if (is_scheduled_) schedule(is_on_thread);
}

bool OffloadStrand::run_queued() {
  {
    const std::lock_guard lock{queue_mutex_};
    running_.swap(queue_);
  }
  if (running_.empty()) return false;
  for (Handler& handler : running_) std::move(handler)();
  running_.clear();
  return true;
}

void OffloadStrand::close(const std::function<void()>& last) {
  is_closed_ = true;
  thread_->stop();
  const Exclusive exclusive{*this};
  alarm_.reset();
  thread_.reset();
  {
    const std::lock_guard lock{queue_mutex_};
    is_scheduled_ = false;  // the turn may have been lost with the thread
  }
  while (run_queued()) {
  }
  last();
  while (run_queued()) {
  }
  while (!timers_.empty()) (void)timers_.take_earliest();
}

Clock::TimerId OffloadStrand::call_at(Instant when, std::function<void()> callback) {
  PREDA_ASSERT(is_on_loop());
  return timers_.add(when, std::move(callback));
}

void OffloadStrand::arm() {
  if (!alarm_ || timers_.earliest() >= alarm_->armed_for) return;
  alarm_->armed_for = timers_.earliest();
  const bool is_on_thread = is_offloaded();
  boost::asio::steady_timer& timer = is_on_thread ? alarm_->on_thread : alarm_->at_home;
  timer.expires_after(alarm_->armed_for - now());
  timer.async_wait([self = shared_from_this(), is_on_thread](boost::system::error_code error) {
    if (!error && self->enqueue([strand = self.get()] { strand->run_due(); }))
      self->take_turn(is_on_thread);
  });
}

void OffloadStrand::run_due() {
  if (!alarm_) return;
  alarm_->armed_for = kNever;
  const Instant due = now();
  while (timers_.earliest() <= due) timers_.take_earliest()();
}

}  // namespace predastore
