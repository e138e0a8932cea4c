#include "admin/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::admin {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

cluster::ClusterReport two_of_three() {
  cluster::ClusterReport report;
  for (std::uint64_t i = 1; i <= 3; ++i) {
    cluster::NodeReport node;
    node.id = NodeId{i};
    node.is_up = node.is_drive_good = i != 2;
    node.capacity_bytes = 300;
    node.used_bytes = 30;
    report.nodes.push_back(node);
  }
  report.state.emplace().feature_level = kBuildFeatureLevel;
  report.state->object_count = 7;
  return report;
}

TEST(Metrics, are_prometheus_text_with_one_help_and_type_a_family) {
  const cluster::ClusterReport report = two_of_three();
  LocalNumbers local;
  local.node.drive.written_bytes = 12;
  local.node.version = "0.1.0";
  const std::string text = metrics_text(report, cluster::judge(report), local);
  EXPECT_THAT(text, HasSubstr("predastore_cluster_nodes{state=\"up\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("predastore_cluster_nodes{state=\"down\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("predastore_capacity_bytes{kind=\"raw\"} 600\n"));
  EXPECT_THAT(text, HasSubstr("predastore_capacity_bytes{kind=\"usable\"} 400\n"));
  EXPECT_THAT(text, HasSubstr("predastore_objects 7\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE predastore_drive_written_bytes_total counter\n"));
  EXPECT_THAT(text, HasSubstr("predastore_drive_written_bytes_total 12\n"));
  EXPECT_THAT(text, HasSubstr("predastore_build_info{version=\"0.1.0\"} 1\n"));
  const std::string type = "# TYPE predastore_cluster_nodes gauge\n";
  EXPECT_EQ(text.find(type), text.rfind(type));
}

TEST(Metrics, buckets_are_shown_when_they_are_counted) {
  cluster::ClusterReport report = two_of_three();
  report.largest_buckets = {{"photos", 3, 4096, 512, false, 10'000}, {"old", 1, 1, 1, true, 0}};
  const std::string text = metrics_text(report, cluster::judge(report), LocalNumbers{});
  EXPECT_THAT(text, HasSubstr("predastore_bucket_objects{bucket=\"photos\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("predastore_bucket_bytes{bucket=\"photos\",kind=\"parts\"} 512\n"));
  EXPECT_THAT(text, HasSubstr("predastore_bucket_quota_bytes{bucket=\"photos\"} 10000\n"));
  EXPECT_THAT(text, Not(HasSubstr("\"old\"")));
}

TEST(Metrics, drives_are_counted_by_state_and_shown_by_place) {
  cluster::ClusterReport report = two_of_three();
  LocalNumbers local;
  local.node.drive.read_error_count = 4;
  for (const auto state : {shard::DriveState::ok, shard::DriveState::failed}) {
    shard::DriveInfo drive;
    drive.place = state == shard::DriveState::ok ? "/mnt/a" : "/mnt/b";
    drive.state = state;
    drive.status.is_available = state == shard::DriveState::ok;
    drive.status.used_bytes = 5;
    local.node.drives.push_back(drive);
  }
  report.nodes[0].drives = local.node.drives;
  const std::string text = metrics_text(report, cluster::judge(report), local);
  EXPECT_THAT(text, HasSubstr("predastore_cluster_drives{state=\"ok\"} 2\n"));  // and one of node 3
  EXPECT_THAT(text, HasSubstr("predastore_cluster_drives{state=\"failed\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("predastore_cluster_drives{state=\"full\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("predastore_drive_available{drive=\"/mnt/b\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("predastore_drive_used_bytes{drive=\"/mnt/a\"} 5\n"));
  EXPECT_THAT(text, HasSubstr("predastore_drive_errors_total{kind=\"read\"} 4\n"));
}

TEST(Metrics, uploads_that_were_abandoned_show) {
  cluster::ClusterReport report = two_of_three();
  report.uploads = meta::OpenUploads{5, 2, 700, 1'000};
  report.uploads_counted_ms = 91'000;
  const std::string text = metrics_text(report, cluster::judge(report), LocalNumbers{});
  EXPECT_THAT(text, HasSubstr("predastore_multipart_uploads 5\n"));
  EXPECT_THAT(text, HasSubstr("predastore_multipart_uploads_old 2\n"));
  EXPECT_THAT(text, HasSubstr("predastore_multipart_uploads_bytes 700\n"));
  EXPECT_THAT(text, HasSubstr("predastore_multipart_uploads_oldest_seconds 90\n"));
  report.uploads.reset();
  EXPECT_THAT(metrics_text(report, cluster::judge(report), LocalNumbers{}),
              Not(HasSubstr("predastore_multipart_uploads")));
}

TEST(Metrics, what_is_not_known_is_left_out) {
  cluster::ClusterReport report = two_of_three();
  report.state.reset();
  const std::string text = metrics_text(report, cluster::judge(report), LocalNumbers{});
  EXPECT_THAT(text, Not(HasSubstr("predastore_objects")));
  EXPECT_THAT(text, HasSubstr("predastore_cluster_health_status 2\n"));
}

}  // namespace
}  // namespace predastore::admin
