#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "crypto/key_bundle.h"

// Decides which shares of the bundle key the directories of a node get. Accesses no files.
namespace predastore::drives {

struct ShareHolder {
  std::string directory{};
  std::size_t slot = 0;  // from 0. The home directory has the slot of a drive on its file system
  crypto::KeyBundle bundle{};
};

struct ShareGoal {
  // None: the key stays, and holders without a share get one.
  std::optional<crypto::Sharing> sharing{};
  crypto::Secret key{};         // derived with Sharing::peers, and otherwise fresh
  std::uint8_t peer_index = 0;  // with Sharing::peers
};

// Each step has one bundle for each holder. A step may start only after all bundles of the previous
// step were synced and read back.
using ShareSteps = std::vector<std::vector<crypto::KeyBundle>>;

// `keys` has seen the bundles of all holders. A share of a key that it lacks is never dropped.
// Sharing::drives requires that no drive is absent.
Result<ShareSteps> plan_shares(const std::vector<ShareHolder>& holders, const ShareGoal& goal,
                               const crypto::BundleKeys& keys);
// A share of the newest key that any holder has activated.
std::optional<crypto::KeyShare> active_share(const std::vector<ShareHolder>& holders,
                                             const crypto::BundleKeys& keys);

}  // namespace predastore::drives
