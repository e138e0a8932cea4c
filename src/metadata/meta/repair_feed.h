#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <vector>

#include "meta/repair_service.h"

namespace predastore::meta {

// The entries that apply has recently written to the repair queue, so that the healer finds new
// work without reading the queue again. They are hints in the memory of one replica: an entry may
// be obsolete, or come from a command that was rolled back. Any thread.
class RepairFeed {
 public:
  static constexpr std::size_t kEntriesMax = 16'384;

  struct Entry {
    RepairItem item;
    bool is_new = false;  // the chunk was not queued before
  };
  struct Batch {
    std::vector<Entry> entries;
    bool is_complete = false;  // false: entries were dropped since the previous take()
  };

  // Recording starts with the first take() and ends with close().
  Batch take();
  void close();

  bool is_open() const { return is_open_; }
  void add(Entry entry);

 private:
  std::atomic<bool> is_open_ = false;
  std::mutex mutex_;
  Batch batch_;
};

}  // namespace predastore::meta
