#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/config.h"
#include "env/drive_access.h"
#include "env/environment.h"
#include "raft/copies/copies.h"
#include "raft/copies/copy_survey.h"

namespace predastore::drives {

using MakeDrive = std::function<std::shared_ptr<DriveAccess>(const std::string& directory)>;

// Where the metadata of this node is in use: the configuration with that place in it, and the
// copies on other drives.
struct MetadataPlace {
  node::Config config;
  std::shared_ptr<raft::Copies> copies;  // null: disabled by the configuration
};

// At a start, before anything else of the data directory is used (docs/internals/metadata.md,
// "Copies on several drives"). `options` supplies the limits and the two exit callbacks.
Task<Result<MetadataPlace>> find_metadata(Environment env, node::Config config,
                                          MakeDrive make_drive, raft::CopiesOptions options);

// Returns the error of find_metadata() if the drives have no usable metadata. Writes nothing.
Task<Result<void>> check_metadata_exists(Environment env, node::Config config,
                                         MakeDrive make_drive);

// The same for an operator who goes on with what is left, also when most drives of the node are
// gone: the newest copy that the others know of.
Task<Result<MetadataPlace>> find_what_is_left(Environment env, node::Config config);
// A recovery has created a replica in `data_dir`, so no failover can have abandoned it.
Task<Result<void>> confirm_recovered(Environment env, std::string data_dir);

// Verifies the copies of a node that is not running, and writes nothing. A configuration without a
// node id accepts the drives of any node.
Task<Result<raft::CopiesReport>> verify_metadata_copies(Environment env, node::Config config);

// The data directories from which a recovery can take the metadata: those of the in-sync copies, or
// else of all remaining copies. Writes nothing.
Task<Result<std::vector<std::string>>> find_metadata_directories(Environment env,
                                                                 node::Config config);

// Renames `meta` in the data directory and in every passive copy, and returns the new paths.
Task<Result<std::vector<std::string>>> set_metadata_aside(Environment env, node::Config config);

// For a command that makes the metadata of a node that does not run anew. Of a node without copies
// nothing is written.
class ReplacedCopies {
 public:
  // AlreadyExists: a copy of the metadata is there, with where. Other errors: the drives cannot be
  // used.
  static Task<Result<std::unique_ptr<ReplacedCopies>>> open(Environment env, node::Config config);
  // What the command has put into this data directory is the newest, and all copies are old.
  Task<Result<void>> take_as_newest(std::string data_dir);
  Task<void> close();

 private:
  explicit ReplacedCopies(Environment env) : env_(env) {}
  Environment env_;
  std::unique_ptr<raft::CopyRecords> records_;  // none: there are no copies
};

}  // namespace predastore::drives
