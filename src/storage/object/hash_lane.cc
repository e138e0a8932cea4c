#include "object/hash_lane.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <limits>
#include <utility>

#include "env/blocking.h"

namespace predastore::object {

// ---- HashPool

// Lanes that are still here belong to uploads that were torn down with their loop.
HashPool::~HashPool() {
  is_closed_ = true;
  std::vector<std::shared_ptr<HashLane>> own;
  std::deque<std::shared_ptr<HashLane>> others;
  const Lock lock{queue_->mutex_};
  for (std::shared_ptr<HashLane>& lane : queue_->waiting_) {
    if (&lane->pool_ == this)
      own.push_back(std::move(lane));
    else
      others.push_back(std::move(lane));
  }
  queue_->waiting_ = std::move(others);
}

bool HashPool::is_time() const {
  const auto& waiting = queue_->waiting_;
  if (waiting.empty()) return false;
  if (queue_->is_hurried_ || memory_.is_any_upload_waiting()) return true;
  if (waiting.size() >= std::min(queue_->body_count_, digest::kMd5LanesMax)) return true;
  return std::ranges::any_of(waiting, [](const auto& lane) { return lane->is_urgent(); });
}

void HashPool::consider(Lock lock) {
  if (is_closed_ || queue_->running_count_ == queue_->batches_max_ || !is_time()) return;
  ++queue_->running_count_;
  lock.unlock();
  tasks_.spawn(run());
}

void HashPool::hurry() {
  Lock lock{queue_->mutex_};
  // A batch that is under way sees it when it ends; without one, nobody would.
  queue_->is_hurried_ = !queue_->waiting_.empty();
  consider(std::move(lock));
}

// How many pieces a batch takes from each lane: those that all lanes have, because the surplus of
// one lane would be hashed alone. It waits for the next batch unless it is urgent.
std::size_t HashPool::batch_pieces(const std::vector<std::shared_ptr<HashLane>>& lanes) const {
  std::size_t common = std::numeric_limits<std::size_t>::max();
  if (queue_->is_hurried_ || memory_.is_any_upload_waiting()) return common;
  std::size_t urgent = 0;
  for (const auto& lane : lanes) {
    const std::size_t queued = lane->queue_.size();
    common = std::min(common, queued);
    if (lane->is_urgent()) urgent = std::max(urgent, lane->is_ending_ ? queued : queued / 4);
  }
  return std::max(common, urgent);
}

// False: the batch was the last one for now.
bool HashPool::take(std::vector<std::shared_ptr<HashLane>>& lanes,
                    std::vector<digest::Md5Work>& works) {
  const Lock lock{queue_->mutex_};
  if (!is_time()) {
    --queue_->running_count_;
    return false;
  }
  auto& waiting = queue_->waiting_;
  while (!waiting.empty() && lanes.size() < digest::kMd5LanesMax) {
    lanes.push_back(std::move(waiting.front()));
    waiting.pop_front();
  }
  const std::size_t pieces_max = batch_pieces(lanes);
  for (const auto& lane : lanes) works.push_back(lane->begin_work(pieces_max));
  queue_->is_hurried_ = false;
  return true;
}

// A lane of another loop is woken, and let go, there.
void HashPool::give_back(std::shared_ptr<HashLane> lane) {
  std::vector<HashLane::Piece> hashed;
  {
    const Lock lock{queue_->mutex_};
    hashed.swap(lane->in_work_);
    lane->is_busy_ = !lane->queue_.empty();
    if (lane->is_busy_) queue_->waiting_.push_back(lane);
  }
  if (&lane->pool_ == this) return lane->changed_.notify_all();
  const Executor executor = lane->pool_.env_.executor;
  boost::asio::post(executor, [lane = std::move(lane)] { lane->changed_.notify_all(); });
}

Task<void> HashPool::run() {
  for (;;) {
    std::vector<std::shared_ptr<HashLane>> lanes;
    std::vector<digest::Md5Work> works;
    if (!take(lanes, works)) co_return;
    auto work = [batch = &works] { digest::update_together(*batch); };
    co_await run_blocking(env_.blocking, std::move(work));
    for (std::shared_ptr<HashLane>& lane : lanes) give_back(std::move(lane));
  }
}

// ---- HashLane

HashLane::~HashLane() {
  if (!is_known_) return;
  HashPool::Lock held = lock();
  --pool_.queue_->body_count_;
  pool_.consider(std::move(held));
}

void HashLane::add_inline(ByteSpan bytes) {
  PREDA_ASSERT(!is_known_);
  md5_.update(bytes);
}

Task<void> HashLane::add(Buffer bytes, std::shared_ptr<void> hold, bool has_more) {
  HashPool::Lock held = lock();
  queue_.push_back({std::move(bytes), std::move(hold)});
  if (!is_known_) {
    is_known_ = true;
    ++pool_.queue_->body_count_;
  }
  if (!is_busy_) {
    is_busy_ = true;
    pool_.queue_->waiting_.push_back(shared_from_this());
  }
  if (!has_more || is_urgent() || pool_.memory_.is_any_upload_waiting()) {
    pool_.consider(std::move(held));
  } else {
    held.unlock();
  }
  // Bounded by the hashing of what is queued.
  while (is_full()) co_await changed_.wait();
}

bool HashLane::is_full() const {
  const HashPool::Lock held = lock();
  return queue_.size() + in_work_.size() > backlog_max_;
}

bool HashLane::is_busy() const {
  const HashPool::Lock held = lock();
  return is_busy_;
}

digest::Md5Work HashLane::begin_work(std::size_t pieces_max) {
  digest::Md5Work work{&md5_, {}};
  while (!queue_.empty() && work.pieces.size() < pieces_max) {
    work.pieces.push_back(queue_.front().bytes.bytes());
    in_work_.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  return work;
}

void HashLane::end() {
  HashPool::Lock held = lock();
  is_ending_ = true;
  if (is_busy_) pool_.consider(std::move(held));
}

Task<std::string> HashLane::finish() {
  PREDA_ASSERT(is_ending_);
  while (is_busy()) co_await changed_.wait();
  co_return md5_.finish();
}

}  // namespace predastore::object
