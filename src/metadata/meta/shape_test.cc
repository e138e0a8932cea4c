// A change of the cluster's shape is one command: everything that belongs to it, or nothing.
#include "meta/testing/meta_fixture.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

class MetaShape : public MetaTest {
 protected:
  MetaShape() {
    NodeRecord node;
    node.node = NodeId{4};
    node.name = "n4";
    node.cluster_address = "127.0.0.1:7704";
    EXPECT_TRUE(run(service().put_node(node, soon())));
  }
  Topology topology() { return run(service().topology(soon())).value(); }
  std::vector<JobRecord> jobs() { return run(service().jobs(soon())).value(); }
  // A change that is planned on what is there now.
  ShapeChange change() {
    ShapeChange made;
    made.from = topology().ring.epoch;
    return made;
  }
  RingRecord ring_of(const std::vector<std::uint64_t>& nodes) {
    RingRecord ring = topology().ring;
    ring.slots.clear();
    for (const std::uint64_t id : nodes) {
      RingSlot slot;
      slot.slot = SlotId{static_cast<SlotId::raw_type>(id - 1)};
      slot.node = NodeId{id};
      ring.slots.push_back(slot);
    }
    return ring;
  }
  Result<JobRecord> make(ShapeChange change) {
    return run(service().change_shape(std::move(change), soon()));
  }
  ShapeChange replacement() {
    ShapeChange made = change();
    made.ring = ring_of({1, 2, 4});
    made.nodes.push_back({NodeId{3}, NodeState::active, NodeState::departed});
    return made;
  }
};

TEST_F(MetaShape, ring_states_and_job_come_with_one_entry) {
  const auto job = make(replacement());
  ASSERT_TRUE(job) << job.error().to_string();
  EXPECT_EQ(job->kind, JobKind::rebalance);
  EXPECT_EQ(job->state, JobState::running);
  EXPECT_EQ(topology().ring.epoch, RingEpoch{2});
  EXPECT_EQ(topology().closed(), (std::set<NodeId>{NodeId{3}}));
  EXPECT_EQ(jobs().size(), 1U);
}

TEST_F(MetaShape, what_is_refused_changes_nothing) {
  ShapeChange narrow = change();
  narrow.ring = ring_of({1, 2});  // the bucket is RS(2,1)
  narrow.nodes.push_back({NodeId{4}, NodeState::active, NodeState::draining});
  EXPECT_EQ(code_of(make(narrow)), ErrorCode::Conflict);
  ShapeChange named = change();
  named.nodes.push_back({NodeId{4}, NodeState::active, NodeState::draining});
  named.nodes.push_back({NodeId{1}, NodeState::active, NodeState::departed});  // the ring names it
  EXPECT_EQ(code_of(make(named)), ErrorCode::Conflict);
  EXPECT_EQ(topology().ring.epoch, RingEpoch{1});
  EXPECT_TRUE(topology().closed().empty());
  EXPECT_TRUE(jobs().empty());
}

TEST_F(MetaShape, a_plan_of_what_has_changed_since_is_refused) {
  const ShapeChange late = replacement();
  ShapeChange other = change();
  other.ring = ring_of({1, 2, 3, 4});
  ASSERT_TRUE(make(other));
  EXPECT_EQ(code_of(make(late)), ErrorCode::Conflict);  // another ring

  ShapeChange drained = change();
  drained.ring = ring_of({1, 2, 3});
  drained.nodes.push_back({NodeId{4}, NodeState::active, NodeState::draining});
  ASSERT_TRUE(make(drained));
  ShapeChange removal = change();
  removal.nodes.push_back({NodeId{4}, NodeState::draining, NodeState::departed});
  ShapeChange taken_back = change();
  taken_back.nodes.push_back({NodeId{4}, NodeState::draining, NodeState::active});
  ASSERT_TRUE(make(taken_back));
  EXPECT_EQ(code_of(make(removal)), ErrorCode::Conflict);  // it does not drain any more
  removal.nodes.front().from = NodeState::active;
  ASSERT_TRUE(make(removal));
  EXPECT_EQ(code_of(make(change())), ErrorCode::Conflict);  // a node has departed since
}

TEST_F(MetaShape, only_the_ring_that_was_looked_at_is_applied) {
  ASSERT_TRUE(run(service().put_setting(kStagedRing, "one", soon())));
  ShapeChange applied = change();
  applied.ring = ring_of({1, 2, 3, 4});
  applied.staged = "one";
  ASSERT_TRUE(run(service().put_setting(kStagedRing, "another one", soon())));
  EXPECT_EQ(code_of(make(applied)), ErrorCode::Conflict);
  applied.staged = "another one";
  ASSERT_TRUE(make(applied));
  EXPECT_EQ(run(service().get_setting(kStagedRing, soon())).value(), std::string{});
}

TEST_F(MetaShape, a_paused_job_runs_for_it_and_a_worker_that_has_just_ended_does_not_end_it) {
  const JobRecord paused = run(service().start_job(JobKind::rebalance, "", soon())).value();
  const JobRecord claimed = run(service().claim_job(paused.id, 0, NodeId{1}, soon())).value();
  ASSERT_TRUE(run(service().set_job_state(paused.id, JobState::paused, soon())));
  const JobRecord job = make(replacement()).value();
  EXPECT_EQ(job.id, paused.id);
  EXPECT_EQ(job.state, JobState::running);
  // Its last look was before the change.
  EXPECT_EQ(code_of(run(service().report_job(job.id, claimed.claim, JobState::done, {}, soon()))),
            ErrorCode::Conflict);
  EXPECT_TRUE(run(service().claim_job(job.id, job.claim, NodeId{1}, soon())));
}

TEST_F(MetaShape, the_job_comes_however_many_others_there_are) {
  for (int i = 0; i < 64; ++i)
    ASSERT_TRUE(run(service().start_job(JobKind::rs_migrate, std::to_string(i), soon())));
  EXPECT_EQ(code_of(run(service().start_job(JobKind::rs_migrate, "one more", soon()))),
            ErrorCode::Conflict);
  EXPECT_TRUE(make(replacement()));
}

TEST(ShapeLevel, below_the_third_level_the_command_changes_nothing) {
  RawMachine raw;
  raw.initialise();  // at the first one
  const std::uint64_t session = raw.open_session();
  pb::Command command;
  command.mutable_change_shape()->set_from(1);
  EXPECT_NE(raw.apply(command, session, 1).code(), 0U);
  for (std::uint32_t level = 1; level < 3; ++level) {
    pb::Command raise;
    raise.mutable_raise_feature_level()->set_from(level);
    raise.mutable_raise_feature_level()->set_to(level + 1);
    ASSERT_EQ(raw.apply(raise).code(), 0U);
  }
  const pb::Answer answer = raw.apply(command, session, 2);
  EXPECT_EQ(answer.code(), 0U) << answer.detail();
  EXPECT_EQ(answer.job().id(), 1U);
}

}  // namespace
}  // namespace predastore::meta
