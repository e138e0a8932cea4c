#pragma once

#include <memory>

#include "env/host.h"
#include "env/overlay_files.h"
#include "node/node.h"

namespace predastore::node {

// The storage of a single node whose file system is read-only (docs/internals/drives.md). The node
// recovers as after a crash, but in memory, so its next start finds the disks unchanged.
class ReadOnlyStorage {
 public:
  explicit ReadOnlyStorage(ProductionHost& host) : host_(host) {}

  Environment environment();
  std::shared_ptr<DriveAccess> make_drive();
  void equip(NodeOptions& options);  // this outlives the node

 private:
  ProductionHost& host_;
  std::shared_ptr<FileOverlay> overlay_ = std::make_shared<FileOverlay>();
  OverlayFiles files_{host_.files, overlay_};
};

}  // namespace predastore::node
