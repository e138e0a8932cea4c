#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "raft/copies/copies.h"
#include "raft/copies/standalone_history.h"

namespace predastore::raft {

struct CopySearch {
  ClusterId cluster;
  NodeId node;
  std::shared_ptr<CopyDrive> home;  // its place is the data directory, as it is configured
  std::vector<std::shared_ptr<CopyDrive>> drives;
  // After a failover to another drive, the metadata returns to an in-sync copy on one of these.
  std::vector<std::string> preferred_places;
  bool is_home_replaced = false;  // by a new disk, which gets the metadata from a passive copy
  std::vector<std::string> places_on_home_disk;  // their copies fail with the data directory
  CommandSummarizer summarize;
  CopiesOptions copies;      // but for its data_dir
  bool is_disabled = false;  // by the configuration: existing copies end
  bool is_decided = false;   // by an operator: see CopyRecords::claim()
  bool is_dry_run = false;   // only reports errors: writes nothing and chooses no copy
  bool has_peers = false;    // the cluster has other nodes
  // The recorded damage of the state below a data directory, or an empty text. May be empty.
  std::function<Task<Result<std::string>>(FileSystem* files, std::string data_dir)> load_damage;
};

struct ChosenCopy {
  std::string data_dir;
  std::unique_ptr<Copies> copies;  // null: copies are disabled, and none is left
};

// At a start, before anything of the metadata is opened: compares the logs of the in-sync copies
// and selects the active copy, whose directory is a data directory from then on. The newest log
// wins. The previously active copy is kept if the entries that it lacks can be appended to it.
// Where enough other nodes have the metadata and no copy is left here, the data directory begins
// empty, and what it may have of an old replica is put aside.
//
// The start is rejected, before any write, if too few drives can be read or the copies have
// diverged. If no in-sync copy is intact or known, or all were rolled back, it is rejected too,
// unless the node has peers: then the copies are suspended. The error says what to do.
Task<Result<ChosenCopy>> choose_copy(Environment env, CopySearch search);

// What is in the data directory has everything from now on, and no copy of before: an operator has
// made it. `records` are claimed.
Task<Result<void>> take_as_newest(Environment env, std::string data_dir, CopyRecords* records);

}  // namespace predastore::raft
