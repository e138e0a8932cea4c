// The scan runs within apply, so no write can slip between its reads and its cursor.
#include <algorithm>
#include <utility>

#include "meta/state/replication_queue.h"

namespace predastore::meta {
namespace {

constexpr std::size_t kScanStepVersions = 256;  // other writes wait for a step
constexpr int kScanWindowsMax = 64;

class ReplicationScanner {
 public:
  ReplicationScanner(Transaction& txn, const BucketRecord& bucket, pb::Replication& replication,
                     ReplicationQueue& queue)
      : txn_(txn),
        bucket_(bucket),
        replication_(replication),
        queue_(queue),
        scan_(*queue.destination().mutable_scan()),
        rules_(load_replication_rules(txn.state.view(), bucket.incarnation.value())) {}

  // Returns whether the scan has reached the end of the bucket.
  Result<bool> step() {
    const std::vector<std::string> names = next_keys();
    for (const std::string& key : names) {
      if (read_count_ >= kScanStepVersions) return false;
      if (key != scan_.key()) move_to(key);
      PREDA_TRY(const bool is_key_done, scan_window(key));
      if (!is_key_done) return false;
      PREDA_CHECK(repeat_displaced(key));
      move_to(key + '\0');
    }
    return names.size() < kScanStepVersions;
  }

 private:
  // A key has a current object, rows in the history, or both.
  std::vector<std::string> next_keys() {
    std::vector<std::string> names;
    add_keys_of(bucket_.incarnation, names);
    if (bucket_.was_versioned()) add_keys_of(bucket_.history, names);
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    names.resize(std::min(names.size(), kScanStepVersions));
    return names;
  }

  void add_keys_of(Incarnation range, std::vector<std::string>& names) {
    const std::string prefix = keys::object_prefix(range, {});
    const std::string end = keys::after_prefix(prefix);
    Cursor cursor{txn_.state.view(), kObjects, end};
    cursor.seek(keys::object_prefix(range, scan_.key()));
    for (std::size_t count = 0; count < kScanStepVersions && cursor.valid_within(prefix); ++count) {
      std::string_view rest = cursor.key().substr(prefix.size());
      names.push_back(keys::take_terminated(rest).value_or(""));
      cursor.seek(keys::object_prefix(range, names.back() + '\0'));
    }
  }

  void move_to(const std::string& key) {
    scan_.set_key(key);
    scan_.clear_done_position();
    scan_.clear_window_positions();
    scan_.clear_has_queued();
    scan_.clear_displaced_version_id();
  }

  // Versions can only be read from the newest. A long history is therefore first divided into
  // windows, which are then queued in reverse. Returns whether the key is done.
  Result<bool> scan_window(const std::string& key) {
    VersionRows rows{txn_.state, bucket_};
    auto& windows = *scan_.mutable_window_positions();
    std::vector<VersionRow> window;
    auto row = windows.empty() ? rows.find_current(key) : rows.find_older(key, *windows.rbegin());
    while (row && (!bucket_.was_versioned() || row->object.position() > scan_.done_position())) {
      if (window.size() == kScanStepVersions) {
        // A dropped window is found again from the current version.
        if (windows.size() == kScanWindowsMax) windows.erase(windows.begin());
        // The newest window must have room for the versions that are written meanwhile.
        scan_.add_window_positions(window[kScanStepVersions / 2].object.position());
        return false;
      }
      window.push_back(*std::move(row));
      if (!bucket_.was_versioned()) break;
      row = rows.find_older(key, window.back().object.position());
    }
    read_count_ += window.size();
    scan_.set_versions_seen(scan_.versions_seen() + window.size());
    for (auto each = window.rbegin(); each != window.rend(); ++each) {
      scan_.set_done_position(each->object.position());
      PREDA_TRY(ObjectRecord record, from_message(each->object));
      if (visit(key, record)) store({std::move(*each), std::move(record)});
    }
    if (windows.empty()) return true;
    windows.RemoveLast();
    return false;
  }

  // Returns whether the marks have changed.
  bool visit(const std::string& key, ObjectRecord& record) {
    const ReplicaMark* mark = find_mark(record, queue_.destination().id());
    const bool is_deferred = mark != nullptr && mark->is_deferred;
    const std::int64_t since_ms = is_deferred ? scan_.scope().deferred_since_ms() : 0;
    const std::int64_t time_ms = since_ms != 0 ? since_ms : txn_.time_ms;
    if (needs_data(key, record, mark)) {
      // Repeating a version must not select the delete marker that a lifecycle rule put above it.
      if (mark == nullptr || !scan_.scope().has_history()) scan_.set_has_queued(true);
      queue_.add_version(key, record, ReplicationQueue::Entry::repeat, time_ms);
      scan_.clear_displaced_version_id();
      return true;
    }
    if (mark == nullptr || mark->state == ReplicaState::skipped) return false;
    if (scan_.has_queued() || scan_.scope().has_completed())
      scan_.set_displaced_version_id(record.version_selector());
    if (is_deferred) queue_.add_details(key, record, ReplicationQueue::Entry::repeat, time_ms);
    return is_deferred;
  }

  bool needs_data(const std::string& key, const ObjectRecord& record, const ReplicaMark* mark) {
    if (mark != nullptr) {
      if (mark->state == ReplicaState::skipped) return scan_.scope().has_skipped();
      return scan_.scope().has_history() ||
             (mark->state == ReplicaState::pending && mark->is_deferred);
    }
    // An existing delete marker only hides the versions that this scan sends.
    const pb::ScanScope& scope = scan_.scope();
    if (record.is_delete_marker && (!scan_.has_queued() || scope.omits_markers())) return false;
    const auto* rule = find_sending_rule(rules_, queue_.destination().id(), key, record);
    if (rule == nullptr) return false;
    if (scope.has_existing() && rule->sends_existing()) return true;
    return is_inherited_version(queue_.destination(), record);
  }

  // The version that arrives last becomes current at the destination.
  Result<void> repeat_displaced(const std::string& key) {
    if (scan_.displaced_version_id().empty()) return {};
    PREDA_TRY(auto version, find_marked(txn_.state, bucket_, key, scan_.displaced_version_id()));
    if (!version) return {};
    queue_.add_version(key, version->record, ReplicationQueue::Entry::repeat, txn_.time_ms);
    store(*std::move(version));
    return {};
  }

  // Drops the marks of former destinations, which would otherwise accumulate.
  void store(MarkedVersion version) {
    std::erase_if(version.record.replicas, [this](const ReplicaMark& mark) {
      return find_destination(replication_, mark.destination) == nullptr;
    });
    store_marks(txn_, std::move(version));
  }

  Transaction& txn_;
  const BucketRecord& bucket_;
  pb::Replication& replication_;
  ReplicationQueue& queue_;
  pb::ReplicationScan& scan_;
  const pb::ReplicationRules rules_;
  std::size_t read_count_ = 0;
};

void purge_items(ReplicationQueue& queue) {
  for (const ItemList list : {ItemList::queued, ItemList::failed, ItemList::skipped}) {
    for (const pb::ReplicationItem& item :
         queue.items().read(list, {}, queue.destination().first(), kReplicationStepItems))
      queue.erase(list, item);
  }
  queue.find_first();
}

}  // namespace

Result<void> apply_scan_replication(Transaction& txn, pb::ScanReplication& command) {
  auto replication = find_replication(txn.state.view(), command.incarnation());
  if (!replication) return {};
  pb::ReplicationDestination* destination = find_destination(*replication, command.destination());
  if (destination == nullptr || !needs_scan_step(*destination)) return {};
  ReplicationQueue queue{txn, *replication, *destination};
  if (destination->is_removed()) {
    purge_items(queue);
  } else if (const auto bucket = find_source_bucket(txn.state, *replication)) {
    ReplicationScanner scanner{txn, *bucket, *replication, queue};
    PREDA_TRY(const bool is_done, scanner.step());
    if (is_done) {
      destination->clear_scan();
      if (destination->has_next_scan()) queue.request_scan(destination->next_scan());
      destination->clear_next_scan();
    }
  }
  save_replication(txn, *std::move(replication));
  return {};
}

}  // namespace predastore::meta
