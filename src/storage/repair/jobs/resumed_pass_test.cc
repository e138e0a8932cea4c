// When a new leader may finish a job without repeating its pass.
#include <gtest/gtest.h>

#include "repair/jobs/empty_node.h"
#include "repair/jobs/rebalancer.h"
#include "repair/jobs/ring_change.h"
#include "repair/jobs/rs_migration.h"
#include "repair/pass_position.h"
#include "repair/testing/stored_chunks.h"

namespace predastore::repair {
namespace {

class ResumedPass : public testing::StoredChunksTest {
 protected:
  static constexpr std::uint64_t kItems = 16;

  ResumedPass() : StoredChunksTest{4, {2, 1}, 100, 4} {
    for (std::uint64_t i = 0; i < kItems; ++i) put("k" + std::to_string(i), i);
  }

  JobRecord job() { return run(meta().jobs(soon())).value().back(); }
  // Claims the job, and leads until `items_seen` reaches the limit.
  Result<void> lead(JobProgress progress, std::uint64_t seen_max) {
    JobRecord claimed = run(meta().claim_job(job().id, job().claim, NodeId{1}, soon())).value();
    claimed.progress = std::move(progress);
    seen_max_ = seen_max;
    control_.emplace(runner_, claimed);
    if (claimed.kind == JobKind::rebalance) return run(rebalancer_.run(&*control_));
    return run(migration_.run(&*control_));
  }
  void interrupt(JobKind kind) {
    ASSERT_TRUE(run(meta().start_job(kind, "", soon())));
    ASSERT_FALSE(lead({}, 12));
    seen_max_ = 1000;
    cluster_.advance(2s);
    ASSERT_TRUE(run(control_->step(0)));  // reports the progress
    ASSERT_FALSE(job().progress.cursor.empty());
  }
  // A pass that starts at the first item resets `items_seen`.
  bool is_pass_repeated() {
    JobProgress progress = job().progress;
    progress.items_seen += kItems;
    EXPECT_TRUE(lead(progress, 1000));
    return control_->progress().items_seen == kItems;
  }
  void remove_fourth_node() {
    const RingRecord ring = run(meta().topology(soon())).value().ring;
    ASSERT_TRUE(run(meta().new_ring(ring.epoch, *without_node(ring, NodeId{4}), soon())));
  }

  std::uint64_t seen_max_ = 0;
  std::optional<jobs::JobControl> control_;
  jobs::JobRunner runner_{
      cluster_.env(), {.self = NodeId{1}, .bytes_per_second = 0}, meta(), [this] {
        return control_->progress().items_seen < seen_max_;
      }};
  Rebalancer rebalancer_{cluster_.env(), rebalance_options(),   meta(), chunks_, cluster_,
                         nodes_,         [](const ShardKey&) {}};
  RsMigration migration_{cluster_.env(), migration_options(), meta(), chunks_};

 private:
  static RebalanceOptions rebalance_options() {
    RebalanceOptions options;
    options.page_layouts = 4;
    return options;
  }
  static RsMigrationOptions migration_options() {
    RsMigrationOptions options;
    options.page_objects = 4;
    return options;
  }
};

TEST_F(ResumedPass, a_clean_rebalance_is_not_repeated) {
  interrupt(JobKind::rebalance);
  EXPECT_FALSE(is_pass_repeated());
}

TEST_F(ResumedPass, a_pass_of_a_release_that_recorded_no_clean_passes_is_repeated) {
  interrupt(JobKind::rebalance);
  JobProgress progress = job().progress;
  progress.clean_under.clear();
  progress.items_seen += kItems;
  ASSERT_TRUE(lead(progress, 1000));
  EXPECT_EQ(control_->progress().items_seen, kItems);
}

TEST_F(ResumedPass, a_rebalance_that_has_planned_a_move_is_not_clean) {
  remove_fourth_node();
  interrupt(JobKind::rebalance);
  EXPECT_EQ(job().progress.clean_under, "");
}

TEST_F(ResumedPass, a_new_ring_repeats_the_pass_although_no_later_chunk_moves) {
  interrupt(JobKind::rebalance);
  JobProgress progress = job().progress;
  progress.cursor.assign(progress.cursor.size(), '\xff');
  remove_fourth_node();
  ASSERT_TRUE(lead(progress, 1000));
  EXPECT_GT(control_->progress().items_done, 0U);
  EXPECT_TRUE(run(check_node_is_empty(cluster_.env().clock, meta(), NodeId{4})));
}

TEST_F(ResumedPass, a_clean_migration_is_not_repeated) {
  interrupt(JobKind::rs_migrate);
  EXPECT_FALSE(is_pass_repeated());
}

TEST_F(ResumedPass, a_new_scheme_also_reaches_the_objects_behind_the_cursor) {
  interrupt(JobKind::rs_migrate);
  meta::BucketOptions options;
  options.bucket = "b";
  options.rs = RsConfig{2, 2};
  ASSERT_TRUE(run(meta().set_bucket_options(options, soon())));
  JobProgress progress = job().progress;
  progress.cursor = "b/z";
  ASSERT_TRUE(lead(progress, 1000));
  EXPECT_EQ(control_->progress().items_done, kItems);
}

TEST_F(ResumedPass, a_pause_repeats_the_pass) {
  interrupt(JobKind::rs_migrate);
  for (const JobState state : {JobState::paused, JobState::running})
    ASSERT_TRUE(run(meta().set_job_state(job().id, state, soon())));
  EXPECT_TRUE(is_pass_repeated());
}

TEST_F(ResumedPass, a_migration_continues_its_count) {
  const JobId id = run(meta().start_job(JobKind::rs_migrate, "", soon())).value().id;
  const PassRecord counted{std::to_string(id.value()), "b/k7", {500}};
  ASSERT_TRUE(run(meta().put_setting("pass/migrate/", counted.encode(), soon())));
  ASSERT_TRUE(lead({}, 1000));
  EXPECT_EQ(control_->progress().items_total, 502U);
}

}  // namespace
}  // namespace predastore::repair
