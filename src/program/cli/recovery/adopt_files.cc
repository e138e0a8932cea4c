#include "cli/recovery/adopt_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "cli/demo/demo_layout.h"
#include "cli/drives/start_checks.h"
#include "cli/recovery/adoption.h"
#include "crypto/key_files.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

Error adoption_failure(const char* action, const std::string& path) {
  return make_error(ErrorCode::Io, fmt::format("cannot {} {}: {}", action, path,
                                               std::generic_category().message(errno)));
}

Result<void> set_file_owner(const std::string& path, FileOwner owner) {
  if (::geteuid() != 0 || ::lchown(path.c_str(), owner.user, owner.group) == 0) return {};
  return adoption_failure("change the owner of", path);
}

// A key is never overwritten: the operator may have chosen the wrong CA.
Result<void> set_file_aside(const std::string& path) {
  for (int number = 1;; ++number) {
    const std::string target = fmt::format("{}.old{}", path, number);
    if (::access(target.c_str(), F_OK) == 0) continue;
    if (::rename(path.c_str(), target.c_str()) == 0 || errno == ENOENT) return {};
    return adoption_failure("rename", path);
  }
}

Result<void> install_adopted_file(const AdoptionFiles& files, const std::string& name,
                                  const std::string& text) {
  const std::string path = files.home + "/" + name;
  // The server of the package cannot read these keys, but that of `server DIR` can.
  const bool stays_with_root =
      (name == "ca.key" || name == "operator.key") && !drives::is_home_on_data_disk(files.config);
  if (const auto stored = load_text(path); stored && *stored == text)
    return stays_with_root ? Result<void>{} : set_file_owner(path, files.owner);
  const std::string temporary = path + ".new";
  (void)::unlink(temporary.c_str());
  PREDA_CHECK(write_new_file(temporary, text, !name.ends_with(".pem")));
  if (!stays_with_root) {
    PREDA_CHECK(set_file_owner(temporary, files.owner));
  }
  PREDA_CHECK(set_file_aside(path));
  if (::rename(temporary.c_str(), path.c_str()) != 0) return adoption_failure("write", path);
  return sync_directory(files.home);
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
  const auto sync_disk = [](const std::string& directory) -> Result<void> {
    const Descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (::syncfs(opened.get()) != 0) return adoption_failure("sync", directory);
    return {};
  };
  for (const std::string& directory : files.reowned) {
    PREDA_CHECK(reown_tree(files, AT_FDCWD, directory));
    PREDA_CHECK(sync_disk(directory));
  }
  for (const std::string& directory : files.reowned) {
    if (!drives::load_drive_identity(directory)) continue;
    PREDA_CHECK(set_file_owner(directory + "/drive.id", files.owner));
    PREDA_CHECK(sync_disk(directory));
  }
  return {};
}

Result<void> begin_adoption(const AdoptionFiles& files, const std::string& mark) {
  std::error_code error;
  if (fs::exists(mark, error)) return {};
  if (fs::create_directories(files.home, error))
    fs::permissions(files.home, fs::perms::owner_all, error);
  if (error)
    return make_error(ErrorCode::Io,
                      fmt::format("cannot create {}: {}", files.home, error.message()));
  if (is_unused(files.home)) {
    PREDA_CHECK(set_file_owner(files.home, files.owner));
  }
  PREDA_CHECK(write_new_file(mark, {}, true));
  return sync_directory(files.home);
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
Result<void> adopt(const Adoption& adoption) {
  if (!adoption.is_needed) return {};
  const AdoptionFiles& files = *adoption.files;
  DriveSurvey survey;
  PREDA_CHECK(check_not_running(survey, files.config));
  const std::string mark = files.home + "/" + kAdoptionMark;
  PREDA_CHECK(begin_adoption(files, mark));
  PREDA_CHECK(reown_directories(files));
  for (const std::string& name : files.obsolete) {
    PREDA_CHECK(set_file_aside(files.home + "/" + name));
  }
  for (const auto& [name, text] : files.contents) {
    PREDA_CHECK(install_adopted_file(files, name, text));
  }
  const auto stored = load_text(files.config.path);
  if (!stored) {
    PREDA_CHECK(
        install_adopted_file(files, fs::path{files.config.path}.filename(), files.config_text));
  } else if (*stored != files.config_text) {
    PREDA_CHECK(replace_file(files.config.path, files.config_text));
  }
  if (::unlink(mark.c_str()) != 0) return adoption_failure("delete", mark);
  return sync_directory(files.home);
}

}  // namespace predastore::cli
