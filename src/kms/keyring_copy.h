#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "env/drive_access.h"
#include "env/file.h"
#include "kms/keyring_file.h"

namespace predastore::kms {

struct KeyringLocation {
  enum class Role : std::uint8_t {
    writable,
    read_only,
    former,  // gets no new keys, but retired keys are erased
  };
  std::string path;
  Role role = Role::writable;
  FileSystem* files = nullptr;
  // Unless empty, the copy is written only while this file exists. That keeps keys out of an empty
  // mount point or a replaced drive.
  std::string anchor{};
  std::string drive{};  // the directory of the drive that this is on; may be empty
  std::shared_ptr<DriveAccess> access{};  // owns `files`; may be null
};

// One keyring file of a node. A file that cannot be read, is damaged, or belongs to another cluster
// is never written.
class KeyringCopy {
 public:
  KeyringCopy(KeyringLocation location, ClusterId cluster)
      : location_(std::move(location)), cluster_(cluster) {}

  Task<void> load();
  // After load(). Adds `keys` and erases the keys with the `retired` ids, as far as the role
  // allows. All other keys stay. `writer` separates the temporary files of nodes that share a path.
  Task<void> update(Keyring keys, std::set<std::string> retired, NodeId writer);

  const KeyringLocation& location() const { return location_; }
  const Keyring& stored() const { return stored_; }
  const std::string& problem() const { return problem_; }  // a sentence; empty if there is none

 private:
  Task<Result<void>> write(crypto::Secret text, NodeId writer);

  KeyringLocation location_;
  ClusterId cluster_;
  Keyring stored_;
  std::string problem_;
};

}  // namespace predastore::kms
