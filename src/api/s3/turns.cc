#include "s3/turns.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace predastore::s3 {
namespace {

constexpr Duration kClientIsSlow = 100ms;
constexpr Duration kWorksAtMost = 1s;
constexpr Duration kLookInterval = 50ms;
constexpr std::size_t kLooksAtOnce = 256;  // a system call each
constexpr std::size_t kWorkingMin = 8;
constexpr double kShrink = 0.7;
constexpr double kGrowth = 0.1;            // for each request that was served in time
constexpr Duration kEffectTime = 200ms;    // until a smaller limit shows
constexpr Duration kClientsHaveGone = 2s;  // after one was found to have given up

}  // namespace

struct Turns::Waiter {
  Waiter(Clock& clock, http::Exchange& the_exchange)
      : exchange(the_exchange), since(clock.now()), woken(clock) {}
  http::Exchange& exchange;
  Instant since;
  std::optional<Start> outcome;
  Signal woken;
};

Turns::Turns(Clock& clock, TurnLimits limits)
    : clock_(clock),
      limits_(std::move(limits)),
      working_max_(static_cast<double>(limits_.working_max)) {
  if (limits_.waiting == nullptr) limits_.waiting = std::make_shared<std::atomic<std::size_t>>(0);
}

Turns::~Turns() {
  PREDA_ASSERT(waiting_.empty());
  clock_.cancel(timer_);
}

Task<Turns::Start> Turns::begin(http::Exchange& exchange) {
  if (waiting_.empty() && has_room()) {
    working_.push_back({&exchange, clock_.now(), {}});
    co_return Start::now;
  }
  if (*limits_.waiting >= limits_.waiting_max) {
    if (waiting_.empty() || !is_newest_first()) co_return Start::too_many;
    wake(waiting_.begin(), Start::too_many);
  }
  Waiter self{clock_, exchange};
  waiting_.push_back(&self);
  ++*limits_.waiting;
  if (timer_ == 0) timer_ = clock_.call_at(clock_.now() + kLookInterval, [this] { look(); });
  while (!self.outcome) co_await self.woken.wait();
  co_return *self.outcome;
}

void Turns::end(const http::Exchange& exchange, bool was_in_vain) {
  std::erase_if(working_, [&exchange](const Working& one) { return one.exchange == &exchange; });
  if (was_in_vain && !waiting_.empty()) {
    note_gone();
    serve_fewer();
  } else {
    working_max_ = std::min(working_max_ + kGrowth, static_cast<double>(limits_.working_max));
  }
  go_on();
}

// Those that are under way were begun under the limit before, and say nothing of the new one.
void Turns::serve_fewer() {
  const Instant now = clock_.now();
  if (now < fewer_again_at_) return;
  fewer_again_at_ = now + kEffectTime;
  const auto least = static_cast<double>(std::min(kWorkingMin, limits_.working_max));
  working_max_ = std::max(working_max_ * kShrink, least);
}

void Turns::tell_wait(const http::Exchange& exchange, bool is_waiting) {
  const auto one = std::ranges::find_if(
      working_, [&exchange](const Working& each) { return each.exchange == &exchange; });
  if (one == working_.end()) return;
  one->client_since.reset();
  if (is_waiting) one->client_since = clock_.now();
}

// It waits for its client, or for something that more requests would not slow down.
bool Turns::has_ceased(const Working& one, Instant now) {
  return one.exchange->has_begun() || now - one.since > kWorksAtMost ||
         (one.client_since && now - *one.client_since > kClientIsSlow);
}

std::size_t Turns::working() const {
  const Instant now = clock_.now();
  const auto count =
      std::ranges::count_if(working_, [now](const Working& one) { return !has_ceased(one, now); });
  return static_cast<std::size_t>(count);
}

bool Turns::has_room() {
  const auto working_max = static_cast<std::size_t>(working_max_);
  if (working_.size() < working_max) return true;
  const Instant now = clock_.now();
  std::erase_if(working_, [now](const Working& one) { return has_ceased(one, now); });
  return working_.size() < working_max;
}

void Turns::note_gone() { newest_first_until_ = clock_.now() + kClientsHaveGone; }

void Turns::wake(std::list<Waiter*>::iterator waiter, Start outcome) {
  Waiter& one = **waiter;
  waiting_.erase(waiter);
  --*limits_.waiting;
  if (outcome == Start::now) working_.push_back({&one.exchange, clock_.now(), {}});
  if (outcome == Start::client_gone) note_gone();
  one.outcome = outcome;
  one.woken.notify_all();
}

void Turns::go_on() {
  while (!waiting_.empty() && has_room()) {
    const auto next = is_newest_first() ? std::prev(waiting_.end()) : waiting_.begin();
    wake(next, (*next)->exchange.is_given_up() ? Start::client_gone : Start::now);
  }
}

// The oldest would stay for ever while the newest go first.
void Turns::look() {
  timer_ = 0;
  const Instant now = clock_.now();
  std::size_t looked = 0;
  for (auto next = waiting_.begin(); next != waiting_.end() && looked < kLooksAtOnce; ++looked) {
    const auto one = next++;
    if ((*one)->exchange.is_given_up()) {
      wake(one, Start::client_gone);
    } else if (now - (*one)->since > limits_.patience) {
      wake(one, Start::too_many);
    }
  }
  go_on();
  if (!waiting_.empty()) timer_ = clock_.call_at(now + kLookInterval, [this] { look(); });
}

}  // namespace predastore::s3
