#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/config.h"
#include "crypto/key_files.h"
#include "drives/drive_key_plan.h"
#include "drives/share_plan.h"
#include "env/drive_access.h"

namespace predastore::drives {

// Whether a cluster without a recovery secret uses key shares. Only older clusters do.
enum class BundlePolicy : std::uint8_t {
  unknown,
  awaits_secret,
  one_drive_suffices,
  encrypt,
};

struct SaveTarget {
  DriveId id;  // zero for a directory that is not a drive
  std::string directory;
  std::shared_ptr<DriveAccess> access;
};

// Maintains the drive key or the shares, and encrypts or decrypts the key files of one node.
// Keyrings are converted by their owners, which use key_id_for(). Used on one loop.
class BundleKeeper {
 public:
  // `threads` access the home directory. They and `config` outlive this.
  BundleKeeper(Blocking& threads, const node::Config& config);

  // `working` are some of the node's `drive_count` drives. Calls must not overlap.
  Task<void> update(std::vector<SaveTarget> working, std::size_t drive_count);

  // For the key files on the drives. Empty: plaintext.
  const std::string& key_id() const { return key_id_; }
  std::string key_id_for(const std::string& path) const;
  // Whether one drive must yield the master keys and access keys, even if key_id() is set.
  bool has_plain_keyrings() const { return has_plain_keyrings_; }
  // Whether the key files may be converted to key_id().
  bool has_run() const { return has_run_; }
  bool has_drive_key() const { return has_drive_key_; }
  // Whether the key files next to the configuration are encrypted too.
  bool has_encrypted_home() const { return !key_id_.empty() && encrypts_home(); }
  // The drives must get no plaintext, but the node cannot encrypt yet.
  bool withholds_keys() const;
  bool is_protected_by(const std::string& public_key) const;
  // Why one drive reveals keys. Empty if none does, or if that is not known yet.
  const std::string& exposure() const { return exposure_; }

  BundlePolicy policy = BundlePolicy::unknown;
  std::vector<std::string> public_keys;  // of the recovery secrets; they override the policy
  bool locks_home = false;  // the node's next start gets one of these secrets from a variable

 private:
  struct Layout {
    std::vector<ShareHolder> holders;          // the drives, then the home directory
    std::vector<SaveTarget> targets;           // of each holder
    std::vector<DriveKeyHolder> drive_keys;    // likewise
    std::vector<std::uint64_t> drive_devices;  // disks
    std::optional<std::uint64_t> home_device;
    std::size_t device_count = 0;  // of file systems
    bool is_complete = false;
  };
  Task<Layout> load_layout(std::vector<SaveTarget> working, std::size_t drive_count);
  Task<Result<void>> update_drive_key(const Layout* layout);
  Task<Result<void>> store_drive_keys(const Layout* layout,
                                      std::vector<crypto::DriveKeyFile> files);
  Task<void> update_shares(Layout* layout);
  Task<Result<void>> check_configured_files(const Layout* layout);
  void hand_over(const std::string& id);
  bool uses_secret() const { return has_drive_key_ || !public_keys.empty(); }
  bool encrypts_home() const;
  Result<ShareGoal> choose_goal(const Layout& layout);
  Task<Result<void>> store_shares(Layout* layout);
  Task<Result<void>> convert_files(const Layout* layout);
  std::string layout_problem(const Layout& layout) const;
  Blocking& threads_of(const SaveTarget& target) const;

  Blocking& threads_;
  const node::Config& config_;
  std::string home_;
  std::string resolved_home_;
  std::string key_id_;
  std::string exposure_;
  std::set<std::string> handed_over_ids_;
  std::set<std::string> synced_directories_;  // whose drive.key this process has stored
  std::vector<std::string> protecting_keys_;
  crypto::Secret fresh_key_;  // reused after a failure, so that shares do not accumulate
  std::optional<crypto::KeyHandover> handover_;
  bool encrypts_home_ = false;   // with shares
  bool is_home_locked_ = false;  // with a drive key
  bool has_plain_keyrings_ = false;
  bool has_run_ = false;
  bool has_drive_key_ = false;
  bool has_seen_drive_key_ = false;
};

}  // namespace predastore::drives
