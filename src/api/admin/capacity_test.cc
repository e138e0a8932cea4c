#include "admin/capacity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <prometheus/text_serializer.h>

#include "admin/status.h"
#include "cluster/health/pool_report.h"
#include "cluster/health/space_survey.h"
#include "cluster/testing/reports.h"

namespace predastore::admin {
namespace {

class CapacityStatus : public ::testing::Test {
 protected:
  CapacityStatus() { add_drives(report_, Pool{}, {400, 100, 400}); }

  api::Status status() {
    for (const cluster::ClusterReport& part : pool_reports(report_))
      report_.space[part.state->ring.pool].capacity = writable_space(part, DegradedWrites::protect);
    return status_body(report_, judge(report_));
  }
  std::string metrics() {
    MetricsPage page;
    add_capacity_metrics(page, status());
    return prometheus::TextSerializer{}.Serialize(page.families());
  }
  static double gib(std::optional<std::uint64_t> bytes) {
    return static_cast<double>(bytes.value()) / (1 << 30);
  }

  const Pool hdd_ = Pool::parse("hdd").value();
  cluster::ClusterReport report_ = cluster::three_nodes();
};

TEST_F(CapacityStatus, names_the_limiting_node_and_no_pool) {
  const api::Capacity capacity = status().capacity;
  EXPECT_NEAR(gib(capacity.writable_bytes), 190, 4);
  EXPECT_NEAR(gib(capacity.stranded_bytes), 380, 8);
  EXPECT_EQ(capacity.limiting_node, "n2");
  EXPECT_THAT(metrics(), ::testing::HasSubstr("predastore_capacity_limiting_node{node=\"n2\"} 1"));
  report_.nodes[1].drives[0].state = shard::DriveState::full;
  EXPECT_THAT(encode_json(status()) + metrics(), ::testing::Not(::testing::HasSubstr("pool")));
}

TEST_F(CapacityStatus, the_gain_of_balancing_is_a_warning_until_the_operator_decides) {
  report_.space[Pool{}].balancing_gain_bytes = 5U << 20;
  EXPECT_EQ(status().capacity.balancing_gain_bytes, 5U << 20);
  EXPECT_TRUE(status().problems.empty());
  report_.is_balancing_undecided = true;
  EXPECT_EQ(status().state, "healthy");
  EXPECT_EQ(status().problems.at(0).command, "predastore cluster set --balancing on");
}

TEST_F(CapacityStatus, the_total_omits_an_unused_pool) {
  add_drives(report_, hdd_, {1000, 1000, 1000});
  EXPECT_NEAR(gib(status().capacity.writable_bytes), 190, 4);
  EXPECT_THAT(metrics(), ::testing::HasSubstr("predastore_pool_in_use{pool=\"hdd\"} 0"));
  report_.selections.insert({hdd_, {1, 1}});
  EXPECT_EQ(status().pools.value().at(1).rs, "1+1");
  EXPECT_NEAR(gib(status().capacity.writable_bytes), 190 + 1425, 50);
}

TEST_F(CapacityStatus, pools_on_one_file_system_share_its_free_space) {
  add_drives(report_, hdd_, {400, 100, 400});
  report_.selections.insert({hdd_, {2, 1}});
  for (cluster::NodeReport& node : report_.nodes) {
    for (shard::DriveInfo& drive : node.drives) drive.status.file_system = 7;
  }
  EXPECT_NEAR(gib(status().capacity.writable_bytes), 190, 4);
}

TEST_F(CapacityStatus, the_advice_for_a_full_drive_names_its_pool) {
  add_drives(report_, hdd_, {1000});
  report_.nodes[0].drives[1].state = shard::DriveState::full;
  EXPECT_EQ(status().problems.at(0).command, "predastore drive add NEW_PATH --node n1 --pool hdd");
}

}  // namespace
}  // namespace predastore::admin
