#pragma once

#include <boost/describe/class.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crypto/recovery_secret.h"

// A drive key encrypts the key files on the drives of one node. See
// docs/internals/formats/recovery_kit.md.
namespace predastore::crypto {

inline constexpr const char* kDriveKeyFile = "drive.key";
inline constexpr const char* kDriveKeyContext = "predastore drive key";

struct DriveKeyFile {
  std::string key_id{};                    // of the current key; empty: there is no file
  std::vector<std::string> all_ids{};      // also the earlier keys, for a drive that was absent
  std::vector<std::string> public_keys{};  // of the secrets that open this file
  std::vector<std::string> wrapped{};      // all keys, once for each secret
  std::vector<std::string> locked{};       // `wrapped` of files that the node could not open
  std::string plain{};                     // all keys in Base64; only next to the configuration
  std::string home{};
  std::string server_path{};   // see KeyHandover
  bool awaits_drives = false;  // a drive has been absent since the key was created
  // The home directory has no `plain`, because the node gets the secret from a variable.
  std::optional<bool> locks_home{};
  friend bool operator==(const DriveKeyFile&, const DriveKeyFile&) = default;
};
BOOST_DESCRIBE_STRUCT(DriveKeyFile, (),
                      (key_id, all_ids, public_keys, wrapped, locked, plain, home, server_path,
                       awaits_drives, locks_home))

// A line with the format's name and a checksum, and then the body.
std::string with_checksum(std::string_view format, const std::string& body);
Result<std::string> checked_body(std::string_view format, std::string_view text);  // Corruption

std::string encode_drive_key(const DriveKeyFile& file);
DriveKeyFile decode_drive_key(std::string_view text);  // empty if it is damaged
std::vector<Secret> open_drive_key(const DriveKeyFile& file,
                                   const std::vector<RecoveryKey>& secrets);

}  // namespace predastore::crypto
