// One node with several drives: shards move between them while it serves.
#include <gtest/gtest.h>

#include <filesystem>
#include <map>

#include "base/text.h"
#include "node/testing/test_cluster.h"
#include "repair/maintenance/own_shards.h"
#include "repair/pass_position.h"

namespace predastore::node {
namespace {

using testing::text_of;

constexpr std::uint64_t kCapacity = 256u << 20;
constexpr std::size_t kObjects = 12;
constexpr std::size_t kObjectBytes = 600'000;

class DriveBalancing : public testing::TestCluster {
 public:
  static constexpr std::size_t kNone = 99;

  // With RS(2,1) on so many drives, of which one may leave.
  Task<void> start_with(std::size_t count, std::size_t leaver) {
    adjust_ = [this, count, leaver](NodeOptions& options) {
      options.config.nodes.resize(1);
      options.config.nodes[0].drives = 3;
      for (std::size_t i = 0; i < count; ++i)
        options.config.drives.push_back(entry(i, i == leaver));
      options.write_epoch_interval = 200ms;
      options.balance.interval = 50ms;
      options.balance.bytes_per_second = 0;
    };
    nodes_.resize(1);
    transports_.resize(1);
    co_await start(0);
    const auto ready = co_await nodes_[0]->wait_until_ready(now() + 60s);
    EXPECT_TRUE(ready.has_value()) << ready.error().to_string();
  }
  DriveEntry entry(std::size_t number, bool is_leaving) const {
    const std::string place = "d" + std::to_string(number);
    return {base_ + "/" + place, place, kCapacity, is_leaving};
  }
  Task<Result<void>> change_to(std::size_t count, std::size_t leaver) {
    std::vector<shard::DrivePart> parts;
    for (std::size_t i = 0; i < count; ++i) {
      const DriveEntry each = entry(i, i == leaver);
      parts.push_back({{each.directory, each.place}, each.capacity_bytes, each.is_leaving});
    }
    std::string none;
    co_return co_await nodes_[0]->drives().change_to(std::move(parts), std::move(none));
  }
  Task<void> store_all() {
    co_await make_bucket(*nodes_[0]);
    for (std::size_t i = 0; i < kObjects; ++i) {
      const auto stored =
          co_await put(*nodes_[0], key(i), text_of(kObjectBytes, static_cast<int>(i)));
      EXPECT_TRUE(stored.has_value()) << stored.error().to_string();
    }
  }
  // Every object can be read, and each shard is on the drive that its layout names, and on no
  // other.
  Task<void> expect_all() {
    for (std::size_t i = 0; i < kObjects; ++i) {
      const auto got = co_await get(*nodes_[0], key(i));
      EXPECT_TRUE(got.has_value() && *got == text_of(kObjectBytes, static_cast<int>(i))) << i;
    }
    std::string first;
    const auto layouts =
        co_await nodes_[0]->meta().layouts_after(std::move(first), 1000, now() + 20s);
    EXPECT_TRUE(layouts.has_value() && layouts->size() == kObjects);
    for (const ChunkLayout& layout : *layouts) {
      for (std::size_t role = 0; role < layout.places.size(); ++role) {
        const ShardKey shard{layout.object_id, layout.chunk_index,
                             ShardRole{static_cast<std::uint8_t>(role)}};
        const auto holders = co_await nodes_[0]->drives().holders_of(
            shard, layout.places[role].write_id, now() + 20s);
        EXPECT_EQ(holders.size(), 1U);
        EXPECT_EQ(shard::short_id(holders.front()), layout.places[role].drive);
      }
    }
  }
  std::uint64_t live(std::size_t drive) {
    return nodes_[0]->drives().drives().at(drive).status.live_bytes;
  }
  static std::string key(std::size_t number) { return "object " + std::to_string(number); }
};

// The last drive of four leaves; the others take its shards.
Task<void> empty_a_drive(DriveBalancing* test, bool is_restarted) {
  co_await test->start_with(4, DriveBalancing::kNone);
  co_await test->store_all();
  EXPECT_GT(test->live(3), 0U);
  if (is_restarted) {
    // As when the process was killed in a move: a copy is there, and the layout is as it was.
    const auto drives = test->nodes_[0]->drives().drives();
    const auto there =
        co_await test->nodes_[0]->drives().inventory_of(drives[3].id, std::nullopt, 1);
    EXPECT_TRUE(there.has_value() && there->size() == 1);
    for (std::size_t to = 0; to < 3; ++to) {
      const shard::ShardInfo& info = there->front();
      (void)co_await test->nodes_[0]->drives().copy(info.key, info.stamp.write_id, drives[3].id,
                                                    drives[to].id, RoleSet{}, test->now() + 20s);
    }
    co_await test->stop_all();
    std::filesystem::create_directories(test->base_ + "/n1");
    Buffer empty;
    const auto noted = co_await write_file_durably(
        test->host_.files, test->base_ + "/n1/drives.moving", std::move(empty));
    EXPECT_TRUE(noted.has_value());
    co_await test->start_with(4, 3);
  } else {
    const auto changed = co_await test->change_to(4, 3);
    EXPECT_TRUE(changed.has_value()) << changed.error().to_string();
  }
  const auto is_empty = [test] { return test->live(3) == 0; };
  const bool emptied = co_await test->await(is_empty);
  EXPECT_TRUE(emptied);
  const auto is_settled = [test] {
    return !std::filesystem::exists(test->base_ + "/n1/drives.moving");
  };
  const bool settled = co_await test->await(is_settled);
  EXPECT_TRUE(settled);
  co_await test->expect_all();
  const auto gone = co_await test->change_to(3, DriveBalancing::kNone);
  EXPECT_TRUE(gone.has_value()) << gone.error().to_string();
  co_await test->expect_all();
  co_await test->stop_all();
}

TEST_F(DriveBalancing, a_drive_that_leaves_gets_empty_and_layouts_follow) {
  run(empty_a_drive(this, false));
}

TEST_F(DriveBalancing, a_move_that_a_crash_has_interrupted_is_ended) {
  run(empty_a_drive(this, true));
}

Task<void> keep_apart(DriveBalancing* test) {
  co_await test->start_with(3, DriveBalancing::kNone);
  co_await test->store_all();
  const std::uint64_t before = test->live(2);
  const auto changed = co_await test->change_to(3, 2);
  EXPECT_TRUE(changed.has_value());
  const DriveId leaving = test->nodes_[0]->drives().drives()[2].id;
  const auto is_told = [test, leaving] {
    return !test->nodes_[0]->balance().obstacle_of(leaving).empty();
  };
  const bool told = co_await test->await(is_told);
  EXPECT_TRUE(told);
  EXPECT_EQ(test->live(2), before);
  co_await test->expect_all();
  // A fourth drive is what was missing.
  const auto added = co_await test->change_to(4, 2);
  EXPECT_TRUE(added.has_value()) << added.error().to_string();
  const auto is_empty = [test] { return test->live(2) == 0; };
  const bool emptied = co_await test->await(is_empty);
  EXPECT_TRUE(emptied);
  co_await test->expect_all();
  co_await test->stop_all();
}

TEST_F(DriveBalancing, shards_of_one_chunk_never_share_a_drive) { run(keep_apart(this)); }

Task<void> resume_balancing(DriveBalancing* test) {
  co_await test->start_with(3, DriveBalancing::kNone);
  co_await test->store_all();
  Node& node = *test->nodes_[0];
  const DriveId leaving = node.drives().drives()[2].id;
  const auto shards = co_await node.drives().inventory_of(leaving, std::nullopt, kObjects - 2);
  repair::PassRecord position;
  position.cursor = repair::shard_cursor(shards.value().back().key);
  position.counts[2] = 500;  // immovable shards
  for (const shard::DriveInfo& drive : node.drives().drives())
    position.token.append(as_text(drive.id.span())).push_back(drive.id == leaving ? '-' : '+');
  const std::string setting = "pass/balance/" + to_hex(leaving.span());
  const std::string text = position.encode();
  const auto stored = co_await node.meta().put_setting(setting, text, test->now() + 20s);
  EXPECT_TRUE(stored.has_value());
  const auto changed = co_await test->change_to(3, 2);
  EXPECT_TRUE(changed.has_value());
  const auto has_resumed = [&node, leaving] {
    return node.balance().obstacle_of(leaving).find("502 shards") != std::string::npos;
  };
  const bool resumed = co_await test->await(has_resumed);
  EXPECT_TRUE(resumed);
  co_await test->stop_all();
}

TEST_F(DriveBalancing, a_pass_continues_from_its_stored_position) { run(resume_balancing(this)); }

}  // namespace
}  // namespace predastore::node
