// The part of Node that watches the disk of its data directory.
#include <algorithm>
#include <string>
#include <utility>

#include "node/node.h"
#include "node/node_parts.h"
#include "telemetry/log.h"

namespace predastore::node {
namespace {

constexpr Duration kDataDiskInterval = 5s;
constexpr int kDataDiskFailuresMax = 3;  // consecutive ones
constexpr Duration kReplacedDiskInterval = 15s;
constexpr std::string_view kCopyOnDrive = "/metadata/copy/meta";

// An error means that the disk has failed or is gone. Writes nothing while the disk seems to work,
// so that it can sleep, and nothing beneath a bare mount point.
Task<Result<void>> probe_data_disk(FileSystem* files, const Config* config, bool is_doubtful) {
  const FileMode reading;
  const auto listed = co_await files->open(drive_list_of(*config), reading);
  if (listed && !is_doubtful) co_return Result<void>{};
  const auto names = co_await files->list(meta_directory(*config));
  if (!names && names.error().code == ErrorCode::NotFound) co_return names.error();
  const std::string path = config->data_dir + "/disk.probe";
  Result<void> written = co_await write_file_durably(*files, path, Buffer::copy_of(path));
  (void)co_await files->remove(path);
  if (!written && written.error().code == ErrorCode::Io) co_return written;
  co_return Result<void>{};
}

// For a fault in a directory that the node has left by a failover. A data directory keeps its own
// record of the fault. A drive's copy may be created again, so the drive's identity counts there.
Task<bool> is_disk_replaced(FileSystem* files, meta::MetadataDamage fault) {
  const bool is_on_drive = fault.directory.ends_with(kCopyOnDrive);
  std::string path = fault.directory + "/state.fault";
  if (is_on_drive)
    path = fault.directory.substr(0, fault.directory.size() - kCopyOnDrive.size()) + "/drive.id";
  const auto times = co_await load_file_times(*files, std::move(path));
  if (!times) co_return !is_on_drive && times.error().code == ErrorCode::NotFound;
  co_return is_on_drive && times->created_ms > fault.found_ms;
}

}  // namespace

// The process holds the data directory open, so only its exit lets an operator unmount the disk.
Task<void> Node::watch_data_disk() {
  int failures = 0;
  while (!parts_->stopping.is_stopping()) {
    const cluster::NodeStatus own = status();
    const bool is_doubtful = failures > 0 || !own.replica.failure.empty() ||
                             std::ranges::any_of(own.drives, &shard::DriveInfo::has_data_directory);
    const Result<void> probed =
        co_await probe_data_disk(&metadata_env_.files, &config(), is_doubtful);
    failures = probed ? 0 : failures + 1;
    if (failures >= kDataDiskFailuresMax && !parts_->stopping.is_stopping()) {
      const std::string reason = probed.error().detail;
      if (options_.copies && options_.copies->has_standby())
        (void)co_await options_.copies->leave(reason);
      options_.on_data_disk_failed(reason);
      co_return;
    }
    (void)co_await parts_->stopping.sleep_for(kDataDiskInterval);
  }
}

// Uses the shared threads: the old disk may hang, and the metadata's threads must not.
Task<void> Node::forget_faults_of_replaced_disks() {
  meta::DamageRecord& record = parts_->state_machine->damage_record();
  while (!parts_->stopping.is_stopping()) {
    const std::optional<meta::MetadataDamage> fault = record.recent_fault();
    if (fault && fault->directory != meta_directory(config())) {
      const bool is_replaced = co_await is_disk_replaced(&env_.files, *fault);
      if (is_replaced) co_await record.forget_fault(fault->found_ms);
    }
    (void)co_await parts_->stopping.sleep_for(kReplacedDiskInterval);
  }
}

}  // namespace predastore::node
