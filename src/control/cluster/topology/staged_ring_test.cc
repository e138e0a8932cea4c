#include "cluster/topology/staged_ring.h"

#include <gtest/gtest.h>

namespace predastore::cluster {
namespace {

TEST(StagedRing, reads_the_stored_form_of_releases_without_versions) {
  const std::string text = R"({"epoch":4,"algorithm":1,"vnodes":64,"slots":[{"slot":2,)"
                           R"("node":"00000000000000ab","name":"n2","weight":50,"zone":"a"}]})";
  const auto staged = StagedRing::decode(text);
  ASSERT_TRUE(staged);
  EXPECT_EQ(staged->version, 5U);
  EXPECT_EQ(staged->ring.epoch, RingEpoch{4});
  EXPECT_EQ(staged->ring.slots.at(0), (RingSlot{SlotId{2}, NodeId{0xab}, 50, "a"}));
  EXPECT_EQ(staged->encode(), text);
}

TEST(StagedRing, rejects_a_damaged_stored_form) {
  for (const char* text : {"x", "{}", R"({"slots":[{"node":"n2"}]})"})
    EXPECT_FALSE(StagedRing::decode(text)) << text;
}

}  // namespace
}  // namespace predastore::cluster
