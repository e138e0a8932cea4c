// The messages and fields that cluster/message_golden_test.cc lacks, as a build of feature level 18
// encodes them. PREDASTORE_WRITE_GOLDEN=1 adds new messages to the file.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>

#include "activity/messages.h"
#include "base/text.h"
#include "cluster/health/node_status.h"
#include "cluster/health/shard_locator.h"
#include "repair/healing/repair_order.h"
#include "repair/jobs/copy_order.h"
#include "shard/service/shard_messages.h"

namespace predastore::cluster {
namespace {

// Distinct values reveal fields that have changed places.
template <class... T>
void number_from(unsigned first, T&... fields) {
  ((fields = static_cast<T>(first++)), ...);
}

template <class Id>
Id id_filled_with(char byte) {
  return Id::from(as_bytes(std::string(sizeof(Id), byte)));
}

shard::DriveStatus numbered_drive(unsigned first) {
  shard::DriveStatus drive;
  drive.is_available = true;
  number_from(first, drive.capacity_bytes, drive.used_bytes, drive.live_bytes, drive.queued_bytes,
              drive.shard_file_count, drive.durable_sequence, drive.damage_count, drive.group_count,
              drive.sync_count, drive.written_bytes, drive.read_bytes, drive.abandoned_file_count,
              drive.read_error_count, drive.write_error_count, drive.file_system);
  return drive;
}

NodeStatus status_with_all_sections() {
  NodeStatus status;
  number_from(1, status.node, status.replica.leader.emplace(), status.replica.term,
              status.replica.commit_index, status.replica.applied_index, status.node_digest,
              status.feature_level);
  status.replica.failure = "failure";
  status.version = "0.9.0";
  status.drive = numbered_drive(10);
  shard::DriveInfo& drive = status.drives.emplace_back();
  drive.id = id_filled_with<DriveId>('d');
  drive.place = "/mnt/d0";
  drive.problem = "problem";
  drive.state = shard::DriveState::rebuilding;
  drive.is_unreconciled = drive.is_leaving = true;
  drive.status = numbered_drive(30);
  auto& sweep = status.upkeep.sweep;
  auto& reconcile = status.upkeep.reconcile;
  number_from(50, drive.rebuild.files_done, drive.rebuild.files_total, sweep.removed,
              sweep.removed_bytes, sweep.passes, reconcile.passes, reconcile.chunks_compared,
              reconcile.chunks_expected, reconcile.shards_missing,
              status.upkeep.drives_rolled_back);
  auto& heal = status.heal;
  auto& progress = heal.progress;
  number_from(70, heal.chunks_repaired, heal.bytes_repaired, heal.reports_waiting,
              heal.clients.in_flight, heal.clients.late, progress.elapsed_ms, progress.chunks_done,
              progress.bytes_done, progress.chunks_left, progress.bytes_left,
              progress.chunks_waiting, progress.chunks_unrepairable, progress.bytes_per_second,
              progress.limit_bytes_per_second, progress.chunks_by_redundancy[1]);
  sweep.is_off = progress.is_leading = status.is_adopting = true;
  progress.damaged = {{id_filled_with<ObjectId>('o'), ChunkIndex{3}, 1, 2}};
  status.clones = {{NodeId{90}, "clone"}};
  status.uptime = 91ms;
  status.uploads = {92ms, {NodeId{93}, NodeId{94}}};
  status.lane = {true, "lane", 95, NodeId{96}, "reason", true, 97};
  return status;
}

class LaterMessagesGolden : public ::testing::Test {
 protected:
  LaterMessagesGolden() {
    std::ifstream lines(kPath);
    for (std::string name, equals, hex; lines >> name >> equals >> hex;) golden_[name] = hex;
  }

  // Checks both directions. A message whose name ends in "..." may grow at its end.
  template <class Message>
  void expect(const std::string& name, std::string (*encode)(const Message&),
              Result<Message> (*decode)(ByteSpan), const std::type_identity_t<Message>& message) {
    SCOPED_TRACE(name);
    const std::string sent = to_hex(as_bytes(encode(message)));
    if (std::getenv("PREDASTORE_WRITE_GOLDEN") != nullptr && golden_.emplace(name, sent).second)
      std::ofstream(kPath, std::ios::app) << name << " = " << sent << "\n";
    ASSERT_TRUE(golden_.contains(name));
    const std::string& expected = golden_[name];
    const std::size_t compared = name.ends_with("...") ? expected.size() : std::string::npos;
    EXPECT_EQ(sent.substr(0, compared), expected);
    const Result<Message> received = decode(as_bytes(from_hex(expected).value()));
    ASSERT_TRUE(received);
    EXPECT_EQ(to_hex(as_bytes(encode(*received))).substr(0, compared), expected);
  }

  const ObjectId object_ = id_filled_with<ObjectId>('o');
  const ShardKey key_{object_, ChunkIndex{3}, ShardRole{2}};

 private:
  static constexpr const char* kPath = PREDASTORE_SOURCE_DIR "/tests/golden/messages_level_18.txt";
  std::map<std::string, std::string> golden_;
};

TEST_F(LaterMessagesGolden, shard_messages_keep_their_bytes) {
  using namespace shard;
  const ShardStamp stamp{WriteId{5}, Generation{6}, WriteEpoch{7}, Incarnation{8}};
  expect("relay_request", encode_relay_request, decode_relay_request,
         {NodeId{9}, {key_, SegmentIndex{1}, 4, WriteId{5}}});
  expect("store_apart_request", encode_store_apart_request, decode_store_apart_request,
         {{key_, stamp}, RoleSet{9}});
  expect("stored_apart", encode_stored_apart, decode_stored_apart,
         {WriteId{5}, {{ShardRole{1}, ShortDriveId{6}}, {ShardRole{2}, ShortDriveId{7}}}});
  EXPECT_EQ(decode_stored_try(as_bytes(from_hex("0500000000000000").value())).value(), WriteId{5});
  EXPECT_EQ(to_hex(as_bytes(encode_commit_frame({4, 5, 6, true}))), "03040000000500000006000000");
}

TEST_F(LaterMessagesGolden, repair_messages_keep_their_bytes) {
  using namespace repair;
  expect<RepairOrder>("repair_order...", repair::encode, decode_repair_order,
                      {object_, ChunkIndex{3}, 4, 5, true, {{ShardRole{2}, NodeId{6}, NodeId{7}}}});
  expect("move_order...", encode_move_order, decode_move_order,
         {object_, ChunkIndex{3}, Generation{4}, RingEpoch{5}, {NodeId{6}, NodeId{7}}});

  CopyOrder order;
  order.source = id_filled_with<ObjectId>('s');
  chunk::ChunkTarget& target = order.target;
  target.object_id = object_;
  target.compression = Compression::zstd;
  number_from(1, target.rs.parity_shards, target.rs.data_shards, target.chunk_index,
              target.ring_epoch, target.placement_hash, target.write_epoch, target.incarnation);
  target.candidates = {NodeId{8}, NodeId{9}};
  expect("copy_order_without_zones", encode_copy_order, decode_copy_order, order);
  target.zones = {10, 11};
  expect("copy_order...", encode_copy_order, decode_copy_order, order);

  CopiedChunk copied;
  ChunkLayout& layout = copied.layout;
  layout.object_id = object_;
  number_from(1, layout.rs.parity_shards, layout.rs.data_shards, layout.chunk_index,
              layout.ring_epoch, layout.placement_hash, layout.write_epoch, layout.size_bytes,
              layout.generation, layout.crc64nvme);
  layout.places.resize(3);
  layout.places[1] = {NodeId{10}, WriteId{11}, true, false, ShortDriveId{12}};
  expect("copied_chunk...", encode_copied_chunk, decode_copied_chunk, copied);
}

TEST_F(LaterMessagesGolden, cluster_messages_keep_their_bytes) {
  expect("node_status...", encode_node_status, decode_node_status, status_with_all_sections());
  expect("presence_without_groups", encode_presence, decode_presence, {1, 2, "host"});
  expect("presence_without_index", encode_presence, decode_presence,
         {1, 2, "host", GroupNews{3, {4, 5}, 0}});
  expect("presence_answer...", encode_presence_answer, decode_presence_answer,
         {true, false, 2, "host", GroupNews{3, {4, 5}, 6}});
  expect("locate_request...", encode_locate_request, decode_locate_request, {{key_, WriteId{5}}});
  expect("locate_response...", encode_locate_response, decode_locate_response, {"/d0", "", "/d2"});
}

TEST_F(LaterMessagesGolden, activity_messages_keep_their_bytes) {
  using namespace activity;
  Slot slot{998};
  slot.classes[1] = {1, 2, 3, 4};
  number_from(5, slot.classes[1].latency.buckets[0], slot.classes[1].latency.buckets[127]);
  expect("slot_report...", encode_slot_report, decode_slot_report, {1000, {slot}});
  expect("trace_read...", encode_trace_read, decode_trace_read,
         {{"bucket", "prefix", "user", "operation", true, 2}, {3, 4}, 5, 6});
  const TraceRecord record{5, "a", "b", "c", "d", "e", "f", "g", "h", "i", 6, 7, 8, 9};
  expect("trace_batch...", encode_trace_batch, decode_trace_batch, {{2, 3}, 4, true, {record}});
}

}  // namespace
}  // namespace predastore::cluster
