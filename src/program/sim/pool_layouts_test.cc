// Machines with a few SSDs and hard disks, and without a named scheme.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <map>

#include "admin/api/classes.h"
#include "admin/api/status.h"
#include "model/rs_scheme.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/recover_command.h"

namespace predastore::sim {
namespace {

class DefaultPools : public ObjectCluster {
 protected:
  using Drives = std::vector<std::pair<std::size_t, std::size_t>>;  // machine and drive

  // Every machine has these drives. The first shares its disk with the metadata.
  void install(std::size_t nodes, const std::vector<Pool>& pools, bool is_rs_automatic = true) {
    const auto unlabelled = static_cast<std::size_t>(std::ranges::count(pools, Pool{}));
    tunables_.rs = automatic_rs(nodes > 1 ? nodes : unlabelled);
    tunables_.is_rs_automatic = is_rs_automatic;
    tunables_.is_installed = true;
    tunables_.drive_pools = {pools};
    start(nodes);
    pass(5s);
    config_ = node(0).config();
  }
  void create_bucket_in(const std::string& name, Pool pool) {
    create_bucket(name, node(0).rs());
    ASSERT_TRUE(run(meta().set_bucket_options({name, {}, {}, {}, pool}, soon())));
  }
  void use_class_in(Pool pool) {
    storage_class_ = "STANDARD_IA";
    const admin::api::SetStorageClass request{.pool = pool.name(), .force = true};
    const auto set = call_admin(Door{cluster_->life(0)}, admin::api::kSetClass, request,
                                "/v1/classes/STANDARD_IA");
    ASSERT_TRUE(set) << set.error().to_string();
  }
  admin::api::Status status() {
    return call_admin(Door{cluster_->life(0)}, admin::api::kGetStatus).value();
  }
  // Its code is empty if the status does not have it.
  admin::api::Problem problem(const std::string& code) {
    for (const admin::api::Problem& each : status().problems) {
      if (each.code == code) return each;
    }
    return {};
  }
  Drives drives_in(Pool pool) const {
    Drives found;
    const std::vector<Pool> pools = tunables_.pools_of(0);
    for (std::size_t machine = 0; machine < cluster_->size(); ++machine) {
      for (std::size_t drive = 0; drive < pools.size(); ++drive) {
        if (pools[drive] == pool) found.emplace_back(machine, drive);
      }
    }
    return found;
  }
  void cut_power() {
    for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->kill(i, Cluster::Death::power);
    cluster_->bury();
  }
  void destroy(const Drives& lost) {
    for (const auto& [machine, drive] : lost) {
      SimDisk& disk = cluster_->disk(machine);
      if (drive == 0) disk.replace_entries(NodeProgram::kDataDirectory, nullptr, "drives");
      disk.wipe(NodeProgram::drive_directory(drive));
    }
  }
  void start_and_read(bool runs_recover) {
    for (std::size_t i = 1; i < cluster_->size(); ++i) cluster_->start(i);
    if (runs_recover) {
      pass(3s);
      commands_.push_back(std::make_unique<RecoverCommand>(scheduler_, *cluster_, 0, config_));
      const auto plan = commands_.back()->run(false, soon() + 300s);
      EXPECT_TRUE(plan) << plan.error().to_string();
    }
    cluster_->start(0);
    EXPECT_TRUE(
        holds_within(2min, [this] { return cluster_->is_up(0) && count_unreadable() == 0; }));
  }

  const std::vector<Pool> home_server_{Pool{}, hdd_pool(), hdd_pool(), hdd_pool()};

 private:
  node::Config config_;
  std::vector<std::unique_ptr<RecoverCommand>> commands_;
};

struct DiskLayout {
  std::size_t nodes = 0;
  std::size_t ssds = 0;
  std::size_t hdds = 0;
};

std::vector<DiskLayout> all_disk_layouts() {
  std::vector<DiskLayout> all;
  for (const std::size_t nodes : {1U, 3U}) {
    for (std::size_t ssds = 0; ssds <= 2; ++ssds) {
      for (std::size_t hdds = 1; hdds <= 6; ++hdds) all.push_back({nodes, ssds, hdds});
    }
  }
  return all;
}

std::string disk_layout_name(const ::testing::TestParamInfo<DiskLayout>& info) {
  return fmt::format("nodes{}_ssds{}_hdds{}", info.param.nodes, info.param.ssds, info.param.hdds);
}

class PoolLayouts : public DefaultPools, public ::testing::WithParamInterface<DiskLayout> {
 protected:
  // The names sort in either order, and one of two pools may be `default`.
  static std::vector<Pool> draw_pools(DiskLayout layout) {
    SimRandom random{(100 * layout.nodes) + (10 * layout.ssds) + layout.hdds};
    const std::uint64_t unlabelled = layout.ssds == 0 ? 2 : random.below(3);
    const auto draw = [&](std::uint64_t number) {
      const auto letter = static_cast<char>('a' + random.below(26));
      return number == unlabelled ? Pool{}
                                  : Pool::parse(fmt::format("{}-{}", letter, number)).value();
    };
    std::vector<Pool> pools(layout.ssds, draw(0));
    pools.resize(layout.ssds + layout.hdds, draw(1));
    return pools;
  }
  // In a new bucket, in a bucket on the first drives, and with a class on the last ones.
  void store_objects(const std::vector<Pool>& pools) {
    create_bucket("usual", node(0).rs());
    create_bucket_in("first", pools.front());
    ASSERT_TRUE(put("usual", "key", Form::encrypted));
    ASSERT_TRUE(put("first", "key"));
    use_class_in(pools.back());
    ASSERT_TRUE(put("first", "cold"));
    for (const Stored& version : stored_) {
      const ChunkLayout layout = find(version).layouts.at(0);
      EXPECT_EQ(to_text(layout.rs), to_text(automatic_rs(drives_in(layout.pool).size())));
      by_pool_[layout.pool].push_back(version);
    }
    const std::size_t widest =
        std::max(drives_in(pools.front()).size(), drives_in(pools.back()).size());
    EXPECT_EQ(find(stored_.front()).layouts.at(0).rs.parity_shards > 0, widest > 1);
  }
  // Starts from the snapshots. Other pools must stay readable, and this one if the status says so.
  void lose(const admin::api::PoolStatus& promise, const Drives& lost) {
    SCOPED_TRACE(fmt::format("pool {} lost {}; may fail: {}", promise.name,
                             ::testing::PrintToString(lost), promise.may_fail));
    const bool is_tolerated = lost.size() <= promise.drive_failures_left;
    stored_.clear();
    for (const auto& [pool, versions] : by_pool_) {
      if (is_tolerated || pool.name() != promise.name)
        stored_.insert(stored_.end(), versions.begin(), versions.end());
    }
    if (stored_.empty() || HasFailure()) return;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      cluster_->disk(i).roll_back(snapshots_[i], NodeProgram::kDataDirectory);
      cluster_->disk(i).roll_back(snapshots_[i], NodeProgram::kHomeDirectory);
    }
    destroy(lost);
    start_and_read(!is_tolerated || promise.may_fail.find(" but ") != std::string::npos);
    cut_power();
  }

  std::map<Pool, std::vector<Stored>> by_pool_;
  std::vector<std::shared_ptr<SimDisk::Inode>> snapshots_;
};

TEST_P(PoolLayouts, all_that_the_status_promised_survives_each_drive_and_each_pool) {
  const std::vector<Pool> pools = draw_pools(GetParam());
  ASSERT_NO_FATAL_FAILURE(install(GetParam().nodes, pools));
  ASSERT_NO_FATAL_FAILURE(store_objects(pools));
  pass(15s);  // the documented lag of the journal
  ASSERT_TRUE(holds_within(2min, [this] { return status().state == "healthy"; }));
  const auto promises = status().pools.value_or(std::vector<admin::api::PoolStatus>{});
  ASSERT_EQ(promises.size(), by_pool_.size());
  EXPECT_EQ(
      std::ranges::count(run(meta().jobs(soon())).value(), JobKind::rs_migrate, &JobRecord::kind),
      0);
  cut_power();
  for (std::size_t i = 0; i < cluster_->size(); ++i)
    snapshots_.push_back(cluster_->disk(i).snapshot());
  for (const admin::api::PoolStatus& promise : promises) {
    const Drives members = drives_in(Pool::parse(promise.name).value());
    EXPECT_EQ(promise.drive_failures_left, members.size() > 1 ? 1U : 0U) << promise.may_fail;
    for (const auto& drive : members) lose(promise, Drives{drive});
    if (members.size() > 1) lose(promise, members);
  }
}
INSTANTIATE_TEST_SUITE_P(Common, PoolLayouts,
                         ::testing::Values(DiskLayout{1, 1, 3}, DiskLayout{1, 2, 4},
                                           DiskLayout{3, 1, 1}),
                         disk_layout_name);
INSTANTIATE_TEST_SUITE_P(Matrix, PoolLayouts, ::testing::ValuesIn(all_disk_layouts()),
                         disk_layout_name);

TEST_F(DefaultPools, a_pool_that_missed_segments_is_reported_until_one_of_its_drives_can_restore) {
  const Pool archive = Pool::parse("archive").value();
  ASSERT_NO_FATAL_FAILURE(
      install(1, {Pool{}, hdd_pool(), hdd_pool(), hdd_pool(), archive, archive}));
  create_bucket_in("data", archive);
  cluster_->disk(0).hook = [](DiskOperation operation, const std::string& path) -> Result<void> {
    if (operation == DiskOperation::write && (path.starts_with("/data/drives/4/journal/") ||
                                              path.starts_with("/data/drives/5/journal/")))
      return make_error(ErrorCode::NoSpace, "injected");
    return {};
  };
  ASSERT_TRUE(put("data", "key"));
  pass(150s);  // the other pools get several checkpoints
  EXPECT_THAT(cluster_->disk(0).file_paths(),
              ::testing::Contains(::testing::StartsWith("/data/drives/5/journal/psj1-e-")));
  EXPECT_THAT(problem("metadata_journal").text,
              ::testing::HasSubstr("pool archive cannot restore"));
  cluster_->disk(0).hook = {};
  ASSERT_TRUE(holds_within(5min, [this] {
    pass(2s);
    return problem("metadata_journal").code.empty();
  }));
  cut_power();
  destroy({{0, 0}, {0, 1}, {0, 2}, {0, 3}, {0, 4}});
  start_and_read(true);
}

// The hard disks have an object, and space for segments but not for a checkpoint.
class FullPoolJournal : public DefaultPools {
 protected:
  void install_and_fill() {
    ASSERT_NO_FATAL_FAILURE(install(1, home_server_));
    create_bucket("data", node(0).rs());
    ASSERT_TRUE(put("data", "key"));
    pass(15s);
    fill_pool(0, hdd_pool());
  }
  std::set<std::string> files_on_hard_disks(const std::string& kind) {
    std::set<std::string> found;
    for (const std::string& path : cluster_->disk(0).file_paths()) {
      if (!path.starts_with("/data/drives/0/") && path.find("/psj1-" + kind) != std::string::npos)
        found.insert(path);
    }
    return found;
  }
  void restore_from_hard_disks() {
    cut_power();
    make_room(0);
    destroy(drives_in(Pool{}));
    for (const std::string& drive : directories_of(0, hdd_pool()))
      cluster_->disk(0).wipe(drive + "/metadata/copy");
    start_and_read(true);
  }
};

TEST_F(FullPoolJournal, keeps_its_chain_and_is_marked_when_the_chain_ends) {
  tunables_.checkpoint_interval = 6s;
  ASSERT_NO_FATAL_FAILURE(install_and_fill());
  pass(20s);
  EXPECT_THAT(problem("metadata_journal").text,
              ::testing::HasSubstr("checkpoint failed in pool hdd"));
  EXPECT_TRUE(files_on_hard_disks("o").empty());
  for (const std::string& drive : directories_of(0, hdd_pool()))
    cluster_->disk(0).separate_spaces[drive].free_bytes = 30U << 20;
  create_bucket("later", node(0).rs());
  EXPECT_TRUE(holds_within(2min, [this] { return !files_on_hard_disks("o").empty(); }));
  pass(20s);
  EXPECT_FALSE(files_on_hard_disks("o").empty());
  EXPECT_FALSE(files_on_hard_disks("e").empty());
}

TEST_F(FullPoolJournal, gets_the_segment_that_only_another_pool_stored_before_a_crash) {
  ASSERT_NO_FATAL_FAILURE(install_and_fill());
  const std::set<std::string> before = files_on_hard_disks("s");
  create_bucket("later", node(0).rs());
  ASSERT_TRUE(holds_within(10s, [&] { return files_on_hard_disks("s") != before; }));
  pass(100ms);
  cut_power();
  for (const std::string& path : files_on_hard_disks("s")) {
    if (!before.contains(path)) cluster_->disk(0).wipe(path);
  }
  start_and_read(false);
  pass(15s);
  restore_from_hard_disks();
  ASSERT_FALSE(HasFailure());
  EXPECT_TRUE(run(meta().get_bucket("later", soon())));
}

// A fixed scheme leaves the same state as a release that had no scheme for each pool.
TEST_F(DefaultPools, an_upgrade_warns_about_missing_parity_and_one_command_adds_it) {
  ASSERT_NO_FATAL_FAILURE(install(1, home_server_, /*is_rs_automatic=*/false));
  create_bucket("photos", node(0).rs());
  use_class_in(hdd_pool());
  ASSERT_TRUE(put("photos", "old"));
  cut_power();
  tunables_.is_rs_automatic = true;
  start_and_read(false);
  ASSERT_TRUE(holds_within(1min, [this] { return state().pools.defaults.is_automatic; }));
  pass(10s);
  EXPECT_TRUE(all_have_scheme({1, 0}));
  const auto is_advised = [this] {
    return std::ranges::any_of(status().problems, [](const admin::api::Problem& each) {
      return each.resource == "hdd" && each.command == "predastore rs migrate --all";
    });
  };
  EXPECT_TRUE(is_advised());
  ASSERT_TRUE(run(meta().start_job(JobKind::rs_migrate, "", soon())));
  EXPECT_TRUE(holds_within(3min, [&] { return all_have_scheme({2, 1}) && !is_advised(); }));
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(DefaultPools, an_overflow_gets_the_scheme_of_its_pool_and_returns) {
  ASSERT_NO_FATAL_FAILURE(install(1, home_server_));
  ASSERT_TRUE(run(meta().set_pool(
      {.sets_overflow = true, .overflow = hdd_pool(), .takes_new_buckets = true}, soon())));
  fill_pool(0, Pool{});
  pass(15s);
  EXPECT_THAT(problem("no_redundancy").text,
              ::testing::HasSubstr("pool set hdd --for-new-buckets"));
  create_bucket("hot", node(0).rs());
  put_each_form("hot", "key");
  pass(10s);
  EXPECT_TRUE(all_have_scheme({2, 1}));
  EXPECT_EQ(count_unreadable(), 0U);
  make_room(0);
  EXPECT_TRUE(holds_within(3min, [this] { return pools_of("hot") == std::set{Pool{}}; }));
  EXPECT_EQ(count_unreadable(), 0U);
}

}  // namespace
}  // namespace predastore::sim
