#pragma once

#include <cstdint>
#include <string>

#include "meta/state/replication_rows.h"
#include "meta/state/transaction.h"

namespace predastore::meta {

// Changes the items of one destination, and keeps its counters and the marks of versions consistent
// with them. The caller stores the changed version, and calls save_replication() last.
class ReplicationQueue {
 public:
  enum class Entry : std::uint8_t {
    change,    // a client has just made it
    repeat,    // the destination may have it already
    deferred,  // gets no item until a scan finds it
  };

  ReplicationQueue(Transaction& txn, const pb::Replication& replication,
                   pb::ReplicationDestination& destination)
      : txn_(txn),
        destination_(destination),
        items_(txn.state.view(), replication.incarnation(), destination.id()) {}

  pb::ReplicationDestination& destination() { return destination_; }
  const ItemRows& items() const { return items_; }

  // Replaces the version's mark, so that its earlier items become obsolete.
  void add_version(const std::string& key, ObjectRecord& record, Entry entry, std::int64_t time_ms);
  // The tags and the lock of a version that has a mark.
  void add_details(const std::string& key, ObjectRecord& record, Entry entry, std::int64_t time_ms);
  // Before a mark is dropped.
  void forget(const std::string& key, const ObjectRecord& record);
  void request_scan(const pb::ScanScope& scope);

  void put(ItemList list, pb::ReplicationItem item);
  void erase(ItemList list, const pb::ReplicationItem& item);
  // After items have left the queue.
  void find_first();

 private:
  void defer(const std::string& key);

  Transaction& txn_;
  pb::ReplicationDestination& destination_;
  ItemRows items_;
};

// The version must have this mark.
ReplicaMark& mark_of(ObjectRecord& record, std::uint32_t destination);
void store_marks(Transaction& txn, MarkedVersion version);
// Also drops the destinations that have ended, and wakes the sender.
void save_replication(Transaction& txn, pb::Replication replication);

}  // namespace predastore::meta
