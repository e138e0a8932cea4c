// Connects a node to the metadata journal in journal/.
#include "journal/journal.h"
#include "node/node.h"
#include "node/node_parts.h"

namespace predastore::node {

std::vector<journal::LocalDrive> Node::Parts::journal_drives() const {
  std::vector<journal::LocalDrive> all;
  for (const shard::DriveInfo& drive : drives->drives()) {
    const std::shared_ptr<DriveAccess> access = drives->access_of(drive.id);
    const bool hangs = access && access->waiting() > shard::kHangsAfter;
    const journal::DriveReport report{.id = shard::short_id(drive.id).value(),
                                      .place = drive.place,
                                      .capacity_bytes = drive.status.capacity_bytes,
                                      .is_leaving = drive.is_leaving,
                                      .is_near_full = drive.state == shard::DriveState::near_full,
                                      .is_full = drive.state == shard::DriveState::full};
    all.push_back(
        {report, drive.directory, access, drive.state != shard::DriveState::failed && !hangs});
  }
  return all;
}

void Node::open_journal() {
  const journal::Journal::Parts parts{
      .cluster = config().cluster_id,
      .self = config().node_id,
      .meta = meta(),
      .state = state(),
      .replica = replica(),
      .backups = backups(),
      .keys = key_manager(),
      .client = parts_->client,
      .store = parts_->fragments,
      .default_scheme = [this] { return rs(); },
      .has_metadata = [this] { return members().group_id() != 0 || registry().was_read(); },
      .has_clients = [this] { return parts_->heal_peers->load().in_flight > 0; },
      .checkpoint_interval = options_.checkpoint_interval};
  parts_->metadata_journal = std::make_unique<journal::Journal>(env_, parts);
  parts_->metadata_journal->attach(parts_->server);
}

}  // namespace predastore::node
