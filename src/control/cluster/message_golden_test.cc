// The messages between nodes that have not changed since the first release
// (tests/golden/messages_level_1.txt). The previous release expects exactly these bytes, and during
// an upgrade all releases exchange those of Raft. A changed message needs a new form and a new
// feature level; what ends in "..." may grow at its end, which readers ignore.
// PREDASTORE_WRITE_GOLDEN=1 adds what is new.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "base/text.h"
#include "cluster/health/node_status.h"
#include "cluster/members/member_messages.h"
#include "raft/message_codec.h"
#include "raft/peer_link.h"
#include "raft/snapshot_messages.h"
#include "repair/healing/repair_order.h"
#include "shard/service/shard_messages.h"

namespace predastore::cluster {
namespace {

const std::filesystem::path kGolden =
    std::filesystem::path(PREDASTORE_SOURCE_DIR) / "tests" / "golden" / "messages_level_1.txt";

using Messages = std::map<std::string, std::string>;  // name and bytes

raft::Configuration sample_configuration() {
  return raft::configuration_of(
      {{raft::VoterId{1}, NodeId{11}, true}, {raft::VoterId{2}, NodeId{12}, false}});
}

void add_raft(Messages& all) {
  raft::Message message;
  message.from = raft::VoterId{1};
  message.to = raft::VoterId{2};
  message.term = 9;
  message.index = 3;
  message.index_term = 4;
  message.commit = 5;
  message.round = 6;
  message.hint = 7;
  message.is_rejected = true;
  for (int kind = 1; kind <= static_cast<int>(raft::MessageKind::snapshot); ++kind) {
    message.kind = static_cast<raft::MessageKind>(kind);
    all["raft kind " + std::to_string(kind)] = raft::encode_message(message);
  }
  message.kind = raft::MessageKind::append;
  message.entries = {{4, 8, "command", false},
                     {5, 9, raft::encode_configuration(sample_configuration()), true}};
  all["raft append with entries"] = raft::encode_message(message);
  all["raft stream"] = std::string{raft::encode_stream_head(77).text()};
  all["read_index request"] = raft::encode_read_question({77, {raft::VoterId{2}, 9}});
  all["read_index answer"] = raft::encode_read_point({9, 10});
  raft::SnapshotRequest request;
  request.group = 77;
  request.id = 2;
  request.index_min = 3;
  request.file = 4;
  request.offset_bytes = 5;
  request.size_bytes = 6;
  all["snapshot request"] = raft::encode_snapshot_request(request);
  raft::SnapshotManifest manifest;
  manifest.id = 2;
  manifest.snapshot = {10, 9, {8, sample_configuration()}};
  manifest.files = {{"CURRENT", 16}};
  all["snapshot manifest"] = raft::encode_manifest(manifest);
  all["snapshot piece"] =
      std::string{raft::encode_piece(Buffer::copy_of(std::string_view{"bytes"})).text()};
}

void add_members(Messages& all) {
  MemberRequest request;
  request.group = 77;
  request.replica = raft::VoterId{2};
  request.node = NodeId{12};
  request.change = raft::MemberChange::Kind::promote;
  for (int kind = 1; kind <= static_cast<int>(MemberRequestKind::transfer); ++kind) {
    request.kind = static_cast<MemberRequestKind>(kind);
    all["members request " + std::to_string(kind)] = encode_member_request(request);
  }
  MemberState state;
  state.has_replica = state.is_leader = true;
  state.group = 77;
  state.replica = raft::VoterId{2};
  state.term = 9;
  all["members state"] = encode_member_state(state);
  raft::GroupStatus group;
  group.group = 77;
  group.self = raft::VoterId{1};
  group.last_index = 10;
  group.members = {{{raft::VoterId{1}, NodeId{11}, true}, 10, true, false},
                   {{raft::VoterId{2}, NodeId{12}, false}, 3, false, true}};
  all["members list"] = encode_group_status(group);
}

void add_shards(Messages& all) {
  ObjectId object;
  object.bytes.fill(std::byte{0xAB});
  const ShardKey key{object, ChunkIndex{3}, ShardRole{2}};
  const shard::ShardStamp stamp{WriteId{5}, Generation{2}, WriteEpoch{7}, Incarnation{8}};
  all["fetch_shard request"] = shard::encode_fetch_request({key, SegmentIndex{1}, 4, WriteId{5}});
  all["fetch_shard answer head"] = shard::encode_fetch_head(0x01020304, 99);
  all["store_shard request"] = shard::encode_store_request({key, stamp});
  shard::Segment segment;
  segment.index = SegmentIndex{1};
  segment.logical_size_bytes = 5;
  segment.crc32 = 6;
  segment.stored = Buffer::copy_of(std::string_view{"bytes"});
  all["store_shard segment"] = shard::encode_segment_frame(segment);
  all["store_shard commit"] = shard::encode_commit_frame({2, 3, 4});
  all["delete_shards request"] = shard::encode_delete_request({{key, Generation{2}, WriteId{5}}});
  all["stat_shards request"] = shard::encode_stat_request({key});
  Encoder answer;
  shard::encode_stat_answer(answer, shard::ShardInfo{key, stamp, 2, 70'000});
  shard::encode_stat_answer(answer, make_error(ErrorCode::NotFound));
  all["stat_shards answer"] = answer.str();
}

void add_growing(Messages& all) {
  repair::RepairOrder order;
  order.object_id.bytes.fill(std::byte{0xAB});
  order.chunk_index = ChunkIndex{3};
  order.buildable_roles = 5;
  order.bytes_per_second = 6;
  order.is_damaged = true;
  all["repair order ..."] = repair::encode(order);
  all["repair answer ..."] = repair::encode({repair::RepairOutcome::unrepairable, 1, 2});
  NodeStatus status;
  status.node = NodeId{11};
  status.replica.role = raft::ReplicaRole::leader;
  status.replica.leader = NodeId{11};
  status.replica.term = 9;
  status.version = "0.1.0";
  shard::DriveInfo& drive = status.drives.emplace_back();
  drive.place = "/mnt/d0";
  drive.status.used_bytes = 5;
  all["ping answer ..."] = encode_node_status(status);
}

Messages encoded_now() {
  Messages all;
  add_raft(all);
  add_members(all);
  add_shards(all);
  add_growing(all);
  return all;
}

// Lines "name = hexadecimal".
Messages golden() {
  Messages all;
  std::ifstream lines(kGolden);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t at = line.find(" = ");
    if (at == std::string::npos) continue;
    all[line.substr(0, at)] = from_hex(line.substr(at + 3)).value();
  }
  return all;
}

TEST(MessageGolden, nodes_send_the_golden_bytes) {
  const Messages now = encoded_now();
  Messages expected = golden();
  if (std::getenv("PREDASTORE_WRITE_GOLDEN") != nullptr) {
    expected.insert(now.begin(), now.end());
    std::ofstream out(kGolden);
    for (const auto& [name, bytes] : expected)
      out << name << " = " << to_hex(as_bytes(bytes)) << "\n";
  }
  for (const auto& [name, bytes] : now) {
    ASSERT_TRUE(expected.contains(name)) << name;
    const bool may_grow = name.ends_with("...");
    const std::string begin = may_grow ? bytes.substr(0, expected[name].size()) : bytes;
    EXPECT_EQ(to_hex(as_bytes(begin)), to_hex(as_bytes(expected[name]))) << name;
  }
  EXPECT_EQ(now.size(), expected.size());
}

TEST(MessageGolden, nodes_decode_the_golden_bytes) {
  const Messages all = golden();
  const auto bytes_of = [&all](const std::string& name) { return as_bytes(all.at(name)); };
  for (const auto& [name, bytes] : all) {
    if (name.starts_with("raft kind") || name.starts_with("raft append")) {
      EXPECT_TRUE(raft::decode_message(as_bytes(bytes))) << name;
    }
    if (name.starts_with("members request")) {
      EXPECT_TRUE(decode_member_request(as_bytes(bytes))) << name;
    }
  }
  EXPECT_TRUE(raft::decode_stream_head(bytes_of("raft stream")));
  EXPECT_TRUE(raft::decode_read_question(bytes_of("read_index request")));
  EXPECT_TRUE(raft::decode_read_point(bytes_of("read_index answer")));
  EXPECT_TRUE(raft::decode_snapshot_request(bytes_of("snapshot request")));
  EXPECT_TRUE(raft::decode_manifest(bytes_of("snapshot manifest")));
  EXPECT_TRUE(decode_member_state(bytes_of("members state")));
  EXPECT_TRUE(decode_group_status(bytes_of("members list")));
  EXPECT_TRUE(shard::decode_fetch_request(bytes_of("fetch_shard request")));
  EXPECT_TRUE(shard::decode_store_request(bytes_of("store_shard request")));
  EXPECT_TRUE(shard::decode_delete_request(bytes_of("delete_shards request")));
  EXPECT_TRUE(shard::decode_stat_request(bytes_of("stat_shards request")));
  EXPECT_TRUE(repair::decode_repair_order(bytes_of("repair order ...")));
  EXPECT_TRUE(repair::decode_repair_answer(bytes_of("repair answer ...")));
  const auto status = decode_node_status(bytes_of("ping answer ..."));
  ASSERT_TRUE(status);
  EXPECT_EQ(status->version, "0.1.0");
  EXPECT_EQ(status->feature_level, FeatureLevel::first);
}

}  // namespace
}  // namespace predastore::cluster
