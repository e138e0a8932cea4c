#include "cluster/health/node_status.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

NodeStatus sample() {
  NodeStatus status;
  status.node = NodeId{0x0102030405060708};
  status.replica.role = raft::ReplicaRole::candidate;
  status.replica.leader = NodeId{7};
  status.replica.term = 11;
  status.replica.commit_index = 12;
  status.replica.applied_index = 13;
  status.drive.is_available = false;
  status.drive.was_rebuilt = true;
  status.drive.capacity_bytes = 1;
  status.drive.used_bytes = 2;
  status.drive.abandoned_file_count = 3;
  status.version = "0.1.0";
  status.replica.failure = "the log cannot be written";
  status.upkeep.sweep.removed = 21;
  status.upkeep.sweep.passes = 22;
  status.upkeep.reconcile.shards_missing = 23;
  status.upkeep.reconcile.is_running = true;
  status.upkeep.drives_rolled_back = 1;
  status.heal.chunks_repaired = 31;
  status.heal.clients = {4, 1};
  status.heal.reports_waiting = 5;
  status.node_digest = 0x3132333435363738;
  status.feature_level = FeatureLevel::second;
  repair::HealProgress& progress = status.heal.progress;
  progress.is_leading = progress.is_paused = true;
  progress.chunks_left = 32;
  progress.limit_bytes_per_second = 33;
  progress.chunks_by_redundancy[repair::kRedundancyLevels - 1] = 34;
  progress.damaged.push_back({ObjectId{}, ChunkIndex{35}, 1, 2});
  for (int i = 0; i < 2; ++i) {
    shard::DriveInfo& drive = status.drives.emplace_back();
    drive.id.bytes[0] = std::byte{7};
    drive.place = "/mnt/d" + std::to_string(i);
    drive.state = i == 0 ? shard::DriveState::near_full : shard::DriveState::failed;
    drive.problem = i == 0 ? "" : "8 errors";
    drive.is_unreconciled = i == 1;
    drive.status.used_bytes = 5;
    drive.status.write_error_count = 6;
  }
  status.drives[1].is_given_up = true;
  status.drives[0].is_leaving = true;
  status.drives[0].status.file_system = 43;
  shard::DriveInfo& third = status.drives.emplace_back();
  third.place = "/mnt/d2";
  third.state = shard::DriveState::rebuilding;
  third.rebuild.files_done = 42;
  third.rebuild.files_total = 100;
  status.clones.push_back({NodeId{8}, "web3"});
  return status;
}

TEST(NodeStatus, the_lane_is_reported_only_while_tcp_is_enabled) {
  NodeStatus status = sample();
  const std::string without = encode_node_status(status);
  status.lane = {true, "the port is in use", 2, NodeId{9}, "timed out connecting"};
  const std::string with = encode_node_status(status);
  EXPECT_TRUE(with.starts_with(without));
  EXPECT_EQ(decode_node_status(as_bytes(with)).value().lane, status.lane);
  EXPECT_EQ(decode_node_status(as_bytes(without)).value().lane, LaneStatus{});
}

TEST(NodeStatus, packet_loss_and_an_unencrypted_lane_extend_the_message) {
  NodeStatus status = sample();
  status.lane.is_tcp_enabled = true;
  const std::string encrypted = encode_node_status(status);
  status.lane.is_unencrypted = true;
  EXPECT_TRUE(encode_node_status(status).starts_with(encrypted));
  EXPECT_EQ(decode_node_status(as_bytes(encode_node_status(status))).value().lane, status.lane);
  status.lane = {};
  status.lane.quic_loss_permille = 12;
  EXPECT_EQ(decode_node_status(as_bytes(encode_node_status(status))).value().lane, status.lane);
}

TEST(NodeStatus, unconfirmed_losses_extend_the_message) {
  NodeStatus status = sample();
  status.upkeep.is_verifying = false;
  const std::string without = encode_node_status(status);
  status.heal.progress.chunks_unconfirmed = 7;
  const std::string with = encode_node_status(status);
  EXPECT_TRUE(with.starts_with(without));
  EXPECT_EQ(decode_node_status(as_bytes(with)).value().heal.progress.chunks_unconfirmed, 7U);
}

TEST(NodeStatus, flags_of_drives_extend_the_message) {
  NodeStatus status = sample();
  status.drives.resize(2);
  const std::string without = encode_node_status(status);
  status.drives[0].scrub.is_checking = status.drives[1].has_data_directory = true;
  const std::string with = encode_node_status(status);
  EXPECT_TRUE(with.starts_with(without));
  const auto drives = decode_node_status(as_bytes(with)).value().drives;
  EXPECT_TRUE(drives[0].scrub.is_checking && !drives[0].has_data_directory);
  EXPECT_TRUE(!drives[1].scrub.is_checking && drives[1].has_data_directory);
}

TEST(NodeStatus, what_is_encoded_comes_back) {
  const auto back = decode_node_status(as_bytes(encode_node_status(sample())));
  ASSERT_TRUE(back.has_value());
  EXPECT_EQ(back->node, sample().node);
  EXPECT_EQ(back->replica.role, raft::ReplicaRole::candidate);
  EXPECT_EQ(back->replica.leader, NodeId{7});
  EXPECT_EQ(back->replica.term, 11U);
  EXPECT_EQ(back->replica.applied_index, 13U);
  EXPECT_FALSE(back->drive.is_available);
  EXPECT_TRUE(back->drive.was_rebuilt);
  EXPECT_EQ(back->drive.used_bytes, 2U);
  EXPECT_EQ(back->drive.abandoned_file_count, 3U);
  EXPECT_EQ(back->version, "0.1.0");
  EXPECT_EQ(back->replica.failure, "the log cannot be written");
  EXPECT_EQ(back->upkeep.sweep.removed, 21U);
  EXPECT_EQ(back->upkeep.sweep.passes, 22U);
  EXPECT_EQ(back->upkeep.reconcile.shards_missing, 23U);
  EXPECT_TRUE(back->upkeep.reconcile.is_running);
  EXPECT_EQ(back->upkeep.drives_rolled_back, 1U);
  EXPECT_EQ(back->heal.chunks_repaired, 31U);
  EXPECT_EQ(back->heal.clients.in_flight, 4U);
  EXPECT_EQ(back->heal.clients.late, 1U);
  EXPECT_EQ(back->heal.reports_waiting, 5U);
  EXPECT_EQ(back->node_digest, 0x3132333435363738U);
  ASSERT_EQ(back->clones.size(), 1U);
  EXPECT_EQ(back->clones[0].node, NodeId{8});
  EXPECT_EQ(back->clones[0].where, "web3");
  EXPECT_EQ(back->feature_level, FeatureLevel::second);
  EXPECT_TRUE(back->heal.progress.is_leading && back->heal.progress.is_paused);
  EXPECT_EQ(back->heal.progress.chunks_left, 32U);
  EXPECT_EQ(back->heal.progress.limit_bytes_per_second, 33U);
  EXPECT_EQ(back->heal.progress.chunks_by_redundancy, sample().heal.progress.chunks_by_redundancy);
  EXPECT_EQ(back->heal.progress.damaged, sample().heal.progress.damaged);
  ASSERT_EQ(back->drives.size(), 3U);
  EXPECT_FALSE(back->drives[0].is_given_up);
  EXPECT_TRUE(back->drives[1].is_given_up);
  EXPECT_EQ(back->drives[2].state, shard::DriveState::rebuilding);
  EXPECT_FALSE(back->drives[2].status.is_available);
  EXPECT_EQ(back->drives[2].rebuild.files_done, 42U);
  EXPECT_EQ(back->drives[2].rebuild.files_total, 100U);
  EXPECT_EQ(back->drives[0].id, sample().drives[0].id);
  EXPECT_EQ(back->drives[0].place, "/mnt/d0");
  EXPECT_EQ(back->drives[0].state, shard::DriveState::near_full);
  EXPECT_FALSE(back->drives[0].is_unreconciled);
  EXPECT_EQ(back->drives[1].state, shard::DriveState::failed);
  EXPECT_EQ(back->drives[1].problem, "8 errors");
  EXPECT_TRUE(back->drives[1].is_unreconciled);
  EXPECT_EQ(back->drives[1].status.used_bytes, 5U);
  EXPECT_EQ(back->drives[1].status.write_error_count, 6U);
  EXPECT_TRUE(back->drives[0].is_leaving);
  EXPECT_FALSE(back->drives[1].is_leaving);
  EXPECT_EQ(back->drives[0].status.file_system, 43U);
}

TEST(NodeStatus, every_shorter_answer_is_refused) {
  const std::string whole = encode_node_status(sample());
  NodeStatus without = sample();
  without.drives.clear();
  constexpr std::size_t kUpkeepSize = 66;
  constexpr std::size_t kHealSize = 33 + 1 + 9 * 8 + repair::kRedundancyLevels * 8 + 4 + 38;
  constexpr std::size_t kClonesSize = 4 + 8 + 4 + 4;
  const std::size_t more_size = 18 * sample().drives.size();
  without.clones.clear();
  constexpr std::size_t kReportsSize = 8;
  constexpr std::size_t kLevelSize = 4;
  constexpr std::size_t kActivitySize = 22;
  const std::size_t drives_end = whole.size() - kActivitySize;
  const std::size_t reports_end = drives_end - 9 * sample().drives.size();
  const std::size_t levels_end = reports_end - kReportsSize;
  const std::size_t clones_end = levels_end - kLevelSize;
  const std::size_t healing_end = clones_end - kClonesSize;
  const std::size_t old_size = encode_node_status(without).size() - 4 - kUpkeepSize - kHealSize -
                               4 - kLevelSize - kReportsSize - kActivitySize;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    if (size == old_size) {  // as the version before wrote it
      const auto old = decode_node_status(as_bytes(std::string_view{whole}.substr(0, size)));
      ASSERT_TRUE(old.has_value());
      EXPECT_TRUE(old->drives.empty());
      continue;
    }
    // The version after that told of its drives and not of their upkeep, the next not of what is
    // done for a drive that failed, the next of no healing, then of no clones, levels, reports,
    // drives that leave.
    const bool is_known = size == healing_end - kHealSize - more_size - kUpkeepSize ||
                          size == healing_end - kHealSize - more_size ||
                          size == healing_end - kHealSize || size == healing_end ||
                          size == clones_end || size == levels_end || size == reports_end ||
                          size == drives_end;
    EXPECT_EQ(decode_node_status(as_bytes(std::string_view{whole}.substr(0, size))).has_value(),
              is_known)
        << size;
  }
}

TEST(NodeStatus, of_a_node_that_does_not_lead_the_progress_is_left_out) {
  NodeStatus status = sample();
  status.heal.progress.is_leading = false;
  const auto back = decode_node_status(as_bytes(encode_node_status(status)));
  ASSERT_TRUE(back.has_value());
  EXPECT_EQ(back->heal.chunks_repaired, 31U);
  EXPECT_FALSE(back->heal.progress.is_leading);
  EXPECT_EQ(back->heal.progress.chunks_left, 0U);
}

NodeStatus as_received(const NodeStatus& status) {
  return decode_node_status(as_bytes(encode_node_status(status))).value();
}

TEST(NodeStatus, pools_extend_the_message_and_must_be_valid) {
  NodeStatus status = sample();
  status.drives[1].pool = Pool::parse("hdd").value();
  std::string bytes = encode_node_status(status);
  EXPECT_TRUE(bytes.starts_with(encode_node_status(sample())));
  EXPECT_TRUE(bytes.ends_with(std::string_view{"\0\0\0\0\3\0\0\0hdd\0\0\0\0", 15}));
  EXPECT_TRUE(as_received(status).drives[0].pool.is_default());
  EXPECT_EQ(as_received(status).drives[1].pool.name(), "hdd");
  bytes[bytes.rfind("hdd")] = '/';
  EXPECT_FALSE(decode_node_status(as_bytes(bytes)));
}

TEST(NodeStatus, shards_are_unverified_until_their_adoption_has_ended) {
  NodeStatus status;
  status.upkeep.reconcile.passes = 1;
  EXPECT_FALSE(is_verifying_shards(as_received(status)));
  status.is_adopting = true;
  EXPECT_TRUE(is_verifying_shards(as_received(status)));
}

TEST(NodeStatus, an_upload_counts_if_it_skipped_a_node_or_predates_its_start) {
  const auto tracker = std::make_shared<object::UploadTracker>();
  const auto lacks_shard = [&tracker](NodeId node, Duration uptime) {
    NodeStatus gateway;
    gateway.uploads = tracker->summary(Instant{} + 10s);
    NodeStatus holder;
    holder.node = node;
    holder.uptime = uptime;
    return has_upload_without(as_received(gateway), as_received(holder));
  };
  auto upload = tracker->add(Instant{});
  EXPECT_FALSE(lacks_shard(NodeId{3}, 11s));
  EXPECT_TRUE(lacks_shard(NodeId{3}, 9s));
  EXPECT_FALSE(lacks_shard(NodeId{3}, 0s)) << "an older release reports no uptime";
  tracker->mark_skipped(upload, NodeId{3});
  EXPECT_TRUE(lacks_shard(NodeId{3}, 11s));
  EXPECT_FALSE(lacks_shard(NodeId{2}, 11s));
  upload.reset();
  EXPECT_FALSE(lacks_shard(NodeId{3}, 9s));
}

TEST(NodeStatus, an_unknown_role_is_refused) {
  std::string bytes = encode_node_status(sample());
  bytes[8] = 9;
  EXPECT_FALSE(decode_node_status(as_bytes(bytes)));
}

TEST(NodeStatus, slow_syncs_and_a_damaged_state_extend_the_message) {
  NodeStatus slow = sample();
  slow.drives[1].has_slow_syncs = true;
  EXPECT_TRUE(encode_node_status(slow).starts_with(encode_node_status(sample())));
  EXPECT_FALSE(as_received(slow).drives[0].has_slow_syncs);
  EXPECT_TRUE(as_received(slow).drives[1].has_slow_syncs);
  NodeStatus damaged = sample();
  damaged.replica.state_damage = "000012.sst: checksum mismatch";
  damaged.replica.is_repair_blocked = true;
  EXPECT_EQ(as_received(damaged).replica.state_damage, damaged.replica.state_damage);
  EXPECT_TRUE(as_received(damaged).replica.is_repair_blocked);
}

TEST(NodeStatus, the_integrity_of_the_metadata_is_optional) {
  NodeStatus status = sample();
  EXPECT_FALSE(as_received(status).integrity);
  status.integrity.emplace().fault.emplace().directory = "/data/meta";
  EXPECT_EQ(as_received(status).integrity.value().fault.value().directory, "/data/meta");
  std::string bytes = encode_node_status(status);
  bytes.back() = '!';
  EXPECT_TRUE(decode_node_status(as_bytes(bytes)).value().integrity.value().has_failed);
}

TEST(NodeStatus, the_disk_and_the_size_of_a_drive_extend_the_message) {
  NodeStatus status = sample();
  status.drives[1].status.disk = 5;
  status.drives[1].status.size_bytes = 6;
  status.drives[1].status.limit_bytes = 7;
  EXPECT_TRUE(encode_node_status(status).starts_with(encode_node_status(sample())));
  const shard::DriveStatus received = as_received(status).drives[1].status;
  EXPECT_EQ(received.disk, 5U);
  EXPECT_EQ(received.size_bytes, 6U);
  EXPECT_EQ(received.limit_bytes, 7U);
}

}  // namespace
}  // namespace predastore::cluster
