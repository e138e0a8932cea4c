#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "env/drive_access.h"
#include "env/environment.h"
#include "env/sync.h"
#include "journal/storage/messages.h"

namespace predastore::journal {

inline constexpr const char* kJournalDirectory = "/journal";  // on each drive

struct LocalDrive {
  DriveReport report{};
  std::string directory{};
  std::shared_ptr<DriveAccess> access{};  // null: the files of the environment
  bool is_working = true;
};

// The journal files on the drives of this node. Used on one loop.
class FragmentStore {
 public:
  FragmentStore(Environment env, std::function<std::vector<LocalDrive>()> drives)
      : env_(env), drives_(std::move(drives)) {}

  // Every type except journal_health. Unavailable if the drive does not work.
  Task<Result<Response>> execute(rpc::MessageType type, Request request, Instant deadline);
  // Proves that the cluster exists, even if it has only inline objects.
  Task<bool> has_fragments();
  // Marks files as damaged in listings, so that the leader replaces them. They stay until then: a
  // restore must not mistake a damaged journal for a shorter one. True once all have been listed.
  bool report_damage(ShortDriveId drive, const std::set<std::string>& names);

 private:
  struct DamagedFiles {
    std::set<std::string> names;  // may include removed files
    bool is_listed = true;
  };

  FileSystem& files_of(const LocalDrive& drive) const;
  Task<Result<Response>> list(LocalDrive drive, std::string after);
  Task<Result<Response>> fetch(LocalDrive drive, std::string name);
  Task<Result<Response>> store(LocalDrive drive, Request request, Instant deadline);
  Task<Result<Response>> remove(LocalDrive drive, std::vector<std::string> names);

  Environment env_;
  std::function<std::vector<LocalDrive>()> drives_;
  std::map<std::uint64_t, DamagedFiles> damaged_;   // by drive
  std::map<std::uint64_t, Semaphore> write_locks_;  // by drive, for its temporary file
};

}  // namespace predastore::journal
