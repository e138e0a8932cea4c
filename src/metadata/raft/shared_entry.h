#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "raft/core/core.h"

namespace predastore::raft {

// The cache, the queue of the log writer and the messages to all peers share one copy of an entry.
using SharedEntry = std::shared_ptr<const Entry>;

inline std::vector<SharedEntry> share_entries(std::vector<Entry> entries) {
  std::vector<SharedEntry> shared;
  shared.reserve(entries.size());
  for (Entry& entry : entries) shared.push_back(std::make_shared<const Entry>(std::move(entry)));
  return shared;
}

inline std::vector<Entry> copy_entries(const std::vector<SharedEntry>& shared) {
  std::vector<Entry> entries;
  entries.reserve(shared.size());
  for (const SharedEntry& entry : shared) entries.push_back(*entry);
  return entries;
}

}  // namespace predastore::raft
