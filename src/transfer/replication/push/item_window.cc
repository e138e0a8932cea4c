#include "replication/push/item_window.h"

#include <algorithm>
#include <utility>

namespace predastore::push {
namespace {

constexpr std::size_t kOrderItemsMax = 128;
constexpr std::uint64_t kOrderMaxBytes = std::uint64_t{64} << 20;
// Sizes share horizons, which bounds their memory. A collision only delays a deletion.
constexpr std::uint64_t kHorizonsMax = 16'381;  // a prime, because many sizes are aligned

bool is_null_delete(const WindowItem& item) {
  return item.stored.is_delete() && item.stored.version_id() == kNullVersionId;
}

std::uint64_t bytes_to_send(const WindowItem& item) {
  return item.stored.is_delete() ? 0 : item.stored.size_bytes();
}

}  // namespace

void ItemWindow::add_queued(meta::pb::ReplicationItem item) {
  read_position_ = item.sequence() + 1;
  if (!remember(item)) return;
  Key& key = keys_[item.key()];
  const bool must_wait = key.has_failed || (item.is_behind_failure() && !key.has_all_retries);
  WindowItem added{std::move(item)};
  if (must_wait && !added.stored.is_obsolete())
    return settle(key, added, meta::ItemOutcome::failed);
  add(key, std::move(added));
}

void ItemWindow::add_failed(const meta::pb::ReplicationPage& page) {
  Key* key = nullptr;
  const std::string* previous = nullptr;
  for (const meta::pb::ReplicationItem& item : page.items()) {
    if (previous == nullptr || *previous != item.key())
      key = has_key(item.key()) ? nullptr : &keys_[item.key()];
    previous = &item.key();
    if (!item.is_delete()) failed_objects_.emplace(item.size_bytes(), item.sequence());
    if (key == nullptr) continue;
    key->has_all_retries = true;
    remember(item);
    add(*key, {item, WindowItem::Kind::retry});
  }
  if (key != nullptr && page.is_truncated()) key->has_all_retries = false;
  if (!page.is_truncated()) knows_failed_ = true;
}

void ItemWindow::add_recheck(const std::string& key, bool is_deleted) {
  WindowItem item{.kind = WindowItem::Kind::recheck};
  item.stored.set_key(key);
  item.stored.set_is_delete(is_deleted);
  add(keys_[key], std::move(item));
}

void ItemWindow::add(Key& key, WindowItem item) {
  if (item.stored.is_obsolete()) return settle(key, item, meta::ItemOutcome::obsolete);
  // A lock file can be created and deleted faster than one key is replicated.
  if (key.waiting.size() > 1 && is_null_delete(key.waiting.back()) && is_null_delete(item)) {
    settle(key, key.waiting.back(), meta::ItemOutcome::obsolete);
    key.waiting.pop_back();
  }
  key.waiting.push_back(std::move(item));
  if (key.holds == 0) make_ready(key);
}

std::vector<WindowItem> ItemWindow::take(SizeClass size) {
  std::deque<std::string>& ready = ready_[static_cast<std::size_t>(size)];
  std::vector<WindowItem> items;
  for (std::uint64_t bytes = 0;
       !ready.empty() && items.size() < kOrderItemsMax && bytes < kOrderMaxBytes;
       ready.pop_front()) {
    std::list<WindowItem>& waiting = keys_.at(ready.front()).waiting;
    const std::uint64_t item_bytes = bytes_to_send(waiting.front());
    if (!items.empty() && item_bytes > kOrderMaxBytes) break;
    bytes += item_bytes;
    items.push_back(std::move(waiting.front()));
    items.back().may_be_last_name = may_be_last_name(items.back());
    waiting.pop_front();
  }
  return items;
}

void ItemWindow::finish(const WindowItem& item, meta::pb::ReplicationResult result,
                        std::string added_etag) {
  if (item.kind == WindowItem::Kind::recheck) return release(item.stored.key());
  Key& key = keys_.at(item.stored.key());
  result.set_sequence(item.stored.sequence());
  result.set_key(item.stored.key());
  results_.push_back(result);
  if (!key.waiting.empty()) key.waiting.front().previous_etag = std::move(added_etag);
  if (item.stored.version_id() == kNullVersionId)
    drop_superseded(key, result.mark().data_sequence());
  if (result.outcome() != static_cast<std::uint32_t>(meta::ItemOutcome::failed)) return;
  key.has_failed = true;
  for (const WindowItem& later : std::exchange(key.waiting, {})) {
    if (later.kind == WindowItem::Kind::queued) {
      settle(key, later, meta::ItemOutcome::failed);
    } else {
      forget(later.stored.sequence());
    }
  }
}

// The null version of `data_sequence` has replaced the earlier ones.
void ItemWindow::drop_superseded(Key& key, std::uint64_t data_sequence) {
  while (!key.waiting.empty() && key.waiting.front().stored.version_id() == kNullVersionId &&
         key.waiting.front().stored.sequence() < data_sequence) {
    settle(key, key.waiting.front(), meta::ItemOutcome::obsolete);
    key.waiting.pop_front();
  }
}

void ItemWindow::settle(Key& key, const WindowItem& item, meta::ItemOutcome outcome) {
  meta::pb::ReplicationResult& result = results_.emplace_back();
  result.set_sequence(item.stored.sequence());
  result.set_key(item.stored.key());
  result.set_outcome(static_cast<std::uint32_t>(outcome));
  if (outcome == meta::ItemOutcome::failed)
    result.set_error("waiting for an earlier change of this key");
  ++key.holds;
}

void ItemWindow::abandon(const std::vector<WindowItem>& items) {
  if (items.empty()) return;
  rewind();
  for (const WindowItem& item : items) {
    if (item.kind != WindowItem::Kind::recheck) forget(item.stored.sequence());
    release(item.stored.key());
  }
}

void ItemWindow::rewind() {
  read_position_ = 0;
  for (auto& [name, key] : keys_) {
    key.has_all_retries = false;
    for (const WindowItem& item : std::exchange(key.waiting, {})) {
      if (item.kind != WindowItem::Kind::recheck) forget(item.stored.sequence());
    }
  }
  for (std::deque<std::string>& ready : ready_) {
    for (const std::string& name : std::exchange(ready, {})) release(name);
  }
  for (const std::string& name : std::exchange(moved_keys_, {})) release(name);
}

void ItemWindow::on_stored(std::size_t count) {
  for (; count > 0; --count, results_.pop_front()) {
    track_uncopied(results_.front());
    forget(results_.front().sequence());
    release(results_.front().key());
  }
  for (const std::string& name : std::exchange(moved_keys_, {})) release(name);
}

void ItemWindow::release(const std::string& name) {
  Key& key = keys_.at(name);
  PREDA_ASSERT(key.holds > 0);
  if (--key.holds > 0) return;
  if (!key.waiting.empty()) return make_ready(key);
  keys_.erase(name);
}

void ItemWindow::make_ready(Key& key) {
  PREDA_ASSERT(key.holds == 0);  // one item of a key at a time
  const WindowItem& first = key.waiting.front();
  ++key.holds;
  if (may_be_move(first)) return moved_keys_.push_back(first.stored.key());
  const SizeClass size =
      bytes_to_send(first) > kLargeObjectBytes ? SizeClass::large : SizeClass::small;
  ready_[static_cast<std::size_t>(size)].push_back(first.stored.key());
}

// A moved object keeps its old name at the destination until it has the new one.
bool ItemWindow::may_be_move(const WindowItem& item) const {
  const auto oldest = objects_.lower_bound({item.stored.size_bytes(), 0});
  return is_null_delete(item) && oldest != objects_.end() &&
         *oldest < std::pair{item.stored.size_bytes(), item.stored.sequence()};
}

// These waits can be long, so they take place in the failed list, where they stop no other key.
bool ItemWindow::may_be_last_name(const WindowItem& item) const {
  if (!is_null_delete(item) || (item.kind == WindowItem::Kind::queued && !can_hold_more_))
    return false;
  const std::uint64_t size = item.stored.size_bytes();
  if (has_deferred_ || !knows_failed_ || vanished_sizes_.contains(size)) return true;
  const auto failed = failed_objects_.lower_bound({size, 0});
  if (failed != failed_objects_.end() && failed->first == size) return true;
  std::uint64_t horizon = std::max(common_horizon_, item.stored.sequence());
  if (const auto shared = horizons_.find(size % kHorizonsMax); shared != horizons_.end())
    horizon = std::max(horizon, shared->second);
  if (std::max(read_position_, queue_start_) < horizon) return true;
  const auto oldest = objects_.lower_bound({size, 0});
  return oldest != objects_.end() && *oldest < std::pair{size, horizon};
}

void ItemWindow::track_uncopied(const meta::pb::ReplicationResult& result) {
  const auto known = sizes_.find(result.sequence());
  if (known == sizes_.end()) return;
  const std::pair<std::uint64_t, std::uint64_t> object{known->second, known->first};
  if (!objects_.contains(object)) return;
  const auto outcome = static_cast<meta::ItemOutcome>(result.outcome());
  failed_objects_.erase(object);
  if (outcome == meta::ItemOutcome::failed) failed_objects_.insert(object);
  if (outcome == meta::ItemOutcome::obsolete) vanished_sizes_.insert(object.first);
}

void ItemWindow::observe(const meta::pb::ReplicationDestination& destination) {
  if (has_deferred_) common_horizon_ = destination.next();
  has_deferred_ = destination.scan().scope().deferred_since_ms() != 0 ||
                  destination.next_scan().deferred_since_ms() != 0;
  // A full failed list would stop the objects that the deletions wait for.
  can_hold_more_ = destination.failed_count() < meta::kFailedItemsMax / 2;
  if (destination.failed_count() == 0) {
    failed_objects_.clear();
    knows_failed_ = true;
  }
  for (const std::uint64_t size : std::exchange(vanished_sizes_, {})) {
    const std::uint64_t slot = size % kHorizonsMax;
    sizes_by_horizon_.erase({std::exchange(horizons_[slot], destination.next()), slot});
    sizes_by_horizon_.emplace(destination.next(), slot);
  }
  queue_start_ = destination.queued_count() == 0 ? destination.next() : destination.first();
  while (!sizes_by_horizon_.empty() && sizes_by_horizon_.begin()->first <= queue_start_) {
    horizons_.erase(sizes_by_horizon_.begin()->second);
    sizes_by_horizon_.erase(sizes_by_horizon_.begin());
  }
}

bool ItemWindow::remember(const meta::pb::ReplicationItem& item) {
  if (!item.is_delete()) objects_.emplace(item.size_bytes(), item.sequence());
  return sizes_.emplace(item.sequence(), item.size_bytes()).second;
}

void ItemWindow::forget(std::uint64_t sequence) {
  if (const auto known = sizes_.extract(sequence)) objects_.erase({known.mapped(), sequence});
}

}  // namespace predastore::push
