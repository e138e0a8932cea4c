#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "env/drive_access.h"
#include "env/file.h"
#include "kms/keyring_file.h"

namespace predastore::kms {

struct KeyringLocation {
  enum class Role : std::uint8_t {
    writable,
    read_only,
    former,  // gets no new keys, but retired keys are erased
    source,  // an earlier keyring, which the operator may maintain; it is only read
  };
  std::string path;
  Role role = Role::writable;
  FileSystem* files = nullptr;
  // Unless empty, the copy is written only while this file exists. That keeps keys out of an empty
  // mount point or a replaced drive.
  std::string anchor{};
  std::string drive{};  // the directory of the drive that this is on; may be empty
  std::shared_ptr<DriveAccess> access{};          // owns `files`; may be null
  std::string bundle_key_id{};                    // encrypts the file; empty: plaintext
  std::function<Task<Result<void>>()> convert{};  // rewrites the file with that key; may be empty
  // Awaits the replacement of the file, and then overwrites the previous blocks. May be empty.
  std::function<Task<Result<void>>(Task<Result<void>>)> wipe_after{};
};

// What a process knows about the durability of one file. Reading the file does not show it: after a
// failed sync, or a restart, the contents may be only in the page cache.
struct SyncState {
  std::set<std::string> durable_ids{};
  bool has_failed = false;  // the kernel may have dropped the error, so only a rewrite helps
};

// One keyring file of a node. A file that cannot be read, is damaged, or belongs to another cluster
// is never written.
class KeyringCopy {
 public:
  // `state` outlives this.
  KeyringCopy(KeyringLocation location, ClusterId cluster, SyncState& state)
      : location_(std::move(location)), cluster_(cluster), state_(&state) {}

  // Also syncs a file with keys that are not known to be durable.
  Task<void> load();
  // After load(). Adds `keys` and erases the keys with the `retired` ids, as far as the role
  // allows. All other keys stay. `writer` separates the temporary files of nodes that share a path.
  Task<void> update(Keyring keys, std::set<std::string> retired, NodeId writer);

  bool is_active() const;  // not a former file
  bool is_encrypted() const { return !stored_key_id_.empty(); }
  const KeyringLocation& location() const { return location_; }
  const Keyring& stored() const { return stored_; }
  bool is_durable(const std::string& id) const { return state_->durable_ids.contains(id); }
  const std::string& problem() const { return problem_; }  // a sentence; empty if there is none

 private:
  Task<void> read();
  Task<Result<void>> write(crypto::Secret text, NodeId writer);
  Task<Result<void>> sync();
  void record_sync(const Result<void>& synced);
  std::string directory() const;

  KeyringLocation location_;
  ClusterId cluster_;
  SyncState* state_;
  Keyring stored_;
  std::string stored_key_id_;
  std::string problem_;
};

}  // namespace predastore::kms
