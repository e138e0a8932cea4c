#pragma once

#include <set>

#include "env/clock.h"
#include "meta/meta_service.h"
#include "meta/owners.h"

namespace predastore::repair {

// Logs the names of objects that have a lost chunk. Finding a name takes a scan of its bucket, so
// objects are collected, and each scan is spread over several calls. On one loop.
class LossLog {
 public:
  // Both outlive this.
  LossLog(Clock& clock, meta::MetaService& meta) : clock_(clock), meta_(meta) {}

  // False if too many objects wait for their scan.
  bool add(const ObjectId& id);
  // Scans for a fraction of a second. After a failure, the next call continues.
  Task<void> advance();
  void clear();

 private:
  Clock& clock_;
  meta::MetaService& meta_;
  std::set<ObjectId> waiting_;
  meta::OwnerQuery scan_;
};

}  // namespace predastore::repair
