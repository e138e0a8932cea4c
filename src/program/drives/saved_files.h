#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"
#include "crypto/drive_key.h"
#include "crypto/key_bundle.h"
#include "env/open_path.h"
#include "shard/drives/drive_identity.h"

// The files that a node needs to start, and their copies on its drives. The home directory of a
// node is the one that contains its predastore.toml. File access is blocking.
namespace predastore::drives {

inline constexpr const char* kHomeConfigFile = "predastore.toml";
inline constexpr const char* kPreviousConfigFile = "predastore.toml.previous";
inline constexpr const char* kMembersFile = "predastore.toml.members";
inline constexpr const char* kHomePathFile = "home";              // only among the saved files
inline constexpr const char* kSavedDirectory = "/metadata/node";  // beneath a drive

struct StartupFiles {
  std::string home;
  std::map<std::string, std::string> contents;  // by file name; includes kHomeConfigFile
};

// Whether the path names the copy on a drive: the node runs without its home directory.
bool is_saved_config(const std::string& path);

// True with `server DIR`, where the node must start without the disk of its home directory.
bool is_home_on_data_disk(const node::Config& config);

// The private keys that a node's drives get.
struct SavedKeys {
  bool has_any = true;
  bool has_cluster_access = true;  // false also deletes earlier copies of these keys
  std::string bundle_key_id{};     // empty: they are saved in plaintext
};

// NotFound if the directory has no configuration, Io if it cannot be read. Keys that this user has
// no permission to read are left out, and encrypted keys stay encrypted.
Result<StartupFiles> load_home_files(const std::string& home);
Result<StartupFiles> load_saved_files(const std::string& drive);

// Omits the files whose bundle key this process lacks.
StartupFiles decrypted(StartupFiles files);

std::uint64_t startup_checksum(const StartupFiles& files);  // for DriveMap::files_checksum

// Copies a saved configuration that differs from `files`: a rollback can look like an edit.
Result<void> keep_previous_config(const StartupFiles& files, const std::string& drive);

// Both write only the files that differ, and can be repeated after a crash. A restore never
// overwrites a file.
// `is_synced`: the last call succeeded, so unchanged files need no sync, which would wake a disk.
Result<void> save_files(StartupFiles files, const std::string& drive, SavedKeys keys = {},
                        bool is_synced = false);
Result<void> restore_files(const StartupFiles& files);
// Deletes the administrator's secrets from the drive if `files` no longer includes them.
Result<void> delete_withdrawn_secrets(const StartupFiles& files, const std::string& drive);

// Replaces the contents atomically and durably, and preserves owner and mode. Conflict if the file
// no longer contains `expected`. Unsupported if this process cannot replace it.
Result<void> rewrite_file(const std::string& path, const std::string& expected,
                          const std::string& text);

// Keeps a file with keys open while it is replaced or deleted, so that its contents do not stay in
// free blocks.
class PreviousKeyFile {
 public:
  explicit PreviousKeyFile(const std::string& path);
  // Call it when the change is durable. Skips a symbolic link, and a file that still has a name,
  // as in a backup of hard links. Logs a failure: the change itself has succeeded.
  void wipe() const;

 private:
  std::string path_;
  Descriptor file_;
};

// Deletes and wipes the keys and keyrings among the saved files of a drive.
Result<void> erase_saved_keys(const std::string& drive);

// A private key or the first access key, also one that an adoption has set aside.
bool is_key_file(const std::string& name);
// Encrypts the file with this bundle key, or decrypts it if the id is empty. Does not encrypt a
// link or a file that the operator maintains, and skips a file whose key is unknown.
Result<void> convert_key_file(const std::string& path, const std::string& key_id);
// Durable and read back.
Result<void> store_bundle(const crypto::KeyBundle& bundle, const std::string& directory);
// The same. Renames the keyrings that need a key of the previous file which this process lacks.
Result<void> store_drive_key(const crypto::DriveKeyFile& file, const std::string& directory);
// Overwrites and deletes the shares, if drive.key in that directory has all their keys.
Result<void> erase_shares(const std::string& directory);

// Io unless the drive is mounted there. A zero id stands for any directory.
Result<void> check_still_at(const DriveId& id, const std::string& directory);

// Durably adds `path`, unless it is empty, to the lines of the file `list`. Returns the other
// lines.
Result<std::vector<std::string>> remember_path(const std::string& list, const std::string& path);

// None if the file is missing, unreadable or damaged.
std::optional<shard::DriveIdentity> load_drive_identity(const std::string& directory);
std::optional<shard::DriveMap> load_drive_map(const std::string& directory);
Result<void> store_drive_map(const shard::DriveMap& map, const std::string& directory,
                             bool is_synced = false);

std::string absolute_path(const std::string& path);  // normal, without a trailing slash
std::string resolved_path(const std::string& path);  // also follows the links that are readable

}  // namespace predastore::drives
