#include "cluster/identity/group_memory.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

TEST(GroupMemory, reads_back_and_broken_ones_are_refused) {
  GroupMemory memory;
  memory.group = 7;
  memory.next = 9;
  memory.replaced = {3, 5};
  const std::string bytes = encode_group_memory(memory);
  const auto back = decode_group_memory(as_bytes(bytes));
  ASSERT_TRUE(back.has_value());
  EXPECT_EQ(*back, memory);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_group_memory(as_bytes(bytes).first(size))) << size;
}

// A crash between the two writes of a recovery leaves the old group, and nothing was replaced.
TEST(GroupMemory, a_group_is_replaced_when_the_replica_is_of_the_next_one) {
  GroupMemory begun;
  begun.group = 7;
  begun.next = 9;
  GroupMemory cut_short = begun;
  settle(cut_short, 7);
  EXPECT_EQ(cut_short.group, 7u);
  EXPECT_EQ(cut_short.next, 0u);
  EXPECT_TRUE(cut_short.replaced.empty());
  settle(begun, 9);
  EXPECT_EQ(begun.group, 9u);
  EXPECT_EQ(begun.replaced, std::vector<std::uint64_t>{7});
  // A node that joins a group by itself has replaced nothing.
  settle(begun, 11);
  EXPECT_EQ(begun.replaced, std::vector<std::uint64_t>{7});
}

}  // namespace
}  // namespace predastore::cluster
