#include "procedures/recovery/adopt_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "crypto/key_files.h"
#include "drives/saved_files.h"
#include "env/config_files.h"
#include "procedures/node_files.h"
#include "procedures/start/newer_files.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

Error adoption_failure(const char* action, const std::string& path) {
  return make_error(ErrorCode::Io, fmt::format("cannot {} {}: {}", action, path,
                                               std::generic_category().message(errno)));
}

// A key is never overwritten: the operator may have chosen the wrong CA.
std::string free_backup_path(ConfigFiles& disk, const std::string& path) {
  for (int number = 1;; ++number) {
    std::string backup = fmt::format("{}.old{}", path, number);
    if (!disk.exists(backup)) return backup;
  }
}

Result<void> install_adopted_file(ConfigFiles& disk, const AdoptionFiles& files,
                                  const std::string& name, const std::string& text) {
  const std::string path = files.home + "/" + name;
  // The server of the package cannot read these keys, but that of `server DIR` can.
  const bool stays_with_root =
      (name == "ca.key" || name == "operator.key") && !drives::is_home_on_data_disk(files.config);
  if (const auto stored = disk.load(path); stored && *stored == text)
    return stays_with_root ? Result<void>{} : disk.set_owner(path, files.owner);
  FileAccess access = name.ends_with(".pem") ? kPublicFile : kPrivateFile;
  if (!stays_with_root) access.owner = files.owner;
  return disk.replace_with_backup(path, text, access, free_backup_path(disk, path));
}

// Works on descriptors, so that a link cannot redirect it. Omits drive.id and snapshots.
Result<void> reown_tree(const AdoptionFiles& files, int parent, const fs::path& path) {
  const std::string name = parent == AT_FDCWD ? path : path.filename();
  if (name == "drive.id" || name == ".zfs" || name.starts_with(".snapshot")) return {};
  const Descriptor entry{::openat(parent, name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)};
  struct stat status{};
  if (entry.get() < 0 || ::fstat(entry.get(), &status) != 0) return adoption_failure("read", path);
  if (status.st_uid == files.previous_user &&
      ::fchownat(entry.get(), "", files.owner.user, files.owner.group, AT_EMPTY_PATH) != 0)
    return adoption_failure("change the owner of", path);
  if (!S_ISDIR(status.st_mode)) return {};
  std::error_code error;
  for (fs::directory_iterator child{path, error}, end; !error && child != end;
       child.increment(error)) {
    PREDA_CHECK(reown_tree(files, entry.get(), child->path()));
  }
  if (!error) return {};
  return make_error(ErrorCode::Io,
                    fmt::format("cannot read {}: {}", path.string(), error.message()));
}

// The owner of drive.id changes last, because it tells a repeated adoption the previous user.
Result<void> reown_directories(const AdoptionFiles& files) {
  for (const std::string& directory : files.reowned) {
    PREDA_CHECK(reown_tree(files, AT_FDCWD, directory));
    PREDA_CHECK(sync_file_system(directory));
  }
  for (const std::string& directory : files.reowned) {
    if (!drives::load_drive_identity(directory)) continue;
    PREDA_CHECK(host_files().set_owner(directory + "/drive.id", files.owner));
    PREDA_CHECK(sync_file_system(directory));
  }
  return {};
}

Result<void> begin_adoption(ConfigFiles& disk, const AdoptionFiles& files,
                            const std::string& mark) {
  if (disk.exists(mark)) return disk.sync_directory(files.home);
  PREDA_CHECK(disk.create_directories(files.home));
  PREDA_TRY(const std::string other, find_unexpected_entry(disk, files.home));
  if (other.empty()) {
    PREDA_CHECK(disk.set_owner(files.home, files.owner));
  }
  return disk.create(mark, {}, kPrivateFile);
}

}  // namespace

bool is_lost_file(const std::string& path) {
  std::error_code error;
  if (!fs::exists(path, error)) return !error;
  if (!fs::is_regular_file(path, error)) return false;
  const auto text = crypto::load_key_file(path);
  return !text && (text.error().code == ErrorCode::Unauthorized ||
                   text.error().code == ErrorCode::Corruption);
}

// Order of writes: the mark, the owners, the keys (ca.key before ca.pem), the configuration, and
// the removal of the mark.
Result<void> write_adoption(ConfigFiles& disk, const AdoptionFiles& files) {
  const std::string mark = files.home + "/" + kAdoptionMark;
  PREDA_CHECK(begin_adoption(disk, files, mark));
  PREDA_CHECK(reown_directories(files));
  for (const std::string& name : files.obsolete) {
    const std::string path = files.home + "/" + name;
    if (!disk.exists(path)) continue;
    PREDA_CHECK(disk.move(path, free_backup_path(disk, path)));
  }
  for (const auto& [name, text] : files.contents) {
    PREDA_CHECK(install_adopted_file(disk, files, name, text));
  }
  const auto stored = disk.load(files.config.path);
  if (!stored) {
    PREDA_CHECK(install_adopted_file(disk, files, fs::path{files.config.path}.filename(),
                                     files.config_text));
  } else if (*stored != files.config_text) {
    PREDA_CHECK(disk.replace(files.config.path, files.config_text, kPublicFile));
  }
  PREDA_CHECK(disk.remove(files.home + "/" + kUpdateMark));
  return disk.remove(mark);
}

}  // namespace predastore::procedures
