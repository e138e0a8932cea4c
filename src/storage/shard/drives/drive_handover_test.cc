#include "shard/drives/drive_handover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shard/testing/drive_set_support.h"

namespace predastore::shard {
namespace {

using testing::DriveMachine;
using ::testing::HasSubstr;

DriveHandover handover_to(NodeId node, const DriveMachine& machine, std::size_t drive) {
  return {machine.options.store.cluster, machine.options.store.node, node,
          machine.options.drives[drive].at.place};
}

TEST(DriveHandover, another_node_opens_the_drives_with_all_that_is_on_them) {
  DriveMachine machine;
  ASSERT_TRUE(machine.open());
  for (std::uint32_t i = 0; i < 20; ++i) ASSERT_TRUE(machine.put(i, 1 + i, 3000));
  ASSERT_TRUE(machine.close());
  const NodeId next{77};
  for (int again = 0; again < 2; ++again) {  // as after a crash in the middle
    for (std::size_t i = 0; i < 3; ++i) {
      const auto done = machine.run(
          hand_drive_over(machine.env(), "/d" + std::to_string(i), handover_to(next, machine, i)));
      ASSERT_TRUE(done) << done.error().to_string();
    }
  }
  const auto back = machine.open();
  ASSERT_FALSE(back);
  EXPECT_THAT(back.error().detail, HasSubstr("belongs to node 000000000000004d"));
  machine.options.store.node = next;
  machine.options.list_path = "/next/drives.list";
  ASSERT_TRUE(machine.open());
  for (std::uint32_t i = 0; i < 20; ++i) machine.expect_holds(i, 1 + i, 3000);
  ASSERT_TRUE(machine.put(20, 21, 3000));
  machine.kill();  // old and new files on one drive
  ASSERT_TRUE(machine.open());
  for (std::uint32_t i = 0; i < 21; ++i) machine.expect_holds(i, 1 + i, 3000);
}

TEST(DriveHandover, a_drive_of_somebody_else_and_no_drive_are_refused) {
  DriveMachine machine;
  ASSERT_TRUE(machine.open());
  ASSERT_TRUE(machine.close());
  DriveHandover wrong = handover_to(NodeId{77}, machine, 0);
  wrong.from = NodeId{5};
  const std::string before = machine.read_text("/d0/drive.id");
  EXPECT_EQ(machine.run(hand_drive_over(machine.env(), "/d0", wrong)).error().code,
            ErrorCode::InvalidArgument);
  wrong = handover_to(NodeId{77}, machine, 0);
  wrong.cluster.bytes[1] = std::byte{1};
  EXPECT_EQ(machine.run(hand_drive_over(machine.env(), "/d0", wrong)).error().code,
            ErrorCode::InvalidArgument);
  EXPECT_EQ(machine.read_text("/d0/drive.id"), before);
  const auto none =
      machine.run(hand_drive_over(machine.env(), "/nowhere", handover_to(NodeId{77}, machine, 0)));
  EXPECT_EQ(none.error().code, ErrorCode::NotFound);
}

}  // namespace
}  // namespace predastore::shard
