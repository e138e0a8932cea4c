#include "drives/saved_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>

#include "crypto/key_files.h"
#include "digest/crc.h"
#include "drives/mount_points.h"
#include "env/config_files.h"
#include "env/no_atime.h"
#include "telemetry/log.h"

namespace predastore::drives {
namespace {

constexpr std::array kKeyFiles = {"ca.pem",        "ca.key",    "operator.pem", "operator.key",
                                  "root_key.toml", "node.pem",  "node.key",     "s3.pem",
                                  "s3.key",        kMembersFile};
constexpr std::array kClusterAccessKeys = {"ca.key", "operator.key", "node.key"};
constexpr std::array kAdministratorSecrets = {"ca.key", "operator.key", "root_key.toml"};

Error errno_failure(const char* action, const std::string& path) {
  const int number = errno;
  return make_error(
      number == ENOENT ? ErrorCode::NotFound : ErrorCode::Io,
      fmt::format("cannot {} {}: {}", action, path, std::generic_category().message(number)));
}

Descriptor open_privately(const std::string& path, int flags) {
  return Descriptor{open_without_atime(path, flags | O_CLOEXEC)};
}

// Unlike a stream, this never mistakes an I/O error for a missing or short file.
Result<std::string> read_exactly(const std::string& path) {
  const Descriptor file = open_privately(path, O_RDONLY);
  if (file.get() < 0) return errno_failure("read", path);
  std::string text;
  std::array<char, 4096> block{};
  for (;;) {
    const ssize_t count = ::read(file.get(), block.data(), block.size());
    if (count == 0) return text;
    if (count < 0 && errno != EINTR) return errno_failure("read", path);
    if (count > 0) text.append(block.data(), static_cast<std::size_t>(count));
  }
}

// Each encryption of a text differs.
bool has_same_plaintext(std::string_view stored, std::string_view text) {
  if (stored == text) return true;
  const auto first = crypto::decrypt_key_file(stored);
  const auto second = crypto::decrypt_key_file(text);
  return first && second && *first == *second;
}

Result<void> remove_key_file(const std::string& path) {
  const PreviousKeyFile previous{path};
  PREDA_CHECK(host_files().remove(path));
  previous.wipe();
  return {};
}

bool has_plaintext_key(const std::string& name, std::string_view stored) {
  if (name == crypto::kDriveKeyFile) return !crypto::decode_drive_key(stored).plain.empty();
  return is_key_file(name) && crypto::key_id_of_file(stored).empty();
}

// Atomic and durable.
Result<void> store_private_file(const std::string& directory, const std::string& name,
                                std::string_view text, bool is_synced = false) {
  const std::string path = directory + "/" + name;
  if (const auto stored = read_exactly(path); !stored || !has_same_plaintext(*stored, text)) {
    std::optional<PreviousKeyFile> previous;
    if (stored && has_plaintext_key(name, *stored)) previous.emplace(path);
    PREDA_CHECK(host_files().replace(path, text, kPrivateFile, Inheritance::none));
    if (previous) previous->wipe();
    return {};
  }
  if (is_synced) return {};
  return host_files().sync_directory(directory);  // an earlier attempt may have failed here
}

// Order of writes: the keys, then the configuration, whose presence marks the set as complete.
Result<void> store_startup_files(const StartupFiles& files, const std::string& directory,
                                 bool is_synced = false) {
  PREDA_CHECK(host_files().create_directory(directory));
  for (const auto& [name, text] : files.contents) {
    if (name == kHomeConfigFile) continue;
    PREDA_CHECK(store_private_file(directory, name, text, is_synced));
  }
  return store_private_file(directory, kHomeConfigFile, files.contents.at(kHomeConfigFile),
                            is_synced);
}

}  // namespace

Result<std::vector<std::string>> remember_path(const std::string& list, const std::string& path) {
  const Result<std::string> stored = read_exactly(list);
  if (!stored && stored.error().code != ErrorCode::NotFound) return stored.error();
  const std::string text = stored ? *stored : "";
  std::vector<std::string> others;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty()) others.push_back(line);
  }
  if (path.empty() || std::erase(others, path) > 0) return others;
  const std::filesystem::path file{list};
  PREDA_CHECK(store_private_file(file.parent_path().string(), file.filename().string(),
                                 text + path + "\n"));
  return others;
}

bool is_saved_config(const std::string& path) {
  return path.ends_with(fmt::format("{}/{}", kSavedDirectory, kHomeConfigFile));
}

bool is_home_on_data_disk(const node::Config& config) {
  const std::string home = std::filesystem::path{absolute_path(config.path)}.parent_path();
  return is_beneath(absolute_path(config.configured_data_dir), home) ||
         std::ranges::any_of(config.drives, [&home](const node::DriveEntry& drive) {
           const std::string directory = absolute_path(drive.directory);
           return is_beneath(directory, home) || is_beneath(home, directory);
         });
}

Result<StartupFiles> load_home_files(const std::string& home) {
  StartupFiles files;
  files.home = home;
  PREDA_TRY(files.contents[kHomeConfigFile], read_exactly(home + "/" + kHomeConfigFile));
  for (const char* const name : kKeyFiles) {
    const std::string path = home + "/" + name;
    if (::access(path.c_str(), R_OK) != 0 && (errno == ENOENT || errno == EACCES)) continue;
    PREDA_TRY(files.contents[name], read_exactly(path));
  }
  return files;
}

Result<StartupFiles> load_saved_files(const std::string& drive) {
  PREDA_TRY(StartupFiles files, load_home_files(drive + kSavedDirectory));
  PREDA_TRY(files.home, read_exactly(drive + kSavedDirectory + "/" + kHomePathFile));
  return files;
}

StartupFiles decrypted(StartupFiles files) {
  for (const auto& [name, stored] : std::exchange(files.contents, {})) {
    const auto text =
        is_key_file(name) ? crypto::decrypt_key_file(stored) : Result<std::string>{stored};
    if (text) files.contents[name] = *text;
  }
  return files;
}

std::uint64_t startup_checksum(const StartupFiles& files) {
  std::string all = files.home;
  for (const auto& [name, text] : files.contents) all.append(name).append(text);
  return digest::crc32(as_bytes(all));
}

Result<void> keep_previous_config(const StartupFiles& files, const std::string& drive) {
  const std::string directory = drive + kSavedDirectory;
  const auto saved = read_exactly(directory + "/" + kHomeConfigFile);
  if (!saved || *saved == files.contents.at(kHomeConfigFile)) return {};
  return store_private_file(directory, kPreviousConfigFile, *saved);
}

Result<void> save_files(StartupFiles files, const std::string& drive, SavedKeys keys,
                        bool is_synced) {
  const std::string directory = drive + kSavedDirectory;
  if (!keys.has_cluster_access) {
    for (const char* const name : kClusterAccessKeys) {
      if (files.contents.erase(name) == 0) continue;
      PREDA_CHECK(remove_key_file(directory + "/" + name));
    }
  }
  if (!keys.has_any)
    std::erase_if(files.contents, [](const auto& file) { return is_key_file(file.first); });
  for (auto& [name, text] : files.contents) {
    if (!is_key_file(name)) continue;
    PREDA_TRY(text, crypto::encrypt_key_file(text, keys.bundle_key_id));
  }
  PREDA_CHECK(
      host_files().create_directory(std::filesystem::path{directory}.parent_path().string()));
  PREDA_CHECK(store_startup_files(files, directory, is_synced));
  return store_private_file(directory, kHomePathFile, files.home, is_synced);
}

Result<void> restore_files(const StartupFiles& files) {
  for (const auto& [name, text] : files.contents) {
    const std::string path = files.home + "/" + name;
    if (const auto stored = read_exactly(path); stored && !has_same_plaintext(*stored, text))
      return make_error(ErrorCode::AlreadyExists, path + " differs from the saved file");
  }
  PREDA_CHECK(host_files().create_directories(files.home));
  return store_startup_files(files, files.home);
}

Result<void> delete_withdrawn_secrets(const StartupFiles& files, const std::string& drive) {
  for (const char* const name : kAdministratorSecrets) {
    if (files.contents.contains(name)) continue;
    PREDA_CHECK(remove_key_file(drive + kSavedDirectory + "/" + name));
  }
  return {};
}

Result<void> rewrite_file(const std::string& path, const std::string& expected,
                          const std::string& text) {
  if (text == expected) return {};
  Result<void> written = host_files().edit(path, expected, text);
  if (written || written.error().code != ErrorCode::Io) return written;
  return make_error(
      ErrorCode::Unsupported,
      written.error().detail +
          ". Run the command on the node's machine, as a user who can write that file");
}

PreviousKeyFile::PreviousKeyFile(const std::string& path)
    : path_(path), file_(open_privately(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK)) {}

void PreviousKeyFile::wipe() const {
  struct stat status{};
  if (::fstat(file_.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink > 0) return;
  const std::string zeros(static_cast<std::size_t>(status.st_size), '\0');
  if (const Result<void> wiped = write_and_sync(file_.get(), zeros); !wiped)
    telemetry::log_warn("failed to overwrite a previous key file",
                        {{"path", path_}, {"error", wiped.error().detail}});
}

Result<void> erase_saved_keys(const std::string& drive) {
  const std::string directory = drive + kSavedDirectory;
  std::error_code error;
  for (const std::string& name : list_without_atime(directory, error)) {
    if (!is_key_file(name) && name != node::kKeyringFile && name != node::kSealingFile) continue;
    PREDA_CHECK(remove_key_file(fmt::format("{}/{}", directory, name)));
  }
  return {};
}

bool is_key_file(const std::string& name) {
  const std::string original = name.substr(0, name.find(".old"));
  return !name.ends_with(".new") && std::ranges::count(kKeyFiles, original) > 0 &&
         (original.ends_with(".key") || original == "root_key.toml");
}

// Order of writes: the new file is synced, read back and renamed, the directory is synced, and then
// the blocks of the plaintext are overwritten.
Result<void> convert_key_file(const std::string& path, const std::string& key_id) {
  const auto stored = read_exactly(path);
  if (stored) (void)host_files().discard_temporary(path);  // it may contain plaintext
  if (!stored || crypto::key_id_of_file(*stored) == key_id) return {};
  const auto text = crypto::decrypt_key_file(*stored);
  if (!text) return {};
  PREDA_TRY(const std::string converted, crypto::encrypt_key_file(*text, key_id));
  PREDA_ASSERT(has_same_plaintext(converted, *stored));
  if (*text != *stored) return rewrite_file(path, *stored, converted);

  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) ||
      status.st_uid != ::geteuid() || (status.st_mode & S_IWUSR) == 0 ||
      ::access(path.c_str(), W_OK) != 0)
    return {};
  const PreviousKeyFile previous{path};
  PREDA_CHECK(rewrite_file(path, *stored, converted));
  previous.wipe();
  return {};
}

Result<void> store_bundle(const crypto::KeyBundle& bundle, const std::string& directory) {
  PREDA_CHECK(
      host_files().create_directory(std::filesystem::path{directory}.parent_path().string()));
  PREDA_CHECK(host_files().create_directory(directory));
  return store_private_file(directory, crypto::kBundleFile, crypto::encode_bundle(bundle));
}

Result<void> store_drive_key(const crypto::DriveKeyFile& file, const std::string& directory) {
  PREDA_CHECK(
      host_files().create_directory(std::filesystem::path{directory}.parent_path().string()));
  PREDA_CHECK(host_files().create_directory(directory));
  const auto old = read_exactly(directory + "/" + crypto::kDriveKeyFile);
  if (!old && old.error().code != ErrorCode::NotFound) return old.error();
  const crypto::DriveKeyFile previous = crypto::decode_drive_key(old ? *old : "");
  for (const char* const name : {node::kKeyringFile, node::kSealingFile}) {
    const std::string path = directory + "/" + name;
    const auto stored = read_exactly(path);
    const std::string id = crypto::key_id_of_file(stored ? *stored : "");
    if (std::ranges::count(previous.all_ids, id) == 0 || crypto::process_bundle_keys().find(id))
      continue;
    PREDA_CHECK(host_files().move(path, path + ".locked-" + id));
  }
  return store_private_file(directory, crypto::kDriveKeyFile, crypto::encode_drive_key(file));
}

Result<void> erase_shares(const std::string& directory) {
  const std::string path = directory + "/" + crypto::kBundleFile;
  const auto stored = read_exactly(path);
  if (!stored) return {};
  const crypto::DriveKeyFile file = crypto::load_drive_key(directory);
  if (const auto bundle = crypto::decode_bundle(*stored)) {
    for (const crypto::KeyShare& share : bundle->shares) {
      if (std::ranges::count(file.all_ids, share.key_id) == 0) return {};
    }
  }
  return remove_key_file(path);
}

Result<void> check_still_at(const DriveId& id, const std::string& directory) {
  if (id == DriveId{}) return {};
  const auto identity = load_drive_identity(directory);
  if (identity && identity->drive == id) return {};
  return make_error(ErrorCode::Io, "drive.id is unreadable or names another drive");
}

std::optional<shard::DriveIdentity> load_drive_identity(const std::string& directory) {
  const auto text = read_exactly(directory + "/drive.id");
  if (!text) return std::nullopt;
  auto identity = shard::decode_drive_identity(*text);
  if (!identity) return std::nullopt;
  return *std::move(identity);
}

std::optional<shard::DriveMap> load_drive_map(const std::string& directory) {
  const auto text = read_exactly(directory + "/" + shard::kDriveMapFile);
  if (!text) return std::nullopt;
  auto map = shard::decode_drive_map(*text);
  if (!map) return std::nullopt;
  return *std::move(map);
}

Result<void> store_drive_map(const shard::DriveMap& map, const std::string& directory,
                             bool is_synced) {
  return store_private_file(directory, shard::kDriveMapFile, shard::encode_drive_map(map),
                            is_synced);
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  std::string result = std::filesystem::absolute(path, error).lexically_normal().string();
  if (error) return path;
  while (result.size() > 1 && result.back() == '/') result.pop_back();
  return result;
}

std::string resolved_path(const std::string& path) {
  std::error_code error;
  const auto resolved = std::filesystem::weakly_canonical(absolute_path(path), error);
  return absolute_path(error ? path : resolved.string());
}

}  // namespace predastore::drives
