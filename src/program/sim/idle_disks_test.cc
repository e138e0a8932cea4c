// Hard disks beside SSDs: they rest while the cluster is idle, and may be slow to wake up.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "admin/api/pools.h"
#include "admin/api/scrub.h"
#include "admin/api/status.h"
#include "meta/settings.h"
#include "raft/copies/copies.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

// The parameter is the number of nodes.
class IdleDisks : public ObjectCluster, public ::testing::WithParamInterface<std::size_t> {
 protected:
  void TearDown() override {
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      cluster_->disk(i).hook = nullptr;
      cluster_->disk(i).on_store_read = nullptr;
    }
  }

  void start_with_objects() {
    const Pool hdd = hdd_pool();
    tunables_.write_epoch_interval = 1min;
    tunables_.election_timeout = 2s;
    tunables_.heartbeat_interval = 500ms;
    tunables_.repair_interval = 5s;
    tunables_.sweep_interval = 6h;
    tunables_.scrub_period_hours = 14 * 24;
    tunables_.drive_pools = {{Pool{}, hdd}};
    if (GetParam() == 1) {
      tunables_.rs = {1, 1};
      tunables_.drive_pools = {{Pool{}, Pool{}, hdd, hdd, hdd}};
    }
    start(GetParam());
    create_bucket("cold", {2, 1}, hdd);
    put_each_form("cold", "key");
  }

  // Starts to count when the work that follows the uploads has ended.
  void start_and_watch() {
    tunables_.is_installed = true;
    start_with_objects();
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      cluster_->disk(i).hook = [this, i](DiskOperation operation, const std::string& path) {
        if (is_on_hard_disk(path) && !is_cached(i, operation, path)) count_request(path);
        return Result<void>{};
      };
      cluster_->disk(i).on_store_read = [this](const std::string& path) {
        if (is_on_hard_disk(path)) count_request(path);
      };
    }
    pass(4min);
    requests_.clear();
  }

  // As Prometheus and a console that stays open.
  void poll_for(Duration time) {
    const Door door{cluster_->life(gateway_)};
    admin::Dispatcher& dispatcher = door.program().dispatcher();
    for (const Instant end = scheduler_.now() + time; scheduler_.now() < end; pass(1min)) {
      const auto metrics =
          run(dispatcher.dispatch(dispatcher.find_route("GET", "/metrics"), {}, ""));
      ASSERT_TRUE(metrics && metrics->status == 200);
      ASSERT_EQ(call_admin(door, admin::api::kGetStatus).value().state, "healthy");
      ASSERT_TRUE(call_admin(door, admin::api::kListPools));
      ASSERT_TRUE(call_admin(door, admin::api::kGetScrub));
      ASSERT_TRUE(run(meta::settings::kKeyUsedMs.put(meta(), 1, soon(), "console")));
    }
  }

  // The drives then need 20 s for their first request.
  void spin_down() {
    pass(150s);
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      cluster_->disk(i).faults.hanging_part = "/drives/";
      cluster_->disk(i).faults.hangs_until = scheduler_.now() + 20s;
    }
  }

  admin::api::Status status() {
    return call_admin(Door{cluster_->life(gateway_)}, admin::api::kGetStatus).value();
  }

  std::map<std::string, std::size_t> requests_;  // by path, outside the daily burst
  std::size_t burst_request_count_ = 0;

 private:
  bool is_on_hard_disk(const std::string& path) const {
    constexpr std::string_view kDrives = "/data/drives/";
    return path.starts_with(kDrives) &&
           tunables_.drive_pools[0].at(std::stoul(path.substr(kDrives.size()))) != Pool{};
  }
  // The kernel keeps inodes, small files and directories that are read every minute.
  bool is_cached(std::size_t machine, DiskOperation operation, const std::string& path) {
    if (operation != DiskOperation::open && operation != DiskOperation::read) return false;
    const bool needs_only_inode = operation == DiskOperation::open && path.ends_with(".shard");
    if (!needs_only_inode && path.find("/shards") != std::string::npos) return false;
    if (path.find("/journal/") != std::string::npos) return false;
    const Instant now = scheduler_.now();
    return std::exchange(cached_until_[{machine, path}], now + 90s) > now;
  }
  void count_request(const std::string& path) {
    if (cluster_->life(0)->host.clock.wall_now().time_since_epoch() % 24h < 10min)
      ++burst_request_count_;
    else
      ++requests_[path];
  }

  std::map<std::pair<std::size_t, std::string>, Instant> cached_until_;
};

TEST_P(IdleDisks, get_no_request_while_the_cluster_is_polled) {
  start_and_watch();
  poll_for(3min);
  EXPECT_TRUE(requests_.empty()) << ::testing::PrintToString(requests_);
  create_bucket("new", {2, 1}, hdd_pool());
  pass(15s);
  EXPECT_THAT(requests_, ::testing::Contains(::testing::Key(::testing::HasSubstr("/journal/"))));
  if (GetParam() > 1) return;
  EXPECT_THAT(requests_, ::testing::Contains(::testing::Key(::testing::HasSubstr("/committed"))));
}

TEST_P(IdleDisks, serve_the_requests_that_wake_them) {
  start_with_objects();
  spin_down();
  const Result<void> stored = put("cold", "first");
  ASSERT_TRUE(stored) << stored.error().to_string();
  EXPECT_TRUE(all_have_scheme({2, 1}));
  spin_down();
  EXPECT_EQ(count_unreadable(), 0U);

  spin_down();
  const admin::api::Status before = status();
  create_bucket("new", {2, 1}, hdd_pool());  // only the journal writes to the drives
  for (int second = 0; second < 40; ++second) {
    pass(1s);
    const admin::api::Status now = status();
    ASSERT_EQ(now.state, "healthy");
    ASSERT_EQ(now.warnings, before.warnings);
  }
}
INSTANTIATE_TEST_SUITE_P(OnNodes, IdleDisks, ::testing::Values(1U, 3U));

class IdleDay : public IdleDisks {};

// The simulation starts at 22:13 UTC, so the first periodic scrub is at the second midnight.
TEST_P(IdleDay, hard_disks_are_used_only_in_the_daily_burst) {
  start_and_watch();
  poll_for(26h);
  EXPECT_TRUE(requests_.empty()) << ::testing::PrintToString(requests_);
  EXPECT_GT(burst_request_count_, 0U);
  RecordProperty("burst_requests", std::to_string(burst_request_count_));
  for (const shard::DriveInfo& drive : node(0).drives().drives())
    EXPECT_LT(drive.scrub.age_seconds, 3600U) << drive.place;
  EXPECT_EQ(count_unreadable(), 0U);
}
INSTANTIATE_TEST_SUITE_P(OneNode, IdleDay, ::testing::Values(1U));
INSTANTIATE_TEST_SUITE_P(ThreeNodes, IdleDay, ::testing::Values(3U));

class ReplacedSsd : public ObjectCluster {
 protected:
  // The node has failed over to a hard disk, and has a passive copy on the new SSD.
  void SetUp() override {
    tunables_.is_installed = true;
    tunables_.rs = {1, 0};
    tunables_.is_rs_automatic = true;
    tunables_.drive_pools = {{Pool{}, hdd_pool(), hdd_pool(), hdd_pool()}};
    start(1);
    create_bucket("cold", {2, 1}, hdd_pool());
    ASSERT_NO_FATAL_FAILURE(write_and_cut_power());
    cluster_->disk(0).replace_entries("/data", nullptr, "drives");
    cluster_->disk(0).wipe(ssd_);
    cluster_->start(0);
    ASSERT_TRUE(holds_within(120s, [this] { return cluster_->is_up(0) && is_reported(); }));
    ASSERT_FALSE(is_on_ssd());
    ASSERT_NO_FATAL_FAILURE(write_and_cut_power());
  }
  void write_and_cut_power() {
    ASSERT_TRUE(
        holds_within(120s, [this] { return node(0).copies()->status().drives_to_spare > 0; }));
    ASSERT_TRUE(put("cold", "key"));
    cluster_->kill(0, Cluster::Death::power);
  }
  void start_and_read() {
    cluster_->start(0);
    pass(10s);
    EXPECT_EQ(count_unreadable(), 0U);
  }
  bool is_on_ssd() { return node(0).config().data_dir.starts_with(ssd_); }
  bool is_reported() {
    const auto status = call_admin(Door{cluster_->life(0)}, admin::api::kGetStatus);
    return status && std::ranges::count(status->problems, "metadata_displaced",
                                        &admin::api::Problem::code) > 0;
  }

  const std::string ssd_ = NodeProgram::drive_directory(0);
};

TEST_F(ReplacedSsd, gets_the_metadata_at_the_next_start_and_may_fail_again) {
  start_and_read();
  EXPECT_TRUE(is_on_ssd());
  EXPECT_FALSE(is_reported());
  ASSERT_NO_FATAL_FAILURE(write_and_cut_power());
  cluster_->disk(0).wipe(ssd_);
  start_and_read();
}

TEST_F(ReplacedSsd, does_not_get_the_metadata_if_its_copy_is_damaged) {
  SimDisk& disk = cluster_->disk(0);
  for (const std::string& path : disk.file_paths()) {
    if (path.starts_with(ssd_ + "/metadata/copy/checkpoint.") && path.ends_with("/content"))
      (void)disk.flip_bit(path, 100);
  }
  start_and_read();
  EXPECT_FALSE(is_on_ssd());
}

}  // namespace
}  // namespace predastore::sim
