#include "meta/pools.h"

#include "meta/administration.h"
#include "meta/drive_removal.h"
#include "meta/redundancy.h"
#include "meta/ring_settlement.h"
#include "meta/testing/meta_fixture.h"

namespace predastore::meta {
namespace {

// Four nodes, of which the first three are in the pool hdd.
class MetaPools : public MetaTest {
 protected:
  MetaPools() {
    TestMetaOptions options;
    options.node_count = 4;
    options.limits.write_epochs = 3;
    start(options);
    EXPECT_TRUE(set_ring(hdd_, 3));
  }
  Topology topology() { return run(service().topology(soon())).value(); }
  RingRecord ring_with(Pool pool, std::size_t nodes) {
    const Topology now = topology();
    RingRecord made = now.ring;
    made.slots.resize(nodes);
    made.pool = pool;
    made.epoch = now.ring_of(pool) == nullptr ? RingEpoch{} : now.ring_of(pool)->epoch;
    return made;
  }
  Result<void> set_ring(Pool pool, std::size_t nodes) {
    const RingRecord made = ring_with(pool, nodes);
    return run(service().new_ring(made.epoch, made, soon()));
  }
  Result<BucketRecord> choose(Pool pool, std::optional<RsConfig> rs = {}) {
    return run(service().set_bucket_options({"b", {}, rs, {}, pool}, soon()));
  }
  Result<void> set_class(Pool pool, std::optional<RsConfig> rs = {}) {
    const StorageClass settings{.name = "STANDARD_IA", .rs = rs, .pool = pool};
    return run(service().set_storage_class({settings, true, false, true}, soon()));
  }
  Result<void> overflow(Pool from, std::optional<Pool> to) {
    return run(service().set_pool({from, true, to}, soon()));
  }
  Result<ObjectRecord> put_with(const WriteContext& used) {
    return run(service().put_object(objects_.put("b", "k", 500, used), soon()));
  }

  const Pool hdd_ = Pool::parse("hdd").value();
  const Pool ssd_ = Pool::parse("ssd").value();
};

TEST_F(MetaPools, rings_share_the_epoch_counter_and_current_ones_are_never_dropped) {
  ASSERT_TRUE(set_ring(Pool{}, 4));
  ASSERT_TRUE(set_ring(ssd_, 3));
  run(meta_->advance(4));
  const Topology now = topology();
  EXPECT_EQ(now.ring_of(hdd_)->epoch, RingEpoch{2});
  EXPECT_EQ(now.ring.epoch, RingEpoch{3});
  EXPECT_EQ(now.last_epoch(), RingEpoch{4});
  EXPECT_EQ(now.droppable, std::set{RingEpoch{1}});
  EXPECT_FALSE(run(service().drop_ring(RingEpoch{2}, soon())));
  ASSERT_TRUE(choose(hdd_));
  ASSERT_TRUE(put("k"));
  EXPECT_EQ(run(service().old_rings(soon()))->chunk_count, 0U);
  EXPECT_FALSE(run(settle_ring(&service(), {now.ring.epoch, 0, {}}, soon())));
  EXPECT_TRUE(run(settle_ring(&service(), {now.last_epoch(), 0, {}}, soon())));
}

TEST_F(MetaPools, the_class_precedes_the_bucket) {
  ASSERT_TRUE(choose(hdd_));
  ASSERT_TRUE(set_class(Pool{}, RsConfig{3, 1}));
  EXPECT_EQ(in_storage_class(context(), "GLACIER_IR").ring.pool, hdd_);
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").ring, topology().ring);
  ASSERT_TRUE(put("k"));
  EXPECT_EQ(get("k")->layouts.at(0).pool, hdd_);
  EXPECT_EQ(cluster().pools.chunks.at(hdd_).at({2, 1}), 3U);
  EXPECT_EQ(cluster().conversion_pending, 0U);
}

TEST_F(MetaPools, a_class_stays_writable_for_a_bucket_that_outgrows_its_pool) {
  ASSERT_TRUE(set_class(hdd_));
  ASSERT_TRUE(choose(Pool{}, RsConfig{3, 1}));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{2, 1}));
}

TEST_F(MetaPools, data_gets_the_scheme_of_the_pool_that_it_enters_unless_one_is_named) {
  ASSERT_TRUE(set_ring(ssd_, 1));
  ASSERT_TRUE(run(service().set_pool({.defaults = PoolDefaults{.is_automatic = true}}, soon())));
  EXPECT_EQ(code_of(overflow(Pool{}, ssd_)), ErrorCode::Conflict);  // it would lose its parity
  EXPECT_EQ(choose(ssd_).value().rs, (RsConfig{1, 0}));
  ASSERT_TRUE(set_class(hdd_));
  ASSERT_TRUE(overflow(ssd_, hdd_));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{2, 1}));
  EXPECT_EQ(context().scheme_in(hdd_), (RsConfig{2, 1}));
  EXPECT_EQ(choose(hdd_).value().rs, (RsConfig{2, 1}));

  ASSERT_TRUE(choose(Pool{}, RsConfig{1, 2}));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{1, 2}));
  ASSERT_TRUE(set_class(hdd_, RsConfig{1, 1}));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{1, 1}));
  ASSERT_TRUE(choose(Pool{}, RsConfig{1, 1}));
  ASSERT_TRUE(run(service().set_bucket_document({"b", kChosenRs, "1+1", {}}, soon())));
  EXPECT_EQ(choose(hdd_).value().rs, (RsConfig{1, 1}));
}

TEST_F(MetaPools, a_class_keeps_its_parity_when_an_upgrade_gives_its_pool_a_scheme) {
  ASSERT_TRUE(set_class(hdd_));
  ASSERT_TRUE(choose(Pool{}, RsConfig{2, 2}));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{1, 2}));
  ASSERT_TRUE(run(service().set_pool({.defaults = PoolDefaults{.is_automatic = true}}, soon())));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{1, 2}));
  ASSERT_TRUE(set_ring(hdd_, 4));
  EXPECT_EQ(in_storage_class(context(), "STANDARD_IA").bucket.rs, (RsConfig{2, 2}));
}

TEST_F(MetaPools, the_cluster_never_replaces_the_pool_that_an_operator_chose_for_new_buckets) {
  const PoolChange automatic{.pool = hdd_,
                             .takes_new_buckets = true,
                             .defaults = PoolDefaults{.is_automatic = true, .mirrored = {hdd_}}};
  ASSERT_TRUE(run(service().set_pool(automatic, soon())));
  EXPECT_EQ(make_bucket("c").rs, (RsConfig{1, 1}));
  ASSERT_TRUE(run(service().set_pool({.takes_new_buckets = true}, soon())));
  EXPECT_FALSE(run(service().set_pool(automatic, soon())));
  EXPECT_EQ(make_bucket("d").pool, Pool{});
}

TEST_F(MetaPools, a_bad_choice_changes_nothing) {
  EXPECT_EQ(code_of(choose(ssd_)), ErrorCode::NotFound);
  EXPECT_EQ(code_of(set_class(ssd_)), ErrorCode::NotFound);
  EXPECT_EQ(code_of(overflow(hdd_, ssd_)), ErrorCode::NotFound);
  EXPECT_EQ(code_of(choose(hdd_, RsConfig{3, 1})), ErrorCode::Conflict);
  EXPECT_EQ(code_of(set_class(hdd_, RsConfig{3, 1})), ErrorCode::Conflict);
  ASSERT_TRUE(set_ring(ssd_, 2));
  EXPECT_EQ(code_of(set_class(ssd_)), ErrorCode::Conflict);
  EXPECT_EQ(code_of(overflow(Pool{}, ssd_)), ErrorCode::Conflict);
  EXPECT_EQ(context().ring.pool, Pool{});
  EXPECT_TRUE(topology().classes.empty());
  EXPECT_TRUE(topology().pools.overflow.empty());
}

TEST_F(MetaPools, overflow_forms_no_cycle_and_queues_the_key) {
  ASSERT_TRUE(set_ring(ssd_, 3));
  ASSERT_TRUE(overflow(Pool{}, ssd_));
  ASSERT_TRUE(overflow(ssd_, hdd_));
  EXPECT_EQ(code_of(overflow(hdd_, Pool{})), ErrorCode::Conflict);
  EXPECT_EQ(code_of(overflow(hdd_, hdd_)), ErrorCode::Conflict);
  WriteContext full = context();
  full.ring = full.overflow_rings().at(1);
  EXPECT_EQ(full.ring.pool, hdd_);
  ASSERT_TRUE(put_with(full));
  const Conversion queued = run(fetch_conversions(&service(), "", 10, soon()))->at(0);
  EXPECT_TRUE(queued.has_overflowed);
  EXPECT_EQ(queued.pool, Pool{});
}

TEST_F(MetaPools, a_layout_cannot_claim_or_move_to_another_pool) {
  WriteContext wrong = context();
  wrong.ring.pool = hdd_;
  EXPECT_EQ(code_of(put_with(wrong)), ErrorCode::InvalidArgument);
  ASSERT_TRUE(put("k"));
  ChunkLayout moved = get("k")->layouts.at(0);
  moved.generation = next(moved.generation);
  moved.pool = hdd_;
  moved.ring_epoch = RingEpoch{2};
  EXPECT_EQ(code_of(run(service().swap_layout({moved, wrong.write_epoch, {}}, soon()))),
            ErrorCode::InvalidArgument);
}

TEST_F(MetaPools, a_pool_keeps_the_drives_that_it_needs) {
  const auto may_remove = [this] {
    return run(check_drive_removal(&service(), NodeId{3}, hdd_, 0, soon())).has_value();
  };
  EXPECT_TRUE(may_remove());
  ASSERT_TRUE(overflow(Pool{}, hdd_));
  EXPECT_FALSE(may_remove());
  ASSERT_TRUE(overflow(Pool{}, std::nullopt));
  ASSERT_TRUE(choose(hdd_));
  EXPECT_FALSE(may_remove());
  ASSERT_TRUE(put("k"));
  ASSERT_TRUE(choose(Pool{}));
  EXPECT_FALSE(may_remove());
  EXPECT_EQ(code_of(set_ring(hdd_, 2)), ErrorCode::Conflict);
  EXPECT_EQ(code_of(set_ring(hdd_, 0)), ErrorCode::Conflict);
}

TEST_F(MetaPools, a_removed_pool_accepts_no_late_upload_and_its_epochs_are_not_reused) {
  ASSERT_TRUE(choose(hdd_));
  const WriteContext late = context();
  ASSERT_TRUE(choose(Pool{}));
  ASSERT_TRUE(set_ring(hdd_, 0));
  EXPECT_FALSE(topology().has_pools());
  EXPECT_EQ(code_of(put_with(late)), ErrorCode::StaleEpoch);
  ASSERT_TRUE(set_ring(Pool{}, 4));
  EXPECT_EQ(topology().ring.epoch, RingEpoch{4});
}

TEST_F(MetaPools, a_node_leaves_all_rings_or_none) {
  ASSERT_TRUE(set_ring(hdd_, 4));
  ShapeChange drain;
  drain.from = RingEpoch{1};
  drain.ring = ring_with(Pool{}, 3);
  drain.nodes.push_back({NodeId{4}, NodeState::active, NodeState::draining});
  EXPECT_EQ(code_of(run(service().change_shape(drain, soon()))), ErrorCode::Conflict);
  EXPECT_EQ(topology().last_epoch(), RingEpoch{3});
  drain.pool_rings = {ring_with(hdd_, 3)};
  ASSERT_TRUE(run(service().change_shape(drain, soon())));
  for (const RingRecord& each : topology().rings()) EXPECT_EQ(each.slots.size(), 3U);
}

TEST_F(MetaPools, only_an_operator_resumes_a_paused_rebalance) {
  const JobRecord job = run(service().start_job(JobKind::rebalance, "", soon())).value();
  ASSERT_TRUE(run(service().set_job_state(job.id, JobState::paused, soon())));
  ShapeChange change;
  change.from = RingEpoch{1};
  change.pool_rings = {ring_with(hdd_, 4)};
  EXPECT_EQ(run(service().change_shape(change, soon())).value().state, JobState::paused);
  // Its worker has not seen the new ring.
  EXPECT_FALSE(run(service().report_job(job.id, job.claim, JobState::done, {}, soon())));
  change.ring = ring_with(Pool{}, 4);
  change.pool_rings = {ring_with(hdd_, 3)};
  EXPECT_EQ(run(service().change_shape(change, soon())).value().state, JobState::running);
}

TEST_F(MetaPools, default_can_lose_all_drives_once_another_pool_takes_the_buckets) {
  RingRecord vacant = topology().ring;
  for (RingSlot& slot : vacant.slots) {
    slot.weight = 0;
    slot.is_vacant = true;
  }
  ASSERT_TRUE(choose(hdd_));
  EXPECT_FALSE(run(service().new_ring(vacant.epoch, vacant, soon())));
  ASSERT_TRUE(run(service().set_pool({.pool = hdd_, .takes_new_buckets = true}, soon())));
  ASSERT_TRUE(run(service().new_ring(vacant.epoch, vacant, soon())));
  EXPECT_EQ(topology().ring.slots, vacant.slots);
  EXPECT_EQ(make_bucket("c").pool, hdd_);
  EXPECT_EQ(code_of(choose(Pool{})), ErrorCode::NotFound);
}

}  // namespace
}  // namespace predastore::meta
