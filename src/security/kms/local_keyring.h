#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/sync.h"
#include "kms/key_report.h"
#include "kms/keyring_copy.h"

namespace predastore::kms {

struct KeyringOptions {
  ClusterId cluster;
  NodeId self;
  // The keyring file first, then its copies. They change with the drives. None: the node has no
  // keyring.
  std::function<std::vector<KeyringLocation>()> locations;
  // If the first file is unusable, its copies alone decide whether a key is durable.
  bool is_first_file_optional = false;
};

// The master keys of one node: in memory, and in the keyring file and its copies. Only retirement
// removes a key, so merging is a union and cannot conflict. Used on one loop.
class LocalKeyring {
 public:
  LocalKeyring(Clock& clock, KeyringOptions options);

  // Reads all files into memory. Problems of files are part of status(), not errors.
  Task<Result<void>> load(Instant deadline);
  // As load(), and then brings all files up to date.
  Task<Result<void>> store(Instant deadline);

  // These change only the memory.
  void add(const KeyringEntry& entry);
  void set_retired(std::set<std::string> ids);

  const Keyring& keys() const { return keys_; }
  bool is_retired(const std::string& id) const { return retired_.contains(id); }
  // Synced in more than half of the node's files, as of the last store().
  bool is_durable(const std::string& id) const { return durable_.contains(id); }
  bool is_loaded() const { return is_loaded_; }
  bool is_read_only() const { return status_.is_read_only; }
  KeyringStatus status() const;

  Signal& changed() { return changed_; }  // notified when a key is added

 private:
  Task<Result<void>> visit_files(bool writes, Instant deadline);
  Task<void> update_status(std::vector<KeyringCopy> copies);

  KeyringOptions options_;
  Semaphore lock_;  // of the files
  Signal changed_;
  Keyring keys_;
  std::set<std::string> retired_;
  std::set<std::string> durable_;
  std::map<std::string, SyncState> sync_states_;  // by path
  KeyringStatus status_;                          // without the ids
  bool is_loaded_ = false;
};

}  // namespace predastore::kms
