// When the audit runs, and how it continues after an interruption.
#include "repair/maintenance/audit.h"

#include <gtest/gtest.h>

#include "repair/healing/heal_estimate.h"
#include "repair/maintenance/adopter.h"
#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

// Presents a store as three drives.
class DividedStore final : public OwnShards {
 public:
  using Page = Result<std::vector<shard::ShardInfo>>;
  DividedStore(shard::ShardStore& store, Clock& clock) : store_(store), clock_(clock) {}

  std::vector<DriveId> drive_ids() const override {
    std::vector<DriveId> ids(drive_count);
    for (std::size_t i = 0; i < ids.size(); ++i) ids[i].bytes[0] = static_cast<std::byte>(i);
    return ids;
  }
  Task<Page> inventory(std::optional<ShardKey> after, std::size_t count_max) override {
    co_await sleep_for(clock_, delay);
    PREDA_CO_TRY(auto page, co_await store_.inventory(after, count_max));
    rows_read += page.size();
    co_return page;
  }
  Task<Page> inventory_of(DriveId drive, std::optional<ShardKey> after,
                          std::size_t count_max) override {
    if (delay > Duration{}) co_await sleep_for(clock_, delay);
    if (fails) co_return make_error(ErrorCode::Unavailable, "the drive is offline");
    PREDA_CO_TRY(auto page, co_await store_.inventory(after, 1000));
    std::erase_if(page, [&drive](const shard::ShardInfo& info) {
      return std::to_integer<int>(info.key.object_id.bytes[9]) % 3 !=
             std::to_integer<int>(drive.bytes[0]);
    });
    page.resize(std::min(page.size(), count_max));
    rows_read += page.size();
    co_return page;
  }
  Task<Result<void>> remove(std::vector<shard::ShardRemoval> removals, Instant deadline) override {
    return store_.remove(std::move(removals), deadline);
  }
  bool is_whole() const override { return has_all_drives; }
  std::uint64_t live_bytes() const override { return store_.status().live_bytes; }
  bool has_resting_drive() const override { return is_resting; }

  std::size_t drive_count = 3;
  Duration delay{};
  bool fails = false;
  bool has_all_drives = true;
  bool is_resting = false;
  std::size_t rows_read = 0;

 private:
  shard::ShardStore& store_;
  Clock& clock_;
};

// Adds a wall time, which starts at midnight.
class RunningWallClock final : public Clock {
 public:
  explicit RunningWallClock(Clock& clock) : clock_(clock) {}
  Instant now() const override { return clock_.now(); }
  WallTime wall_now() const override {
    return WallTime{std::chrono::floor<std::chrono::milliseconds>(now() - Instant{})};
  }
  TimerId call_at(Instant when, std::function<void()> callback) override {
    return clock_.call_at(when, std::move(callback));
  }
  void cancel(TimerId id) override { clock_.cancel(id); }

 private:
  Clock& clock_;
};

class ShardAudit : public testing::StoredChunksTest {
 protected:
  static constexpr std::size_t kAudited = 40;

  ShardAudit() : StoredChunksTest{3, {1, 2}, 100} {
    for (std::size_t i = 0; i < kAudited; ++i) layouts_.push_back(put("k" + std::to_string(i), i));
    std::ranges::sort(layouts_, {}, &ChunkLayout::object_id);
    EXPECT_TRUE(run(cluster_.env().files.create_directories("/data")));
    options_.self = NodeId{1};
    options_.state_path = "/data/audit";
    options_.page_size = 2;
  }
  ~ShardAudit() override { stop(); }

  void restart() {
    stop();
    const Environment env = cluster_.env();
    audit_.emplace(Environment{env.executor, clock_, env.random, env.files, env.blocking}, options_,
                   meta(), drives_);
    audit_->on_done = [this] { ++done_count_; };
    tasks_.spawn(audit_->run());
    drives_.rows_read = 0;
  }
  void stop() {
    if (audit_) audit_->stop();
    (void)run(tasks_.join());
  }
  void pass(Duration time) {
    for (int i = 0; i < 100; ++i) cluster_.advance(time / 100);
  }
  void run_past_the_middle() {
    drives_.delay = 1s;
    for (int i = 0; i < 2000 && reconcile().chunks_compared <= kAudited / 2; ++i)
      cluster_.advance(100ms);
    ASSERT_TRUE(reconcile().is_running);
  }
  void lose(const ChunkLayout& layout) {
    std::vector<meta::ShardReference> own;
    meta::append_references(layout, NodeId{1}, own);
    const std::vector<shard::ShardRemoval> removals{{own.at(0).key, layout.generation}};
    ASSERT_TRUE(run(drives_.remove(removals, soon())));
  }
  ReconcileStatus reconcile() const { return audit_->status().reconcile; }
  std::uint64_t pending() { return run(meta().cluster_state(soon())).value().repair_pending; }

  std::vector<ChunkLayout> layouts_;
  RunningWallClock clock_{cluster_.clock()};
  DividedStore drives_{*cluster_.node(1).store, clock_};
  AuditOptions options_;
  std::optional<Audit> audit_;
  TaskGroup tasks_{cluster_.env().executor, cluster_.clock()};
  int done_count_ = 0;
};

TEST_F(ShardAudit, one_pass_sweeps_and_reconciles_and_reads_each_index_entry_once) {
  options_.sweep_interval = options_.reconcile_interval = 100s;
  restart();
  pass(90s);
  EXPECT_EQ(drives_.rows_read, 0U);
  pass(60s);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
  EXPECT_EQ(reconcile().passes, 1U);
  EXPECT_EQ(reconcile().chunks_compared, kAudited);
  EXPECT_EQ(drives_.rows_read, kAudited);
}

TEST_F(ShardAudit, a_pass_continues_after_a_crash) {
  lose(layouts_.back());
  restart();
  audit_->request("loss", "1");
  run_past_the_middle();
  const Buffer saved = run(read_file(cluster_.env().files, options_.state_path, 4096)).value();
  const std::uint64_t kept = decode_audit_state(saved).value().requested.chunks_compared;
  EXPECT_GT(kept, 0U);
  stop();
  ASSERT_TRUE(run(write_file_durably(cluster_.env().files, options_.state_path, saved)));
  restart();
  audit_->request("loss", "1");
  pass(200s);
  EXPECT_EQ(done_count_, 1);
  EXPECT_EQ(reconcile().chunks_compared, kAudited);
  EXPECT_EQ(drives_.rows_read, kAudited - kept - 1);
  EXPECT_EQ(pending(), 1U);
}

TEST_F(ShardAudit, a_further_loss_restarts_the_pass) {
  restart();
  audit_->request("loss", "1");
  run_past_the_middle();
  lose(layouts_[0]);
  restart();
  audit_->request("loss", "2");
  pass(20s);
  EXPECT_EQ(pending(), 1U);
  lose(layouts_[1]);
  audit_->request("loss");
  pass(200s);
  EXPECT_EQ(pending(), 2U);
  EXPECT_EQ(done_count_, 1);
}

TEST_F(ShardAudit, a_damaged_state_file_restarts_the_pass) {
  restart();
  audit_->request("loss", "1");
  run_past_the_middle();
  stop();
  std::string file{run(read_file(cluster_.env().files, options_.state_path, 4096)).value().text()};
  ++file.at(10);
  ASSERT_TRUE(
      run(write_file_durably(cluster_.env().files, options_.state_path, Buffer::copy_of(file))));
  restart();
  audit_->request("loss", "1");
  pass(200s);
  EXPECT_EQ(drives_.rows_read, kAudited);
}

TEST_F(ShardAudit, an_offline_drive_suspends_the_pass_and_nothing_counts_as_missing) {
  restart();
  audit_->request("loss");
  run_past_the_middle();
  drives_.fails = true;
  pass(60s);
  drives_.has_all_drives = false;
  pass(60s);
  drives_.fails = false;
  drives_.rows_read = 0;
  pass(60s);
  EXPECT_EQ(reconcile().passes, 0U);
  drives_.has_all_drives = true;
  pass(100s);
  EXPECT_EQ(reconcile().passes, 1U);
  EXPECT_LT(drives_.rows_read, kAudited / 2);
  EXPECT_EQ(pending(), 0U);
}

TEST_F(ShardAudit, requests_during_a_downtime_are_executed_once) {
  restart();
  pass(10s);
  stop();
  ASSERT_TRUE(run(request_reconcile(meta(), soon())));
  ASSERT_TRUE(run(request_sweep(meta(), NodeId{1}, soon())));
  restart();
  pass(10s);
  EXPECT_EQ(reconcile().passes, 1U);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
  ASSERT_TRUE(run(request_sweep(meta(), NodeId{2}, soon())));
  restart();
  pass(10s);
  EXPECT_EQ(drives_.rows_read, 0U);
}

TEST_F(ShardAudit, restarts_do_not_postpone_the_sweep) {
  restart();
  pass(4h);
  restart();
  pass(3h);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
}

TEST_F(ShardAudit, a_sweep_queues_shards_whose_loss_nothing_has_revealed) {
  options_.sweep_interval = 2h;
  restart();
  pass(119min);
  lose(layouts_.front());
  lose(layouts_.back());
  pass(5min);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
  EXPECT_EQ(pending(), 2U);
  EXPECT_EQ(reconcile().passes, 0U);
}

TEST_F(ShardAudit, a_sweep_ends_and_queues_nothing_while_a_drive_is_offline) {
  options_.sweep_interval = 2h;
  drives_.drive_count = 2;
  drives_.has_all_drives = false;
  restart();
  pass(119min);
  pass(5min);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
  EXPECT_EQ(pending(), 0U);
}

TEST_F(ShardAudit, resting_drives_are_read_only_at_midnight_or_on_request) {
  drives_.is_resting = true;
  restart();
  pass(23h);
  EXPECT_EQ(drives_.rows_read, 0U);
  audit_->request("loss");
  pass(10s);
  EXPECT_EQ(reconcile().passes, 1U);
  pass(70min);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
}

TEST_F(ShardAudit, only_scheduled_passes_are_spread) {
  options_.reconcile_interval = 100s;
  options_.layouts_per_second_min = 1;
  restart();
  pass(120s);
  EXPECT_TRUE(reconcile().is_running);
  EXPECT_EQ(reconcile().passes, 0U);
  audit_->request("loss");
  pass(1s);
  EXPECT_EQ(reconcile().passes, 1U);
  pass(40s);
  EXPECT_EQ(reconcile().passes, 2U);
}

TEST_F(ShardAudit, a_sweep_request_lets_a_scheduled_reconcile_finish) {
  options_.reconcile_interval = 100s;
  options_.layouts_per_second_min = 1;
  restart();
  pass(120s);
  ASSERT_TRUE(run(request_sweep(meta(), NodeId{1}, soon())));
  pass(10s);
  EXPECT_EQ(reconcile().passes, 1U);
  EXPECT_EQ(audit_->status().sweep.passes, 1U);
}

// Without exact marks, a repair that was in flight can reference a lost shard later.
TEST_F(ShardAudit, a_request_can_be_repeated) {
  options_.again_after = {10s, 60s};
  restart();
  audit_->request("loss", {}, true);
  pass(1s);
  EXPECT_EQ(reconcile().passes, 1U);
  lose(layouts_[0]);
  pass(15s);
  EXPECT_EQ(reconcile().passes, 2U);
  EXPECT_EQ(pending(), 1U);
  pass(300s);
  EXPECT_EQ(reconcile().passes, 3U);
}

TEST_F(ShardAudit, the_remaining_work_includes_what_the_first_pass_has_yet_to_find) {
  for (std::size_t i = 0; i < kAudited; i += 2) lose(layouts_[i]);
  restart();
  audit_->request("loss");
  run_past_the_middle();
  const std::uint64_t found = reconcile().shards_missing;
  const double unfound = shards_to_find(reconcile());
  EXPECT_NEAR(static_cast<double>(found) + unfound, 20, 0.6);
  HealProgress progress;
  progress.chunks_done = 2;
  progress.bytes_done = 200;
  EXPECT_NEAR(bytes_to_heal(progress, found - 2, unfound), 1800, 60);
}

TEST_F(ShardAudit, the_scans_after_a_restore_continue_unless_it_was_repeated) {
  drives_.delay = 11s;
  const auto rows_read_in = [this](Duration time) {
    Adopter adopter{cluster_.env(), {.self = NodeId{1}, .page_size = 2}, meta(), drives_, cluster_};
    drives_.rows_read = 0;
    tasks_.spawn(adopter.run());
    pass(time);
    adopter.stop();
    (void)run(tasks_.join());
    return drives_.rows_read;
  };
  ASSERT_TRUE(run(meta::settings::kRestoredFromMs.put(meta(), 1, soon())));
  EXPECT_GT(rows_read_in(100s), kAudited);  // the relinker reads all entries first
  ASSERT_TRUE(run(meta::settings::kRecoveredMs.put(meta(), 2, soon())));
  const std::size_t interrupted = rows_read_in(100s);
  EXPECT_GT(interrupted, kAudited);
  EXPECT_EQ(interrupted + rows_read_in(500s), 2 * kAudited);
  EXPECT_EQ(run(kAdoptionResult.list(meta(), soon())).value().size(), 1U);
}

TEST_F(ShardAudit, adoption_shows_its_progress_also_after_a_restart) {
  drives_.delay = 11s;
  ASSERT_TRUE(run(meta::settings::kRestoredFromMs.put(meta(), 1, soon())));
  const auto progress_after = [this](Duration time) {
    Adopter adopter{
        cluster_.env(), {.self = NodeId{1}, .page_size = 10}, meta(), drives_, cluster_};
    tasks_.spawn(adopter.run());
    pass(time);
    std::string text = adopter.progress();
    adopter.stop();
    (void)run(tasks_.join());  // completes the page
    return text;
  };
  EXPECT_EQ(progress_after(28s), "adopting shards, 25 % done");
  EXPECT_EQ(progress_after(5s), "adopting shards, 50 % done");
  EXPECT_EQ(progress_after(100s), "");
}

TEST_F(ShardAudit, the_status_has_both_released_tasks_and_blames_the_one_that_failed) {
  options_.sweep_interval = 100s;
  drives_.fails = true;
  restart();
  pass(110s);
  const auto duties = audit_->duties();
  ASSERT_EQ(duties.size(), 2U);
  EXPECT_EQ(duties[0].name, "sweep");
  EXPECT_TRUE(duties[0].interval == 100s);
  EXPECT_TRUE(duties[0].last_error.has_value());
  EXPECT_EQ(duties[1].name, "reconcile");
  EXPECT_FALSE(duties[1].last_error.has_value());
}

TEST_F(ShardAudit, a_late_disk_repeats_both_scans_until_the_restore_is_confirmed) {
  const auto set_sweep_off = [this](bool is_off) {
    meta::ClusterOptions options;
    options.is_sweep_off = is_off;
    EXPECT_TRUE(run(meta().set_cluster_options(options, soon())));
  };
  const auto rows_read_after_mount = [this] {
    ++drives_.drive_count;
    drives_.rows_read = 0;
    pass(200s);
    return drives_.rows_read;
  };
  set_sweep_off(true);
  ASSERT_TRUE(run(meta::settings::kRestoredFromMs.put(meta(), 1, soon())));
  drives_.delay = 11s;
  Adopter adopter{cluster_.env(), {.self = NodeId{1}}, meta(), drives_, cluster_};
  tasks_.spawn(adopter.run());
  pass(15s);
  EXPECT_EQ(drives_.rows_read, kAudited);  // relinking has ended, and adoption has started
  EXPECT_EQ(rows_read_after_mount(), 3 * kAudited);
  EXPECT_TRUE(adopter.is_done());
  EXPECT_EQ(rows_read_after_mount(), 2 * kAudited);
  set_sweep_off(false);
  EXPECT_EQ(rows_read_after_mount(), 0U);
  adopter.stop();
  (void)run(tasks_.join());
}

}  // namespace
}  // namespace predastore::repair
