#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/config.h"
#include "drives/bundle_keeper.h"
#include "drives/saved_files.h"
#include "env/environment.h"
#include "env/periodic_task.h"
#include "env/sync.h"
#include "shard/drives/drive_set.h"

namespace predastore::drives {

// Keeps the drive map, the configuration and the keys current on every working drive, so that the
// node can start without any one of them. Writes only to drives that the node has claimed. Saves at
// the start, on request, and every minute, which picks up edits and renewed certificates. Does
// nothing unless Config::is_saved_on_drives is set.
class NodeSaver final : public PeriodicTask {
 public:
  // `env` has the threads of the data directory. `config` and `drives` outlive this.
  NodeSaver(Environment env, const node::Config& config, shard::DriveSet& drives);

  bool is_enabled() const override { return config_.is_saved_on_drives; }
  // Returns when the drives are current, or after a few seconds if a drive is slow.
  Task<void> save_now();

  void set_policy(BundlePolicy policy);
  void set_public_keys(std::vector<std::string> public_keys, bool locks_home);
  const BundleKeeper& bundle() const { return bundle_; }
  bool trusts_several_cas() const { return trusts_several_cas_; }

  // Called by save_now(), and when the bundle key changes. May be empty.
  std::function<void()> on_drive_change;

 private:
  using Target = SaveTarget;
  Instant next_run(Instant now) override;
  Task<void> update_bundle();
  Task<Result<void>> run_once() override;
  Task<void> save();
  std::vector<Target> targets() const;
  Blocking& threads_of(const Target& target) const;
  Task<std::optional<StartupFiles>> load_files();
  Task<void> erase_from_removed_drives();

  Environment env_;
  const node::Config& config_;
  shard::DriveSet& drives_;
  Signal saved_;
  BundleKeeper bundle_;
  Instant converting_until_{};  // the keyrings follow a new bundle key within this time
  bool trusts_several_cas_ = false;
  std::vector<Target> key_holders_;  // the drives that the last pass saved the keys on
  std::set<std::string> synced_;     // the directories whose last save succeeded
  std::uint64_t requested_ = 1;
  std::uint64_t completed_ = 0;
};

}  // namespace predastore::drives
