#include "kv/overlay_store.h"

#include <iterator>
#include <map>
#include <mutex>

namespace predastore::kv {
namespace {

// Nothing is ever erased from these maps, so an iterator needs only the number of its last batch.
struct OverlayChanges {
  using Versions = std::map<std::uint64_t, std::optional<std::string>>;  // by batch; none: erased
  using Keys = std::map<std::string, Versions, std::less<>>;
  std::mutex mutex;
  std::map<Family, Keys> families;
  std::uint64_t batch_count = 0;
};

class OverlayIterator final : public Iterator {
 public:
  // The caller holds the lock.
  OverlayIterator(std::unique_ptr<Iterator> stored, OverlayChanges& changes, Family family)
      : stored_(std::move(stored)),
        mutex_(changes.mutex),
        keys_(changes.families[family]),
        batch_(changes.batch_count),
        change_(keys_.end()) {}

  void seek(std::string_view from) override {
    if (stored_) stored_->seek(from);
    std::unique_lock lock(mutex_);
    change_ = keys_.lower_bound(from);
    settle(lock);
  }
  void move_end(std::string_view end) override {
    if (stored_) stored_->move_end(end);
  }
  void next() override {
    if (changed_value_ == nullptr) stored_->next();
    std::unique_lock lock(mutex_);
    if (changed_value_ != nullptr) ++change_;
    settle(lock);
  }
  bool valid() const override {
    return has_stored() || (changed_value_ != nullptr && status().has_value());
  }
  std::string_view key() const override {
    if (changed_value_ != nullptr) return change_->first;
    return stored_->key();
  }
  std::string_view value() const override {
    if (changed_value_ != nullptr) return *changed_value_;
    return stored_->value();
  }
  Result<void> status() const override { return stored_ ? stored_->status() : Result<void>{}; }

 private:
  bool has_stored() const { return stored_ && stored_->valid(); }

  // Selects the smaller of both positions. A change hides the stored entry with its key.
  void settle(std::unique_lock<std::mutex>& lock) {
    changed_value_ = nullptr;
    for (; change_ != keys_.end(); ++change_) {
      if (has_stored() && stored_->key() < change_->first) return;
      const auto later = change_->second.upper_bound(batch_);
      if (later == change_->second.begin()) continue;
      const std::optional<std::string>& changed = std::prev(later)->second;
      if (has_stored() && stored_->key() == change_->first) {
        lock.unlock();
        stored_->next();
        lock.lock();
      }
      if (!changed) continue;
      changed_value_ = &*changed;
      return;
    }
  }

  std::unique_ptr<Iterator> stored_;  // may be null
  std::mutex& mutex_;
  const OverlayChanges::Keys& keys_;
  std::uint64_t batch_;
  OverlayChanges::Keys::const_iterator change_;
  const std::string* changed_value_ = nullptr;  // null: the position is that of `stored_`
};

class OverlayStore final : public KeyValueStore {
 public:
  explicit OverlayStore(std::unique_ptr<KeyValueStore> stored) : stored_(std::move(stored)) {}

  Result<std::optional<std::string>> get(Family family, std::string_view key) override {
    {
      const std::lock_guard lock(changes_.mutex);
      const OverlayChanges::Keys& keys = changes_.families[family];
      if (const auto found = keys.find(key); found != keys.end())
        return found->second.rbegin()->second;
    }
    if (stored_) return stored_->get(family, key);
    return std::optional<std::string>{};
  }
  Result<void> write(const Batch& batch) override {
    const std::lock_guard lock(changes_.mutex);
    const std::uint64_t number = ++changes_.batch_count;
    for (const Operation& operation : batch.operations()) {
      auto& value = changes_.families[operation.family][operation.key][number];
      value.reset();
      if (operation.kind == Operation::Kind::put) value = operation.value;
    }
    return {};
  }
  std::unique_ptr<Iterator> iterate(Family family) override { return iterate_before(family, {}); }
  std::unique_ptr<Iterator> iterate_before(Family family, std::string_view end) override {
    std::unique_ptr<Iterator> stored;
    if (stored_)
      stored = end.empty() ? stored_->iterate(family) : stored_->iterate_before(family, end);
    const std::lock_guard lock(changes_.mutex);
    return std::make_unique<OverlayIterator>(std::move(stored), changes_, family);
  }
  Result<void> flush() override { return {}; }
  std::optional<Damage> damage() const override {
    return stored_ ? stored_->damage() : std::nullopt;
  }

 private:
  std::unique_ptr<KeyValueStore> stored_;
  OverlayChanges changes_;
};

}  // namespace

std::unique_ptr<KeyValueStore> open_overlay(std::unique_ptr<KeyValueStore> stored) {
  return std::make_unique<OverlayStore>(std::move(stored));
}

}  // namespace predastore::kv
