#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/copies/copy_delay.h"
#include "raft/copies/copy_drive.h"
#include "raft/copies/copy_record.h"
#include "raft/log/entry_log.h"
#include "raft/log/vote_file.h"
#include "raft/snapshot_messages.h"

namespace predastore::raft {

// In the directory of a copy, which is laid out as the data directory of a node:
//   checkpoint            SnapshotManifest: the state from which the log goes on
//   checkpoint.<id>/      its files
//   checkpoint.<id>.crc   their checksums
//   meta/copy             which copy it is; the last thing that is written
//   meta/has_copies       in an active copy that a failover can abandon, or has abandoned
inline constexpr const char* kCopyIdFile = "/meta/copy";
inline constexpr const char* kHasCopiesFile = "/meta/has_copies";
inline constexpr const char* kCheckpointFile = "/checkpoint";
inline constexpr const char* kChecksumsSuffix = ".crc";
std::string checkpoint_directory_in(const std::string& directory, const SnapshotManifest& manifest);
// Whether the listing of a `meta` directory has the file at `path`, such as kCopyIdFile.
bool has_meta_file(const std::vector<std::string>& names, std::string_view path);

// The caller waits for these, and keeps `files` alive. NotFound: there is no manifest.
Task<Result<SnapshotManifest>> load_checkpoint(FileSystem* files, std::string directory);
Task<Result<void>> store_copy_id(FileSystem* files, std::string directory, std::uint64_t id);
// Creates or removes kHasCopiesFile. It is created only beside a copy id.
Task<Result<void>> store_has_copies(FileSystem* files, std::string directory, bool has_copies);

// Log, vote and state of a replica on another drive than its own. Tasks of it hold it, so that it
// stays while a drive that was given up still owes an answer. On one loop; store and trim as of
// EntryLog: one at a time.
struct LogCopy {
  CopyName name;
  std::shared_ptr<CopyDrive> drive;
  std::string directory;
  SnapshotManifest checkpoint;
  std::unique_ptr<EntryLog> log;
  std::unique_ptr<VoteFile> vote;
  std::optional<Instant> verified_at;  // when this process last read the copy back
  std::string fault;                   // not empty: the writer drops the copy for this reason
  bool is_retired = false;             // the writer drops the copy, which is no longer needed
  CopyDelay delay{};

  bool is_to_drop() const { return is_retired || !fault.empty(); }
  bool counts() const { return verified_at && !is_to_drop() && !drive->is_given_up(); }
  std::uint64_t last_index() const { return log->terms().last_index(); }
  // Between its state and its log nothing is missing.
  bool is_continued() const {
    const std::uint64_t index = checkpoint.snapshot.index;
    return log->terms().base_index() <= index && log->terms().last_index() >= index;
  }
};

// `log_directory` is the place of the log in the directory of the copy.
Task<Result<void>> open_log(std::shared_ptr<LogCopy> copy, std::string log_directory,
                            std::uint64_t file_size_bytes);
// Adds what `log` has and the copy lacks, and replaces what differs: same index and term are the
// same entry. `log` is the caller's, which waits for this. NotFound: it does not reach back so far.
Task<Result<void>> catch_up(std::shared_ptr<LogCopy> copy, EntryLog* log, Duration within);

// What a crash left of a state that was not whole yet, or not needed any more.
Task<Result<void>> remove_leftovers(std::shared_ptr<LogCopy> copy);

}  // namespace predastore::raft
