#include "cluster/health/node_status.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "base/codec.h"

namespace predastore::cluster {

namespace {

constexpr std::size_t kVersionMaxBytes = 64;
constexpr std::size_t kFailureMaxBytes = 1024;
constexpr std::size_t kClonesMax = 32;

constexpr std::size_t kPlaceMaxBytes = 4096;

std::uint8_t flag(bool value) { return value ? 1 : 0; }

// Runs of fixed-size fields in wire order, shared by the encoder and the decoder.
auto total_fields(auto& drive) {
  return std::tie(drive.is_available, drive.was_rebuilt, drive.capacity_bytes, drive.used_bytes,
                  drive.queued_bytes, drive.shard_file_count, drive.durable_sequence,
                  drive.damage_count, drive.group_count, drive.sync_count, drive.written_bytes,
                  drive.read_bytes, drive.abandoned_file_count);
}
auto drive_fields(auto& drive) {
  return std::tie(drive.capacity_bytes, drive.used_bytes, drive.live_bytes, drive.durable_sequence,
                  drive.damage_count, drive.abandoned_file_count, drive.read_error_count,
                  drive.write_error_count);
}
auto upkeep_fields(auto& upkeep) {
  auto& sweep = upkeep.sweep;
  auto& reconcile = upkeep.reconcile;
  return std::tie(sweep.removed, sweep.removed_bytes, sweep.passes, sweep.is_off, reconcile.passes,
                  reconcile.is_running, reconcile.chunks_compared, reconcile.chunks_expected,
                  reconcile.shards_missing, upkeep.drives_rolled_back);
}
auto heal_fields(auto& heal, auto& digest) {
  return std::tie(heal.chunks_repaired, heal.bytes_repaired, heal.clients.in_flight,
                  heal.clients.late, digest, heal.progress.is_leading);
}
auto progress_fields(auto& progress) {
  return std::tie(progress.is_paused, progress.elapsed_ms, progress.chunks_done,
                  progress.bytes_done, progress.chunks_left, progress.bytes_left,
                  progress.chunks_waiting, progress.chunks_unrepairable, progress.bytes_per_second,
                  progress.limit_bytes_per_second);
}
auto leaving_fields(auto& info) { return std::tie(info.is_leaving, info.status.file_system); }

template <class... T>
void write_fields(Encoder& out, std::tuple<const T&...> fields) {
  std::apply([&out](const T&... field) { (out.le(field), ...); }, fields);
}

template <class... T>
void read_fields(Decoder& in, std::tuple<T&...> fields) {
  std::apply([&in](T&... field) { ((field = in.le<T>()), ...); }, fields);
}

void encode_drive(Encoder& out, const shard::DriveInfo& info) {
  const shard::DriveStatus& drive = info.status;
  out.raw(info.id.span()).string(std::string_view{info.place}.substr(0, kPlaceMaxBytes));
  // Versions that do not know of drives being rebuilt know what that means for them.
  const shard::DriveState state =
      info.state == shard::DriveState::rebuilding ? shard::DriveState::failed : info.state;
  out.le(static_cast<std::uint8_t>(state)).le(flag(info.is_unreconciled));
  out.string(std::string_view{info.problem}.substr(0, kFailureMaxBytes));
  write_fields(out, drive_fields(drive));
}

// False when it is not what it must be.
bool decode_drive(Decoder& in, shard::DriveInfo& info) {
  const ByteSpan id = in.raw(sizeof(DriveId));
  if (!in.ok()) return false;
  info.id = DriveId::from(id);
  info.place = in.string();
  const auto state = in.le<std::uint8_t>();
  info.is_unreconciled = in.le<std::uint8_t>() != 0;
  info.problem = in.string();
  shard::DriveStatus& drive = info.status;
  read_fields(in, drive_fields(drive));
  info.state = static_cast<shard::DriveState>(state);
  drive.is_available = info.state != shard::DriveState::failed;
  return in.ok() && info.state <= shard::DriveState::failed &&
         info.place.size() <= kPlaceMaxBytes && info.problem.size() <= kFailureMaxBytes;
}

void encode_heal(Encoder& out, const repair::HealStatus& heal, const std::uint64_t node_digest) {
  const repair::HealProgress& progress = heal.progress;
  write_fields(out, heal_fields(heal, node_digest));
  if (!progress.is_leading) return;
  write_fields(out, progress_fields(progress));
  for (const std::uint64_t count : progress.chunks_by_redundancy) out.le(count);
  const std::size_t count = std::min(progress.damaged.size(), repair::kDamagedChunksMax);
  out.le(static_cast<std::uint32_t>(count));
  for (std::size_t i = 0; i < count; ++i) {
    const repair::DamagedChunk& chunk = progress.damaged[i];
    out.raw(chunk.object_id.span()).le(chunk.chunk_index.value());
    out.le(chunk.shards_good).le(chunk.shards_needed);
  }
}

// False when it is not what it must be.
bool decode_heal(Decoder& in, NodeStatus& status) {
  repair::HealProgress& progress = status.heal.progress;
  read_fields(in, heal_fields(status.heal, status.node_digest));
  if (!in.ok() || !progress.is_leading) return in.ok();
  read_fields(in, progress_fields(progress));
  for (std::uint64_t& count : progress.chunks_by_redundancy) count = in.le<std::uint64_t>();
  const auto damaged_count = in.le<std::uint32_t>();
  if (!in.ok() || damaged_count > repair::kDamagedChunksMax) return false;
  for (std::uint32_t i = 0; i < damaged_count; ++i) {
    const ByteSpan id = in.raw(sizeof(ObjectId));
    if (!in.ok()) return false;
    repair::DamagedChunk& chunk = progress.damaged.emplace_back();
    chunk.object_id = ObjectId::from(id);
    chunk.chunk_index = ChunkIndex{in.le<std::uint32_t>()};
    chunk.shards_good = in.le<std::uint8_t>();
    chunk.shards_needed = in.le<std::uint8_t>();
  }
  return in.ok();
}

void encode_more(Encoder& out, const shard::DriveInfo& info) {
  out.le(flag(info.is_given_up)).le(flag(info.state == shard::DriveState::rebuilding));
  out.le(info.rebuild.files_done).le(info.rebuild.files_total);
}

void decode_more(Decoder& in, shard::DriveInfo& info) {
  info.is_given_up = in.le<std::uint8_t>() != 0;
  if (in.le<std::uint8_t>() != 0) info.state = shard::DriveState::rebuilding;
  info.rebuild.files_done = in.le<std::uint64_t>();
  info.rebuild.files_total = in.le<std::uint64_t>();
}

void encode_clones(Encoder& out, const std::vector<CloneSighting>& clones) {
  const std::size_t count = std::min(clones.size(), kClonesMax);
  out.le(static_cast<std::uint32_t>(count));
  for (std::size_t i = 0; i < count; ++i) {
    out.le(clones[i].node.value());
    out.string(std::string_view{clones[i].where}.substr(0, kFailureMaxBytes));
  }
}

// False when it is not what it must be.
bool decode_clones(Decoder& in, std::vector<CloneSighting>& clones) {
  const auto count = in.le<std::uint32_t>();
  if (!in.ok() || count > kClonesMax) return false;
  for (std::uint32_t i = 0; i < count; ++i) {
    CloneSighting& clone = clones.emplace_back();
    clone.node = NodeId{in.le<std::uint64_t>()};
    clone.where = in.string();
    if (!in.ok() || clone.where.size() > kFailureMaxBytes) return false;
  }
  return true;
}

void encode_duration(Encoder& out, Duration duration) {
  out.le(
      static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(duration).count()));
}

Duration decode_duration(Decoder& in) {
  constexpr auto kLongestMs = static_cast<std::uint64_t>(Duration::max() / 1ms);
  return std::chrono::milliseconds{
      static_cast<std::int64_t>(std::min(in.le<std::uint64_t>(), kLongestMs))};
}

void encode_activity(Encoder& out, const NodeStatus& status) {
  out.le(flag(status.is_starting)).le(flag(status.is_adopting));
  encode_duration(out, status.uptime);
  encode_duration(out, status.uploads.oldest_age);
  out.le(static_cast<std::uint32_t>(status.uploads.skipped_nodes.size()));
  for (const NodeId node : status.uploads.skipped_nodes) out.le(node.value());
}

bool decode_activity(Decoder& in, NodeStatus& status) {
  status.is_starting = in.le<std::uint8_t>() != 0;
  status.is_adopting = in.le<std::uint8_t>() != 0;
  status.uptime = decode_duration(in);
  status.uploads.oldest_age = decode_duration(in);
  const auto count = in.le<std::uint32_t>();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i)
    status.uploads.skipped_nodes.insert(NodeId{in.le<std::uint64_t>()});
  return in.ok();
}

void encode_lane(Encoder& out, const LaneStatus& lane) {
  out.le(flag(lane.is_tcp_enabled));
  out.string(std::string_view{lane.problem}.substr(0, kFailureMaxBytes));
  out.le(lane.fallback_count).le(lane.fallback_peer.value());
  out.string(std::string_view{lane.fallback_reason}.substr(0, kFailureMaxBytes));
  if (lane.is_unencrypted || lane.quic_loss_permille > 0)
    out.le(flag(lane.is_unencrypted)).le(lane.quic_loss_permille);
}

bool decode_lane(Decoder& in, LaneStatus& lane) {
  lane.is_tcp_enabled = in.le<std::uint8_t>() != 0;
  lane.problem = in.string();
  lane.fallback_count = in.le<std::uint32_t>();
  lane.fallback_peer = NodeId{in.le<std::uint64_t>()};
  lane.fallback_reason = in.string();
  if (in.ok() && !in.finished()) {
    lane.is_unencrypted = in.le<std::uint8_t>() != 0;
    lane.quic_loss_permille = in.le<std::uint32_t>();
  }
  return lane.problem.size() <= kFailureMaxBytes && lane.fallback_reason.size() <= kFailureMaxBytes;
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
  return status.is_adopting ||
         (status.upkeep.reconcile.passes == 0 && status.upkeep.reconcile.is_running);
}

bool are_drives_good(const NodeStatus& status) {
  return status.drive.is_available && status.upkeep.drives_rolled_back == 0 &&
         std::ranges::all_of(status.drives, shard::is_accounted_for);
}

std::string encode_node_status(const NodeStatus& status) {
  const raft::ReplicaStatus& replica = status.replica;
  Encoder out;
  out.le(status.node.value()).le(static_cast<std::uint8_t>(replica.role));
  out.le(replica.leader.value_or(NodeId{}).value()).le(replica.term);
  out.le(replica.commit_index).le(replica.applied_index);
  write_fields(out, total_fields(status.drive));
  out.string(std::string_view{status.version}.substr(0, kVersionMaxBytes));
  out.string(std::string_view{replica.failure}.substr(0, kFailureMaxBytes));
  out.le(static_cast<std::uint32_t>(status.drives.size()));
  for (const shard::DriveInfo& info : status.drives) encode_drive(out, info);
  write_fields(out, upkeep_fields(status.upkeep));
  for (const shard::DriveInfo& info : status.drives) encode_more(out, info);
  encode_heal(out, status.heal, status.node_digest);
  encode_clones(out, status.clones);
  out.le(static_cast<std::uint32_t>(status.feature_level));
  out.le(status.heal.reports_waiting);
  for (const shard::DriveInfo& info : status.drives) write_fields(out, leaving_fields(info));
  encode_activity(out, status);
  if (status.lane.is_tcp_enabled || status.lane.quic_loss_permille > 0)
    encode_lane(out, status.lane);
  return std::move(out).take();
}

Result<NodeStatus> decode_node_status(ByteSpan bytes) {
  Decoder in{bytes};
  NodeStatus status;
  status.node = NodeId{in.le<std::uint64_t>()};
  const auto role = in.le<std::uint8_t>();
  const NodeId leader{in.le<std::uint64_t>()};
  if (leader != NodeId{}) status.replica.leader = leader;
  status.replica.term = in.le<std::uint64_t>();
  status.replica.commit_index = in.le<std::uint64_t>();
  status.replica.applied_index = in.le<std::uint64_t>();
  read_fields(in, total_fields(status.drive));
  const std::string_view version = in.string();
  const std::string_view failure = in.string();
  if (!in.ok() || role > static_cast<std::uint8_t>(raft::ReplicaRole::leader) ||
      version.size() > kVersionMaxBytes || failure.size() > kFailureMaxBytes) {
    return make_error(ErrorCode::Corruption, "malformed ping response");
  }
  status.replica.role = static_cast<raft::ReplicaRole>(role);
  status.version = version;
  status.replica.failure = failure;
  if (in.finished()) return status;  // of a version that did not list its drives
  const auto drive_count = in.le<std::uint32_t>();
  bool is_good = in.ok() && drive_count <= shard::kDrivesMax;
  for (std::uint32_t i = 0; is_good && i < drive_count; ++i)
    is_good = decode_drive(in, status.drives.emplace_back());
  // Earlier versions end the message before any of these sections.
  const auto has_more = [&] { return is_good && in.ok() && !in.finished(); };
  if (has_more()) read_fields(in, upkeep_fields(status.upkeep));
  if (has_more()) {
    for (shard::DriveInfo& info : status.drives) decode_more(in, info);
  }
  if (has_more()) is_good = decode_heal(in, status);
  if (has_more()) is_good = decode_clones(in, status.clones);
  if (has_more()) status.feature_level = static_cast<FeatureLevel>(in.le<std::uint32_t>());
  if (has_more()) status.heal.reports_waiting = in.le<std::uint64_t>();
  if (has_more()) {
    for (shard::DriveInfo& info : status.drives) read_fields(in, leaving_fields(info));
  }
  if (has_more()) is_good = decode_activity(in, status);
  if (has_more()) is_good = decode_lane(in, status.lane);
  if (!is_good || !in.ok()) return make_error(ErrorCode::Corruption, "malformed ping response");
  return status;
}

}  // namespace predastore::cluster
