#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "raft/copies/log_copy.h"
#include "raft/identity.h"

// Read-only checks of one copy of the metadata, shared by startup, scrub and fsck.
namespace predastore::raft {

inline constexpr const char* kReplicaFile = "/meta/replica";
// A replica adopts the state in this directory when it opens.
inline constexpr const char* kReadyStateDirectory = "/meta/state.ready";
inline constexpr Duration kDriveTimeout = 30s;     // a drive may have to spin up
inline constexpr Duration kLogScanTimeout = 120s;  // to read or copy a complete log

// Returns the directory of a replica's log below `meta_directory`.
using LogLocator =
    std::function<std::string(const std::string& meta_directory, const ReplicaIdentity&)>;

struct InspectedCopy {
  std::shared_ptr<CopyDrive> drive;
  std::string directory;
  std::uint64_t id = 0;
  std::uint64_t replica = 0;                   // see load_replica_digest()
  std::string log_directory;                   // relative to `directory`
  std::optional<SnapshotManifest> checkpoint;  // of a standby copy
  HardState vote;
  std::unique_ptr<FileSystem> view;
  std::unique_ptr<EntryLog> log;  // reads through `view`
};

// Returns 0 if the directory holds no copy. The caller waits, and keeps `files` alive.
Task<Result<std::uint64_t>> load_copy_id(FileSystem* files, std::string directory);
// A checksum of the replica's identity, which a recovery or a restore changes. 0: no identity.
Task<Result<std::uint64_t>> load_replica_digest(FileSystem* files, std::string directory);

// Reads and validates the identity, manifest, vote and complete log of `copy`, whose drive and
// directory are set.
Task<Result<void>> inspect_copy(std::shared_ptr<InspectedCopy> copy, LogLocator locate_log);

// Called after each piece that was read, to limit the rate. An error cancels the verification.
using Throttle = std::function<Task<Result<void>>(std::size_t bytes)>;

// Reads every file of a standby copy's state and compares its length and checksum. Returns false if
// the state has no stored checksums (release 0.2.0 writes none) and only lengths were compared.
Task<Result<bool>> verify_state(std::shared_ptr<CopyDrive> drive, std::string directory,
                                SnapshotManifest manifest, Throttle throttle);

Task<Result<CommitMark>> load_mark_at(EntryLog* log, std::uint64_t index);
// False if the log ends before the marked entry or has another entry in its place. Of an entry that
// was trimmed, only the term can be compared.
Task<Result<bool>> log_contains(EntryLog* log, CommitMark mark);

}  // namespace predastore::raft
