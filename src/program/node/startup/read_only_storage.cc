#include "node/startup/read_only_storage.h"

#include <utility>

#include "kv/overlay_store.h"

namespace predastore::node {
namespace {

class OverlayDrive final : public DriveAccess {
 public:
  OverlayDrive(std::shared_ptr<DriveAccess> inner, std::shared_ptr<FileOverlay> overlay)
      : inner_(std::move(inner)), files_(inner_->files(), std::move(overlay)) {}
  FileSystem& files() override { return files_; }
  Blocking& threads() override { return inner_->threads(); }
  std::shared_ptr<IoMonitor> monitor() override { return inner_->monitor(); }
  std::optional<LateCall> late(Duration at_most) const override { return inner_->late(at_most); }
  Duration waiting() const override { return inner_->waiting(); }
  void give_up() override { inner_->give_up(); }
  Task<void> tend() override { co_return; }

 private:
  std::shared_ptr<DriveAccess> inner_;
  OverlayFiles files_;
};

// Recovery may have renamed or removed the store's directory.
Result<std::unique_ptr<kv::KeyValueStore>> open_overlaid_store(
    const std::shared_ptr<FileOverlay>& overlay, kv::RocksOptions options) {
  options.path = overlay->stored_path(options.path);
  auto stored = kv::open_rocks_read_only(std::move(options));
  if (stored) return kv::open_overlay(*std::move(stored));
  if (stored.error().code == ErrorCode::NotFound) return kv::open_overlay(nullptr);
  return stored;
}

}  // namespace

Environment ReadOnlyStorage::environment() {
  return {host_.loop.executor(), host_.loop.clock(), host_.random, files_, host_.blocking};
}

std::shared_ptr<DriveAccess> ReadOnlyStorage::make_drive() {
  return std::make_shared<OverlayDrive>(host_.make_drive(), overlay_);
}

void ReadOnlyStorage::equip(NodeOptions& options) {
  options.metadata_threads = {&files_, &host_.metadata_blocking};
  options.open_kv = std::bind_front(open_overlaid_store, overlay_);
  options.has_room = [] { return false; };  // access logs would fill the memory with shards
  options.run_repair = false;
  options.root_key.reset();
  options.is_keyring_read_only = true;
  options.config.is_saved_on_drives = false;
  options.config.upkeep.scrub_period_hours = 0;  // spares a failing disk
}

}  // namespace predastore::node
