#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "access/bucket/bucket_access.h"

namespace predastore::access {

// One event loop's cache of compiled bucket settings, which also remembers missing buckets. It
// never returns an entry whose read started a second ago, even if the metadata is unreachable.
class BucketCache {
 public:
  // Changes made through this node, counted by a hash of the bucket's name. Shared by its loops.
  using Changes = std::array<std::atomic<std::uint64_t>, 256>;

  BucketCache(Clock& clock, meta::BucketService& buckets, std::shared_ptr<Changes> changes);

  // nullopt: the caller must call load(). Null: the bucket does not exist.
  std::optional<BucketAccessPtr> get(const std::string& name);
  // A linearizable read. Null: the bucket does not exist.
  Task<Result<BucketAccessPtr>> load(std::string name, Instant deadline);
  // An entry of any age, or null. Not for decisions.
  BucketAccessPtr last_known(const std::string& name) const;
  // Takes effect on all loops of the node.
  void invalidate(const std::string& name) { ++counter_of(name); }
  // After identities have changed. A standby withholds its buckets before that.
  void invalidate_standby_buckets() { standby_invalid_until_ = clock_.now(); }

 private:
  struct Entry {
    std::string name;
    BucketAccessPtr bucket;
    Instant read_at;
    std::uint64_t local_changes = 0;
    bool is_renewing = false;

    std::size_t size_bytes() const;
  };
  using Entries = std::list<Entry>;

  std::atomic<std::uint64_t>& counter_of(const std::string& name);
  void insert(Entry entry);
  void erase(Entries::iterator entry);

  Clock& clock_;
  meta::BucketService& buckets_;
  std::shared_ptr<Changes> changes_;
  Entries entries_;  // least recently loaded first
  std::map<std::string, Entries::iterator> by_name_;
  std::size_t size_bytes_ = 0;
  Instant standby_invalid_until_ = Instant::min();
};

}  // namespace predastore::access
