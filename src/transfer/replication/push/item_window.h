#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "meta/replication.h"
#include "meta/replication.pb.h"

namespace predastore::push {

// Large objects have their own orders and slots, so that they do not delay small ones.
enum class SizeClass : std::uint8_t { small, large };
inline constexpr std::uint64_t kLargeObjectBytes = std::uint64_t{16} << 20;

struct WindowItem {
  enum class Kind : std::uint8_t { queued, retry, recheck };  // a recheck is not stored
  meta::pb::ReplicationItem stored{};
  Kind kind = Kind::queued;
  bool may_be_last_name = false;  // a deletion that must fail if it would destroy a replica
  std::string previous_etag{};    // of the version that the preceding item has just added
};

// The items of one destination between their read and the storage of their results. It releases
// the next item of a key only when the previous one's result is stored, so a new leader repeats at
// most one item of each key.
class ItemWindow {
 public:
  // Ignores an item that it has.
  void add_queued(meta::pb::ReplicationItem item);
  // A page of failed items that starts with the first one of a key. Ignores the keys that it has.
  void add_failed(const meta::pb::ReplicationPage& page);
  void add_recheck(const std::string& key, bool is_deleted);  // only for a key that it lacks
  void observe(const meta::pb::ReplicationDestination& destination);  // after each read

  bool has_ready(SizeClass size) const { return !ready_[static_cast<std::size_t>(size)].empty(); }
  // The items of one order. Each goes to finish() or abandon().
  std::vector<WindowItem> take(SizeClass size);
  // After a failure, the later items of the key fail too.
  void finish(const WindowItem& item, meta::pb::ReplicationResult result,
              std::string added_etag = {});
  // Also rewinds, because the item must be read again before its successors.
  void abandon(const std::vector<WindowItem>& items);
  // Forgets the items that were not taken, and reads the queue from its start.
  void rewind();

  const std::deque<meta::pb::ReplicationResult>& results() const { return results_; }
  void on_stored(std::size_t count);  // the first ones of results()

  std::uint64_t read_position() const { return read_position_; }
  std::size_t size() const { return sizes_.size(); }
  bool is_empty() const { return keys_.empty(); }
  bool has_key(const std::string& key) const { return keys_.contains(key); }

 private:
  struct Key {
    std::list<WindowItem> waiting{};
    std::size_t holds = 0;  // its results, and one while an item is ready or taken
    bool has_failed = false;
    bool has_all_retries = false;  // all its failed items are here, so new ones can follow them
  };

  bool remember(const meta::pb::ReplicationItem& item);  // false if it is known
  void forget(std::uint64_t sequence);
  bool may_be_move(const WindowItem& item) const;
  bool may_be_last_name(const WindowItem& item) const;
  void track_uncopied(const meta::pb::ReplicationResult& result);
  void add(Key& key, WindowItem item);
  void settle(Key& key, const WindowItem& item, meta::ItemOutcome outcome);
  void drop_superseded(Key& key, std::uint64_t data_sequence);
  void release(const std::string& name);
  void make_ready(Key& key);

  std::map<std::string, Key> keys_;
  std::map<std::uint64_t, std::uint64_t> sizes_;  // of all stored items, by sequence
  std::set<std::pair<std::uint64_t, std::uint64_t>>
      objects_;                                   // their size and sequence, without deletes
  std::vector<std::string> moved_keys_;           // whose delete is ready but for an object
  std::array<std::deque<std::string>, 2> ready_;  // by SizeClass
  std::deque<meta::pb::ReplicationResult> results_;
  std::uint64_t read_position_ = 0;

  // Where else the new name of a moved object can be. A horizon is a sequence that it is below.
  std::set<std::pair<std::uint64_t, std::uint64_t>> failed_objects_;  // as objects_
  std::set<std::uint64_t> vanished_sizes_;                            // since the last read
  std::map<std::uint64_t, std::uint64_t> horizons_;                   // by size
  std::set<std::pair<std::uint64_t, std::uint64_t>> sizes_by_horizon_;
  std::uint64_t common_horizon_ = 0;  // for what was deferred, or seen by another leader
  std::uint64_t queue_start_ = 0;
  bool knows_failed_ = false;
  bool has_deferred_ = true;  // until the first read
  bool can_hold_more_ = true;
};

}  // namespace predastore::push
