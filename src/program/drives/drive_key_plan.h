#pragma once

#include <string>
#include <vector>

#include "crypto/drive_key.h"
#include "crypto/key_bundle.h"

// Decides what drive.key contains in the directories of a node. Accesses no files.
namespace predastore::drives {

struct DriveKeyHolder {
  crypto::DriveKeyFile file{};
  crypto::KeyBundle shares{};
  bool is_home = false;
};

struct DriveKeyGoal {
  std::vector<std::string> public_keys{};  // empty: those of the files stay
  std::string derived_id{};                // of a peer, whose home directory is encrypted too
  bool has_all_drives = true;
  bool locks_home = false;  // as on a peer, only the secret opens the home directory
};

// One file for each holder, or none if neither the goal nor a readable file names a secret. Each
// has all earlier keys. A new key is added to `keys`.
Result<std::vector<crypto::DriveKeyFile>> plan_drive_key(const std::vector<DriveKeyHolder>& holders,
                                                         DriveKeyGoal goal,
                                                         crypto::BundleKeys& keys);

}  // namespace predastore::drives
