#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kms/recovery/kit.h"
#include "kms/sealing/sealing_keys.h"

namespace predastore::kms {

struct SecretConfirmation {
  std::string public_key{};
  std::string expected{};              // the public key that is current; empty if there is none
  std::optional<KitItem> authority{};  // if the server cannot read ca.key
  bool is_forced = false;              // even if the new kit lacks keys that the old one has
  std::optional<std::string> local_file{};  // of a new secret; see RecoveryRecord
  bool is_saved = false;                    // ends that state of the current secret
};

// Keeps the recovery kit complete in the metadata and in the files of one node. Used on the home
// loop.
class KitKeeper final : public PeriodicTask {
 public:
  // The references outlive this.
  struct Parts {
    ClusterId cluster;
    NodeId self;
    meta::MetaService& meta;
    KeyringProvider& keyring;
    SealingKeys& sealing;
    std::string ca_file;
    std::string peer_public_key;  // of the cluster secret, which the start has verified
    std::function<std::vector<KeyringLocation>()> locations;
    std::function<void()> on_refresh;          // kit() and is_new_cluster() are current
    std::function<std::string()> drive_state;  // for settings::kRecoveryNode; empty: in transition
  };
  KitKeeper(Environment env, Parts parts);

  // Returns when the kit in the metadata has all keys of this node.
  Task<Result<void>> update(Instant deadline);
  // Makes a secret current. Can be repeated. Conflict if `expected` is outdated, or if keys would
  // be lost.
  Task<Result<void>> confirm(SecretConfirmation request, Instant deadline);
  Task<Result<RecoveryKit>> fetch_kit(Instant deadline);
  Task<std::string> load_ca_certificate();  // empty if it is unreadable

  // As of the last update.
  const RecoveryKit& kit() const { return kit_; }
  bool covers(const std::string& key_id) const { return kit_.has(key_id); }
  // Whether 0.7.0 or later created the cluster. None: not known yet.
  std::optional<bool> is_new_cluster() const { return is_new_cluster_; }
  const std::string& problem() const { return problem_; }

 private:
  struct KitCopy {
    KeyringLocation location;
    RecoveryKit kit{};
    std::optional<Error> error{};  // an unreadable file is not replaced
  };
  struct KeyIds {
    std::set<std::string> needed{};
    std::set<std::string> retired{};
  };

  Task<Result<void>> run_once() override;
  Instant next_run(Instant now) override;
  Task<Result<void>> refresh(Instant deadline);
  Task<Result<void>> replace_secret(SecretConfirmation request, Instant deadline);
  Task<Result<KeyIds>> fetch_key_ids(Instant deadline);
  Task<Result<void>> add_own_keys(RecoveryKit* kit, const KeyIds* ids);
  void restore_keys(const RecoveryKit& kit);
  Task<Result<void>> publish(RecoveryKit stored, RecoveryKit wanted, Instant deadline);
  Task<Result<void>> erase_obsolete(const KeyIds* ids, Instant deadline);
  Task<Result<void>> report_progress(Instant deadline);
  Task<std::vector<KitCopy>> load_copies();
  Task<Result<void>> store_copy(KitCopy copy, const KeyIds* ids);

  Environment env_;
  Parts parts_;
  Semaphore lock_;
  RecoveryKit kit_;
  std::optional<bool> is_new_cluster_;
  std::string problem_;
  std::set<std::string> synced_paths_;
  int quick_runs_ = 0;
};

}  // namespace predastore::kms
