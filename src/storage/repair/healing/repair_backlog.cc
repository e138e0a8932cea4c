#include "repair/healing/repair_backlog.h"

#include <algorithm>
#include <utility>

#include "meta/repair_feed.h"

namespace predastore::repair {
namespace {

constexpr std::size_t kTrialsMax = 100'000;
constexpr std::uint32_t kUrgentAttempts = 3;  // one or two failures may be transient
// Chunks that seem unreadable are examined first, so that `status` reports a loss quickly. More
// than this many come last, because they would delay the chunks that can be repaired.
constexpr std::size_t kUrgentSuspectsMax = kDamagedChunksMax;
constexpr std::size_t kLastLevel = kRedundancyLevels - 1;
// The pause between surveys, per queued chunk. Reading an entry takes about 5 µs.
constexpr Duration kSurveyPause = 1ms;
constexpr Duration kUrgentSurveyPause = 50us;

std::string backlog_key(const ChunkLayout& layout) {
  return chunk_key(layout.object_id, layout.chunk_index);
}

void subtract(std::uint64_t& count, std::uint64_t amount) { count -= std::min(count, amount); }

}  // namespace

Task<Result<void>> RepairBacklog::update(std::uint64_t queue_length) {
  if (lost_.start_periodic_retry()) is_invalid_ = true;
  if (options_.feed == nullptr) co_return co_await survey();
  // Taken before a survey, which then sees at least these entries.
  meta::RepairFeed::Batch batch = options_.feed->take();
  if (!batch.is_complete) has_missed_work_ = true;
  if (is_survey_due(queue_length)) co_return co_await survey();
  while (!retries_.empty() && retries_.begin()->first <= clock_.now()) {
    auto retry = retries_.extract(retries_.begin());
    if (trials_.contains(backlog_key(retry.mapped().item.layout)))
      admit(std::move(retry.mapped().item), false);
  }
  for (meta::RepairFeed::Entry& entry : batch.entries) admit(std::move(entry.item), entry.is_new);
  progress_.chunks_left = queue_length;
  progress_.chunks_waiting = std::min(progress_.chunks_waiting, queue_length);
  if (ready_count() > 0) co_return Result<void>{};
  co_return co_await refill();
}

bool RepairBacklog::is_survey_due(std::uint64_t queue_length) const {
  if (is_invalid_ || queue_length <= options_.page_items) return true;
  const Duration pause = has_missed_work_ ? kUrgentSurveyPause : kSurveyPause;
  return clock_.now() >= surveyed_at_ + pause * static_cast<std::int64_t>(queue_length);
}

void RepairBacklog::invalidate() {
  is_invalid_ = true;
  for (auto& [key, trial] : trials_) {
    trial.next_try = clock_.now();
    trial.attempts = 0;
  }
}

void RepairBacklog::doubt_losses() {
  invalidate();
  lost_.doubt_all();
}

void RepairBacklog::clear() {
  if (options_.feed != nullptr) options_.feed->close();
  ready_ = {};
  trials_.clear();
  retries_.clear();
  lost_.clear();
  loss_log_.clear();
  is_invalid_ = true;
}

Task<Result<std::vector<meta::RepairItem>>> RepairBacklog::read_page(std::string after) {
  if (stop_.is_stopping()) co_return std::vector<meta::RepairItem>{};
  auto page = co_await meta_.repair_queue_after(std::move(after), options_.page_items,
                                                clock_.now() + options_.call_timeout);
  if (page) entries_read_ += page->size();
  co_return page;
}

Task<Result<void>> RepairBacklog::survey() {
  is_invalid_ = true;  // until it is complete
  has_missed_work_ = false;
  ++survey_count_;
  ready_ = {};
  retries_.clear();
  dropped_level_.reset();
  cursor_.reset();
  progress_.chunks_left = progress_.bytes_left = 0;
  progress_.chunks_waiting = 0;
  progress_.chunks_by_redundancy = {};
  for (auto& [key, trial] : trials_) trial.is_counted = false;
  lost_.begin_survey();
  for (std::string after;;) {
    PREDA_CO_TRY(std::vector<meta::RepairItem> page, co_await read_page(after));
    if (!page.empty()) after = backlog_key(page.back().layout);
    for (meta::RepairItem& item : page) admit(std::move(item), true);
    if (page.size() < options_.page_items) break;
  }
  std::erase_if(trials_, [this](const auto& each) { return each.second.survey != survey_count_; });
  lost_.end_survey();
  is_invalid_ = false;
  surveyed_at_ = clock_.now();
  co_return Result<void>{};
}

Task<Result<void>> RepairBacklog::refill() {
  const auto needs_page = [this] {
    if (ready_count() == 0) return cursor_.has_value() || dropped_level_.has_value();
    return cursor_.has_value() && ready_count() + options_.page_items <= options_.list_max;
  };
  while (needs_page()) {
    if (dropped_level_ && (!cursor_ || *dropped_level_ < cursor_->level)) {
      cursor_ = Cursor{*dropped_level_, {}};
      dropped_level_.reset();
    }
    PREDA_CO_TRY(std::vector<meta::RepairItem> page, co_await read_page(cursor_->after));
    if (!page.empty()) cursor_->after = backlog_key(page.back().layout);
    for (meta::RepairItem& item : page) admit(std::move(item), false);
    if (page.size() < options_.page_items) cursor_.reset();
  }
  co_return Result<void>{};
}

// `is_new`: the counts do not include the chunk yet.
void RepairBacklog::admit(meta::RepairItem item, bool is_new) {
  const int redundancy = planners_.of(item).redundancy_of(item);
  PendingChunk chunk{std::move(item), redundancy};
  const ChunkLayout& layout = chunk.item.layout;
  if (is_new) {
    ++progress_.chunks_left;
    progress_.bytes_left += layout.size_bytes;
    ++progress_.chunks_by_redundancy[level_of(redundancy)];
  }
  const LostChunks::Standing standing = lost_.observe(layout, redundancy >= 0);
  if (standing == LostChunks::Standing::resting) return;
  chunk.is_hopeless = standing == LostChunks::Standing::due;
  if (!planners_.of(chunk.item).is_workable(chunk.item)) {
    trials_.erase(backlog_key(layout));
    if (is_new && !chunk.is_hopeless) ++progress_.chunks_waiting;
    return;
  }
  const auto found = trials_.find(backlog_key(layout));
  if (found == trials_.end()) return add_ready(std::move(chunk));
  Trial& trial = found->second;
  trial.survey = survey_count_;
  if (clock_.now() >= trial.next_try) return add_ready(std::move(chunk));
  if (!trial.is_counted) schedule_retry(std::move(chunk), trial);
}

bool RepairBacklog::is_hopeless(const PendingChunk& chunk, const std::string& key) const {
  if (chunk.redundancy >= 0) return false;
  const auto trial = trials_.find(key);
  return ready_.front().size() >= kUrgentSuspectsMax ||
         (trial != trials_.end() && trial->second.attempts >= kUrgentAttempts);
}

void RepairBacklog::add_ready(PendingChunk chunk) {
  std::string key = backlog_key(chunk.item.layout);
  for (auto& chunks : ready_) chunks.erase(key);
  chunk.is_hopeless = chunk.is_hopeless || is_hopeless(chunk, key);
  const std::size_t level = chunk.is_hopeless ? kLastLevel : level_of(chunk.redundancy);
  // More urgent chunks are still to be read.
  if (level > dropped_level_.value_or(level) || (cursor_ && level > cursor_->level))
    return drop(level);
  ready_[level].emplace(std::move(key), std::move(chunk));
  if (ready_count() <= options_.list_max) return;
  std::size_t last = ready_.size() - 1;
  while (ready_[last].empty()) --last;
  ready_[last].erase(std::prev(ready_[last].end()));
  drop(last);
}

void RepairBacklog::drop(std::size_t level) {
  dropped_level_ = std::min(level, dropped_level_.value_or(level));
}

std::size_t RepairBacklog::ready_count() const {
  std::size_t count = 0;
  for (const auto& chunks : ready_) count += chunks.size();
  return count;
}

std::optional<PendingChunk> RepairBacklog::pop() {
  for (auto& chunks : ready_) {
    if (chunks.empty()) continue;
    auto first = chunks.extract(chunks.begin());
    const auto trial = trials_.find(first.key());
    if (trial != trials_.end()) uncount(trial->second);
    return std::move(first.mapped());
  }
  return std::nullopt;
}

std::optional<int> RepairBacklog::next_redundancy() const {
  for (std::size_t level = 0; level < kLastLevel; ++level) {
    if (!ready_[level].empty()) return ready_[level].begin()->second.redundancy;
  }
  return std::nullopt;
}

NodeId RepairBacklog::failed_worker(const ChunkLayout& layout) const {
  const auto trial = trials_.find(backlog_key(layout));
  return trial == trials_.end() ? NodeId{} : trial->second.failed_worker;
}

void RepairBacklog::note(PendingChunk chunk, NodeId worker, const Result<RepairAnswer>& answer) {
  const ChunkLayout& layout = chunk.item.layout;
  const RepairOutcome outcome = answer ? answer->outcome : RepairOutcome::waiting;
  const std::string key = backlog_key(layout);
  if (outcome == RepairOutcome::unrepairable) {
    trials_.erase(key);
    lost_.record(layout, *answer, chunk.may_return && answer->shards_good < answer->shards_needed);
    return;
  }
  if (outcome == RepairOutcome::waiting && lost_.keep(layout)) return;
  if (outcome == RepairOutcome::waiting && chunk.redundancy < 0 &&
      planners_.of(chunk.item).has_absent_holder(layout)) {
    trials_.erase(key);
    return lost_.record(layout, RepairAnswer{}, true);
  }
  lost_.forget(layout);
  if (outcome == RepairOutcome::repaired || outcome == RepairOutcome::gone) {
    trials_.erase(key);
    subtract(progress_.chunks_left, 1);
    subtract(progress_.bytes_left, layout.size_bytes);
    subtract(progress_.chunks_by_redundancy[level_of(chunk.redundancy)], 1);
    return;
  }
  if (!trials_.contains(key) && trials_.size() >= kTrialsMax) {
    has_missed_work_ = true;
    return;
  }
  Trial& trial = trials_[key];
  ++trial.attempts;
  trial.failed_worker = answer ? NodeId{} : worker;
  trial.delay = std::min(options_.retry_max, std::max(options_.retry_min, 2 * trial.delay));
  trial.next_try = clock_.now() + trial.delay;
  trial.survey = survey_count_;
  schedule_retry(std::move(chunk), trial);
}

void RepairBacklog::schedule_retry(PendingChunk chunk, Trial& trial) {
  if (retries_.size() < options_.list_max) {
    retries_.emplace(trial.next_try, std::move(chunk));
  } else {
    has_missed_work_ = true;
  }
  trial.is_counted = true;
  ++progress_.chunks_waiting;
}

void RepairBacklog::uncount(Trial& trial) {
  if (std::exchange(trial.is_counted, false)) subtract(progress_.chunks_waiting, 1);
}

}  // namespace predastore::repair
