#include "cluster/health/acknowledged_loss.h"

#include <gmock/gmock.h>

#include "cluster/testing/reports.h"

namespace predastore::cluster {
namespace {

class AcknowledgedLoss : public ::testing::Test {
 protected:
  void queue_chunk(bool is_lost) {
    meta::RepairItem item;
    item.layout.chunk_index = ChunkIndex{static_cast<std::uint32_t>(report_.waiting.size())};
    item.layout.places = {{NodeId{1}, WriteId{1}, false, true},
                          {NodeId{2}, WriteId{2}, is_lost, true},
                          {NodeId{3}, WriteId{}, true, true}};
    report_.waiting.push_back(item);
    ++report_.state->repair_pending;
    if (!is_lost) return;
    ++leader().chunks_unrepairable;
    ++leader().chunks_by_redundancy.front();
    if (leader().damaged.size() < repair::kDamagedChunksMax)
      leader().damaged.push_back({item.layout.object_id, item.layout.chunk_index, 1, 2});
  }
  repair::HealProgress& leader() { return report_.nodes[0].heal.progress; }
  ClusterReport seen() const {
    ClusterReport report = report_;
    exclude_acknowledged(report, setting_);
    return report;
  }
  Result<void> acknowledge() {
    PREDA_TRY(setting_, acknowledge_loss(seen(), leader()));
    return {};
  }

  ClusterReport report_ = three_nodes();
  std::string setting_;
};

TEST_F(AcknowledgedLoss, is_a_warning_that_hides_no_later_fault) {
  queue_chunk(true);
  EXPECT_NE(judge(seen()).state, State::healthy);
  ASSERT_TRUE(acknowledge());
  EXPECT_EQ(judge(seen()).state, State::healthy);
  EXPECT_EQ(judge(seen()).tolerances.node.count, 1);
  EXPECT_THAT(judge(seen()).warnings(),
              ::testing::ElementsAre(::testing::HasSubstr("loss of 1 chunk.")));

  queue_chunk(false);
  EXPECT_EQ(judge(seen()).state, State::degraded);
  EXPECT_TRUE(judge(seen()).is_readable);
  queue_chunk(true);
  EXPECT_FALSE(judge(seen()).is_readable);
  ASSERT_TRUE(acknowledge());
  EXPECT_EQ(seen().state->repair_pending, 1U);
}

TEST_F(AcknowledgedLoss, ends_with_a_repair) {
  queue_chunk(true);
  ASSERT_TRUE(acknowledge());
  report_.waiting[0].layout.generation = Generation{7};
  EXPECT_FALSE(judge(seen()).is_readable);
}

TEST_F(AcknowledgedLoss, includes_the_chunks_that_the_leader_only_counts) {
  for (std::size_t i = 0; i <= repair::kDamagedChunksMax; ++i) queue_chunk(true);
  ASSERT_TRUE(acknowledge());
  EXPECT_EQ(judge(seen()).state, State::healthy);
  queue_chunk(true);
  EXPECT_EQ(find_new_losses(seen(), leader()).size(), 1U);
}

TEST_F(AcknowledgedLoss, hides_no_loss_that_a_new_leader_finds_first) {
  queue_chunk(true);
  ASSERT_TRUE(acknowledge());
  leader() = repair::HealProgress{};
  leader().is_leading = true;
  queue_chunk(true);
  EXPECT_THAT(judge(seen()).reasons(), ::testing::Contains(::testing::HasSubstr("beyond repair")));
}

TEST_F(AcknowledgedLoss, requires_a_loss_all_nodes_all_drives_and_the_complete_queue) {
  queue_chunk(false);
  EXPECT_FALSE(acknowledge());
  queue_chunk(true);
  report_.nodes[2].is_up = false;
  EXPECT_FALSE(acknowledge());
  report_.nodes[2].is_up = true;
  report_.nodes[2].drives.emplace_back().state = shard::DriveState::failed;
  EXPECT_FALSE(acknowledge());
  report_.nodes[2].drives.pop_back();
  ++report_.state->repair_pending;
  EXPECT_FALSE(acknowledge());
}

}  // namespace
}  // namespace predastore::cluster
