#pragma once

#include <memory>
#include <optional>

#include "env/blocking.h"
#include "env/clock.h"
#include "env/file.h"
#include "env/io_monitor.h"

namespace predastore {

// What one drive of a node has for itself, so that when it hangs nothing else waits for it. Used on
// the loop.
class DriveAccess {
 public:
  virtual ~DriveAccess() = default;
  virtual FileSystem& files() = 0;
  virtual Blocking& threads() = 0;
  virtual std::shared_ptr<IoMonitor> monitor() = 0;  // for its index; may be none
  // A call that took longer than it may, and `at_most`; none: the drive answers.
  virtual std::optional<LateCall> late(Duration at_most) const = 0;
  // For how long it has owed its oldest answer.
  virtual Duration waiting() const = 0;
  // Every call that is under way, or comes later, ends in Unavailable. For good.
  virtual void give_up() = 0;
  // Looks after the space that is kept for a full file system; every few seconds.
  virtual Task<void> tend() = 0;
};

}  // namespace predastore
