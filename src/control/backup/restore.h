#pragma once

#include <functional>
#include <string>
#include <vector>

#include "backup/backup_file.h"
#include "backup/key_inventory.h"
#include "cluster/local_node.h"
#include "env/environment.h"
#include "meta/state/restore.h"
#include "meta/state/state_machine.h"

namespace predastore::backup {

// The bytes of a backup, in order.
class BackupInput {
 public:
  virtual ~BackupInput() = default;
  virtual Task<Result<Buffer>> take(std::size_t size_bytes) = 0;  // fewer only at the end
};

struct BackupCheck {
  BackupHead head;
  std::uint64_t record_count = 0;
  std::uint64_t object_count = 0;  // current versions
  std::uint64_t noncurrent_versions = 0;
  std::uint64_t delete_markers = 0;
  std::uint64_t size_bytes = 0;
  std::vector<NodeRecord> nodes;  // including removed ones
  KeyInventory keys;
  bool has_plaintext_secrets = false;
};
// Reads all of it. Corruption: it is damaged or not whole. Unsupported: a later build made it.
Task<Result<BackupCheck>> check_backup(FileSystem* files, std::string path);
Task<Result<BackupCheck>> check_backup(BackupInput* input);

// AlreadyExists if the data directory has a replica. Writes nothing.
Task<Result<void>> check_no_replica(FileSystem* files, std::string data_dir);

struct StateSource {
  BackupInput* backup = nullptr;
  std::int64_t time_ms = 0;        // of the restored state
  std::uint64_t last_history = 0;  // of the journal, which the restore ends
  // Applies the journal to the state of the backup. Empty for a backup file.
  std::function<Task<Result<void>>(meta::StateMachine* state)> replay{};
};

// After the metadata of all nodes is lost: this node, which is not running, begins a new group of
// replicas with the state of the backup, as its only voter. The other nodes, with empty metadata
// directories, get the state from it and vote again. The drives stay as they are; what they hold
// since the backup is looked at when the nodes run (repair/maintenance/adopter.h).
//
// Order of writes: state and log under their own names; the state gets its name; last comes who the
// replica is. A crash before that leaves a node without a replica, and this can be repeated.
// AlreadyExists: there is a replica here.
Task<Result<meta::StateSummary>> restore_state(Environment env, cluster::LocalNode local,
                                               StateSource source, cluster::OpenKv open_kv);
// The same from a file, which it verifies first. InvalidArgument: a backup of another cluster.
Task<Result<BackupCheck>> restore_metadata(Environment env, cluster::LocalNode local,
                                           std::shared_ptr<File> file, cluster::OpenKv open_kv,
                                           std::uint64_t last_history);

}  // namespace predastore::backup
