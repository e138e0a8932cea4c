#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "crypto/key_files.h"
#include "drives/share_plan.h"
#include "env/drive_access.h"

namespace predastore::drives {

// Whether the state of the cluster allows encrypted key files.
enum class BundlePolicy : std::uint8_t {
  unknown,
  may_downgrade,
  one_drive_suffices,
  plain_keyrings,  // one drive of the node must yield the keyrings, but must not reveal the CA key
  encrypt,
};

struct SaveTarget {
  DriveId id;  // zero for a directory that is not a drive
  std::string directory;
  std::shared_ptr<DriveAccess> access;
};

// Maintains the shares of the bundle key, and encrypts or decrypts the key files of one node.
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
  bool has_run() const { return has_run_; }
  // Why one drive reveals keys. Empty if none does, or if that is not known yet.
  const std::string& exposure() const { return exposure_; }

  BundlePolicy policy = BundlePolicy::unknown;

 private:
  struct Layout {
    std::vector<ShareHolder> holders;  // the drives, then the home directory
    std::vector<SaveTarget> targets;   // of each holder
    std::vector<std::uint64_t> drive_devices;
    std::size_t device_count = 0;
    bool is_complete = false;
  };
  Task<Layout> load_layout(std::vector<SaveTarget> working, std::size_t drive_count);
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
  std::string handed_over_id_;
  crypto::Secret fresh_key_;  // reused after a failure, so that shares do not accumulate
  std::optional<crypto::KeyHandover> handover_;
  bool encrypts_home_ = false;
  bool has_plain_keyrings_ = false;
  bool has_run_ = false;
};

}  // namespace predastore::drives
