#include "cluster/health/node_status.h"

#include <algorithm>
#include <chrono>

#include "model/wire.h"

namespace predastore::cluster {

namespace {

constexpr std::size_t kVersionMaxBytes = 64;
constexpr std::size_t kFailureMaxBytes = 1024;
constexpr std::size_t kClonesMax = 32;
constexpr std::size_t kPlaceMaxBytes = 4096;

void replica_fields(auto& io, auto& replica) {
  NodeId leader = replica.leader.value_or(NodeId{});
  io(replica.role, leader, replica.term, replica.commit_index, replica.applied_index);
  io.check(replica.role <= raft::ReplicaRole::leader);
  if (leader != NodeId{}) io.set(replica.leader, leader);
}

void total_fields(auto& io, auto& drive) {
  io(drive.is_available, drive.was_rebuilt, drive.capacity_bytes, drive.used_bytes,
     drive.queued_bytes, drive.shard_file_count, drive.durable_sequence, drive.damage_count,
     drive.group_count, drive.sync_count, drive.written_bytes, drive.read_bytes,
     drive.abandoned_file_count);
}

void drive_fields(auto& io, auto& info) {
  using shard::DriveState;
  io(info.id);
  io.text(info.place, kPlaceMaxBytes);
  // Older releases must treat a rebuilding drive as failed. rebuild_fields() corrects the state.
  DriveState state = info.state == DriveState::rebuilding ? DriveState::failed : info.state;
  io(state, info.is_unreconciled);
  io.check(state <= DriveState::failed);
  io.set(info.state, state);
  io.set(info.status.is_available, state != DriveState::failed);
  io.text(info.problem, kFailureMaxBytes);
  auto& drive = info.status;
  io(drive.capacity_bytes, drive.used_bytes, drive.live_bytes, drive.durable_sequence,
     drive.damage_count, drive.abandoned_file_count, drive.read_error_count,
     drive.write_error_count);
}

void upkeep_fields(auto& io, auto& upkeep) {
  auto& sweep = upkeep.sweep;
  auto& reconcile = upkeep.reconcile;
  io(sweep.removed, sweep.removed_bytes, sweep.passes, sweep.is_off, reconcile.passes,
     reconcile.is_running, reconcile.chunks_compared, reconcile.chunks_expected,
     reconcile.shards_missing, upkeep.drives_rolled_back);
}

void rebuild_fields(auto& io, auto& info) {
  bool is_rebuilding = info.state == shard::DriveState::rebuilding;
  io(info.is_given_up, is_rebuilding, info.rebuild.files_done, info.rebuild.files_total);
  if (is_rebuilding) io.set(info.state, shard::DriveState::rebuilding);
}

void heal_fields(auto& io, auto& heal, auto& node_digest) {
  auto& progress = heal.progress;
  io(heal.chunks_repaired, heal.bytes_repaired, heal.clients.in_flight, heal.clients.late,
     node_digest, progress.is_leading);
  if (!progress.is_leading) return;
  io(progress.is_paused, progress.elapsed_ms, progress.chunks_done, progress.bytes_done,
     progress.chunks_left, progress.bytes_left, progress.chunks_waiting,
     progress.chunks_unrepairable, progress.bytes_per_second, progress.limit_bytes_per_second);
  for (auto& count : progress.chunks_by_redundancy) io(count);
  io.truncated_list(progress.damaged, wire::Count32{repair::kDamagedChunksMax}, [&](auto& chunk) {
    io(chunk.object_id, chunk.chunk_index, chunk.shards_good, chunk.shards_needed);
  });
}

void clone_fields(auto& io, auto& clones) {
  io.truncated_list(clones, wire::Count32{kClonesMax}, [&](auto& clone) {
    io(clone.node);
    io.text(clone.where, kFailureMaxBytes);
  });
}

void duration_field(auto& io, auto& duration) {
  using std::chrono::milliseconds;
  constexpr auto kLongestMs = static_cast<std::uint64_t>(Duration::max() / 1ms);
  auto ms = static_cast<std::uint64_t>(std::chrono::ceil<milliseconds>(duration).count());
  io(ms);
  io.set(duration, milliseconds{static_cast<std::int64_t>(std::min(ms, kLongestMs))});
}

void activity_fields(auto& io, auto& status) {
  io(status.is_starting, status.is_adopting);
  duration_field(io, status.uptime);
  duration_field(io, status.uploads.oldest_age);
  auto& skipped = status.uploads.skipped_nodes;
  std::vector<NodeId> nodes(skipped.begin(), skipped.end());
  io.list(nodes, wire::Count32{}, io);
  io.set(skipped, {nodes.begin(), nodes.end()});
}

void lane_fields(auto& io, auto& lane, bool is_required) {
  if (!io.has_more(is_required || lane.is_tcp_enabled || lane.quic_loss_permille > 0)) return;
  io(lane.is_tcp_enabled);
  io.text(lane.problem, kFailureMaxBytes);
  io(lane.fallback_count, lane.fallback_peer);
  io.text(lane.fallback_reason, kFailureMaxBytes);
  if (io.has_more(is_required || lane.is_unencrypted || lane.quic_loss_permille > 0))
    io(lane.is_unencrypted, lane.quic_loss_permille);
}

void condition_fields(auto& io, auto& info) {
  auto& scrub = info.scrub;
  io(info.status.reclaimable_bytes, info.is_slow, scrub.state, scrub.is_suspect, scrub.is_overdue,
     scrub.has_completed_pass, scrub.age_seconds, scrub.done_bytes, scrub.total_bytes,
     scrub.damage_count, scrub.last_damage_count, scrub.fault_count);
  io.text(scrub.problem, kFailureMaxBytes);
}

void pool_field(auto& io, auto& info) {
  std::string name = info.pool.stored();
  io.text(name, kPoolNameMaxBytes);
  const Result<Pool> pool = Pool::from_stored(name);
  if (io.check(pool.has_value())) io.set(info.pool, *pool);
}

// An unreadable report must not make its node look unreachable.
void integrity_field(auto& io, auto& integrity) {
  std::string text = integrity ? encode_json(*integrity) : std::string{};
  io(text);
  if (integrity || text.empty()) return;
  meta::MetadataIntegrity received;
  if (!decode_json(text, received))
    received = {.has_failed = true, .problem = "its report is unreadable"};
  io.set(integrity, std::move(received));
}

bool is_reconciling_after_start(const repair::UpkeepStatus& upkeep) {
  return upkeep.is_verifying.value_or(upkeep.reconcile.passes == 0 && upkeep.reconcile.is_running);
}

bool is_labelled(const shard::DriveInfo& info) { return !info.pool.is_default(); }

bool has_disk(const shard::DriveInfo& info) {
  return info.status.disk != 0 || info.status.size_bytes != 0 || info.status.limit_bytes != 0;
}

bool has_condition(const shard::DriveInfo& info) {
  return info.scrub != shard::ScrubStatus{} || info.is_slow || info.status.reclaimable_bytes > 0;
}

}  // namespace

// An upload that is older than the holder's process may have a stream to the previous process. The
// gateway notices the broken stream only when the client sends more data.
bool has_upload_without(const NodeStatus& gateway, const NodeStatus& holder) {
  return gateway.uploads.skipped_nodes.contains(holder.node) ||
         (holder.uptime > Duration::zero() && gateway.uploads.oldest_age > holder.uptime);
}

bool has_only_failed_drives(const std::vector<shard::DriveInfo>& drives) {
  return !drives.empty() && std::ranges::all_of(drives, [](const shard::DriveInfo& drive) {
    return drive.state == shard::DriveState::failed;
  });
}

bool is_verifying_shards(const NodeStatus& status) {
  return status.is_adopting || is_reconciling_after_start(status.upkeep);
}

bool are_drives_good(const NodeStatus& status) {
  return status.drive.is_available && status.upkeep.drives_rolled_back == 0 &&
         std::ranges::all_of(status.drives, shard::is_accounted_for);
}

constexpr auto kNodeStatusFields = [](auto& io, auto& status) {
  io(status.node);
  replica_fields(io, status.replica);
  total_fields(io, status.drive);
  io.text(status.version, kVersionMaxBytes);
  io.text(status.replica.failure, kFailureMaxBytes);
  // Older releases end the message before any of the following sections.
  if (!io.has_more()) return;
  io.list(status.drives, wire::Count32{shard::kDrivesMax},
          [&](auto& info) { drive_fields(io, info); });
  if (io.has_more()) upkeep_fields(io, status.upkeep);
  if (io.has_more()) {
    for (auto& info : status.drives) rebuild_fields(io, info);
  }
  if (io.has_more()) heal_fields(io, status.heal, status.node_digest);
  if (io.has_more()) clone_fields(io, status.clones);
  if (io.has_more()) io(status.feature_level);
  if (io.has_more()) io(status.heal.reports_waiting);
  if (io.has_more()) {
    for (auto& info : status.drives) io(info.is_leaving, info.status.file_system);
  }
  if (io.has_more()) activity_fields(io, status);
  // The sender may omit the remaining sections, but none that precedes one that it sends.
  const bool has_drive_flags = std::ranges::any_of(status.drives, [](const auto& info) {
    return info.scrub.is_checking || info.has_data_directory;
  });
  const bool has_verifying = has_drive_flags || status.upkeep.is_verifying.has_value();
  const bool has_sleep = has_verifying || std::ranges::any_of(status.drives, [](const auto& info) {
                           return info.status.may_sleep;
                         });
  const bool has_disks = has_sleep || std::ranges::any_of(status.drives, has_disk);
  const bool has_checks = has_disks || status.integrity || !status.replica.state_damage.empty() ||
                          std::ranges::any_of(status.drives, &shard::DriveInfo::has_slow_syncs);
  const bool has_pools = has_checks || std::ranges::any_of(status.drives, is_labelled);
  const bool has_flags = has_pools || status.is_metadata_near_full || status.is_metadata_full;
  const bool has_conditions = has_flags || std::ranges::any_of(status.drives, has_condition);
  lane_fields(io, status.lane, has_conditions);
  if (!io.has_more(has_conditions)) return;
  std::uint64_t reclaimable_bytes = 0;
  for (auto& info : status.drives) {
    condition_fields(io, info);
    reclaimable_bytes += info.status.reclaimable_bytes;
  }
  io.set(status.drive.reclaimable_bytes, reclaimable_bytes);
  if (io.has_more(has_flags)) io(status.is_metadata_near_full, status.is_metadata_full);
  if (!io.has_more(has_pools)) return;
  for (auto& info : status.drives) pool_field(io, info);
  if (!io.has_more(has_checks)) return;
  for (auto& info : status.drives) io(info.has_slow_syncs);
  io.text(status.replica.state_damage, kFailureMaxBytes);
  io(status.replica.is_repair_blocked);
  integrity_field(io, status.integrity);
  if (!io.has_more(has_disks)) return;
  for (auto& info : status.drives)
    io(info.status.disk, info.status.size_bytes, info.status.limit_bytes);
  if (!io.has_more(has_sleep)) return;
  for (auto& info : status.drives) io(info.status.may_sleep);
  if (!io.has_more(has_verifying)) return;
  bool is_verifying = is_reconciling_after_start(status.upkeep);
  io(is_verifying, status.is_catching_up);
  io.set(status.upkeep.is_verifying, std::optional{is_verifying});
  auto& unconfirmed = status.heal.progress.chunks_unconfirmed;
  const bool has_unconfirmed = has_drive_flags || unconfirmed > 0;
  if (!io.has_more(has_unconfirmed || !status.adoption_progress.empty())) return;
  io.text(status.adoption_progress, kFailureMaxBytes);
  if (io.has_more(has_unconfirmed)) io(unconfirmed);
  if (!io.has_more(has_drive_flags)) return;
  for (auto& info : status.drives) io(info.scrub.is_checking, info.has_data_directory);
};

std::string encode_node_status(const NodeStatus& status) {
  return wire::encode(kNodeStatusFields, status);
}

Result<NodeStatus> decode_node_status(ByteSpan bytes) {
  return wire::decode<NodeStatus>(kNodeStatusFields, bytes, "malformed ping response");
}

}  // namespace predastore::cluster
