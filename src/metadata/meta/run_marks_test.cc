#include "meta/client/requests.h"
#include "meta/testing/meta_fixture.h"
#include "model/new_shard.h"

namespace predastore::meta {
namespace {

// Node 1 has role 0 of every chunk. It starts with the checked runs 1 and 2, on two drives.
class RunMarks : public MetaTest {
 protected:
  RunMarks() {
    EXPECT_TRUE(open({current(1, 0), current(2, 0)}));
    EXPECT_TRUE(is_check_due());
    EXPECT_TRUE(open({current(1, 0), current(2, 0)}, marks().check().requested()));
    EXPECT_FALSE(is_check_due());
  }
  static DriveRun current(std::uint64_t id, std::uint64_t sequence) {
    return {RunId{id}, ShortDriveId{7}, Sequence{sequence}, false};
  }
  static DriveRun ended(std::uint64_t id, std::uint64_t sequence) {
    return {RunId{id}, ShortDriveId{7}, Sequence{sequence}, true};
  }
  pb::DriveMarks marks() {
    pb::GetDriveMarks query;
    query.set_node(1);
    return run(service().fetch(query, soon())).value();
  }
  bool is_check_due() {
    const pb::DriveCheck check = marks().check();
    return check.completed() < check.requested();
  }
  Result<void> open(const std::vector<DriveRun>& runs, std::uint64_t completed = 0) {
    last_open_.Clear();
    last_open_.set_node(1);
    last_open_.set_revision(marks().check().revision());
    last_open_.set_completed(completed);
    for (const DriveRun& each : runs) {
      pb::ListedRun& listed = *last_open_.add_runs();
      listed.set_run(each.run.value());
      listed.set_drive(each.drive.value());
      listed.set_sequence(each.sequence.value());
      listed.set_has_ended(each.has_ended);
    }
    return run(service().submit(last_open_, soon()));
  }
  // False: the shard is stored as missing.
  bool commit(std::uint64_t id, std::uint64_t sequence) {
    PutObject command = objects_.put("b", "k", 500, context());
    command.layouts[0].places[0].receipt = {RunId{id}, Sequence{sequence}};
    EXPECT_TRUE(run(service().put_object(std::move(command), soon())));
    return !get("k")->layouts[0].places[0].is_missing;
  }

  pb::OpenDrives last_open_;
};

TEST_F(RunMarks, a_drive_is_accepted_at_its_mark_and_not_one_decision_below) {
  EXPECT_TRUE(commit(1, 50));
  EXPECT_TRUE(commit(1, 40));
  ASSERT_TRUE(open({ended(1, 50), current(3, 50), current(2, 0)}));
  EXPECT_FALSE(is_check_due());
  ASSERT_TRUE(open({ended(3, 49), current(4, 49), current(2, 0)}));
  EXPECT_TRUE(is_check_due());
}

TEST_F(RunMarks, a_check_stays_due_until_the_latest_one_completes) {
  ASSERT_TRUE(open({current(1, 0)}));
  const std::uint64_t first = marks().check().requested();
  ASSERT_TRUE(open({ended(1, 0), current(3, 0)}));
  EXPECT_EQ(marks().check().requested(), first) << "a restart continues the check";
  ASSERT_TRUE(open({current(4, 0)}, first));
  EXPECT_TRUE(is_check_due());
  ASSERT_TRUE(open({current(4, 0)}, first + 1));
  EXPECT_FALSE(is_check_due());
}

TEST_F(RunMarks, a_late_shard_beyond_the_end_or_of_an_absent_drive_is_missing) {
  ASSERT_TRUE(open({ended(1, 50), current(3, 50)}));
  EXPECT_TRUE(commit(1, 50));
  EXPECT_FALSE(commit(1, 51));
  EXPECT_FALSE(commit(2, 1));
  EXPECT_EQ(cluster().repair_pending, 1U);
  SwapLayout swap{get("k")->layouts[0], context().write_epoch, {}, 0};
  swap.layout.generation = Generation{2};
  swap.layout.places[0] = {
      .node = NodeId{1}, .write_id = WriteId{9}, .receipt = {RunId{1}, Sequence{51}}};
  EXPECT_EQ(code_of(run(service().swap_layout(swap, soon()))), ErrorCode::Conflict);
  swap.layout.places[0].receipt.run = RunId{3};
  EXPECT_TRUE(run(service().swap_layout(swap, soon())));
}

TEST_F(RunMarks, a_run_that_took_shards_before_it_was_recorded_counts) {
  EXPECT_TRUE(commit(3, 10));
  ASSERT_TRUE(open({ended(1, 0), current(3, 5), current(2, 0)}));
  EXPECT_FALSE(is_check_due());
  EXPECT_TRUE(commit(4, 20));
  ASSERT_TRUE(open({current(3, 30), current(2, 0)}));
  EXPECT_TRUE(is_check_due());
}

TEST_F(RunMarks, a_heartbeat_keeps_the_marks_and_only_a_revert_requests_a_check) {
  EXPECT_TRUE(commit(1, 50));
  pb::OpenDrives heartbeat;
  heartbeat.set_node(1);
  heartbeat.set_is_heartbeat(true);
  for (const bool is_reverted : {false, true}) {
    heartbeat.set_revision(marks().check().revision());
    heartbeat.set_is_reverted(is_reverted);
    ASSERT_TRUE(run(service().submit(heartbeat, soon())));
    EXPECT_EQ(marks().check().revision(), heartbeat.revision() + 1);
    EXPECT_EQ(marks().runs(0).mark(), 50U);
    EXPECT_EQ(is_check_due(), is_reverted);
  }
}

TEST_F(RunMarks, new_shards_stay_in_the_log_until_their_node_confirms_them) {
  std::string entries;
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(commit(1, 50));
    const ChunkLayout layout = get("k")->layouts[0];
    const ShardKey key{layout.object_id, layout.chunk_index, ShardRole{0}};
    entries += NewShard{key, layout.places[0].write_id}.encode();
  }
  const auto read_after = [this](std::uint64_t count) -> std::string {
    pb::GetDriveMarks query;
    query.set_node(1);
    query.set_first_new_shard(count + 1);
    return run(service().fetch(query, soon())).value().new_shards();
  };
  const auto confirm = [this](std::uint64_t count) {
    pb::ConfirmShards command;
    command.set_node(1);
    command.set_count(count);
    return run(service().submit(command, soon()));
  };
  for (const std::uint64_t count : {0U, 15U, 16U, 35U, 40U}) {
    ASSERT_TRUE(confirm(count));
    EXPECT_EQ(read_after(count), entries.substr(count * NewShard::kSizeBytes)) << count;
  }
  EXPECT_TRUE(confirm(3));
  EXPECT_EQ(code_of(confirm(41)), ErrorCode::Conflict);
  EXPECT_EQ(marks().check().confirmed(), 40U);
  EXPECT_EQ(read_after(35), "");
}

TEST_F(RunMarks, a_shard_without_a_receipt_requests_a_check) {
  EXPECT_TRUE(commit(0, 0));
  EXPECT_TRUE(is_check_due());
}

TEST_F(RunMarks, a_shard_that_moved_to_a_lost_drive_before_its_commit_requests_a_check) {
  pb::RaiseDriveMark moved;
  moved.set_node(1);
  moved.set_run(2);
  moved.set_sequence(5);
  ASSERT_TRUE(run(service().submit(moved, soon())));
  ASSERT_TRUE(open({current(1, 30)}));
  ASSERT_TRUE(open({current(1, 30)}, marks().check().requested()));
  EXPECT_EQ(code_of(run(service().submit(moved, soon()))), ErrorCode::Conflict);
  EXPECT_TRUE(commit(1, 31));
  EXPECT_FALSE(is_check_due());
  EXPECT_TRUE(commit(1, 20));
  EXPECT_TRUE(is_check_due());
}

TEST_F(RunMarks, a_delayed_opening_is_rejected_and_restarts_leave_no_rows) {
  const pb::OpenDrives delayed = last_open_;
  for (std::uint64_t id = 2; id < 20; ++id)
    ASSERT_TRUE(open({current(1, 0), ended(id, 9), current(id + 1, 9)}));
  EXPECT_EQ(code_of(run(service().submit(delayed, soon()))), ErrorCode::Conflict);
  EXPECT_EQ(marks().runs_size(), 3);
  EXPECT_FALSE(is_check_due());
}

}  // namespace
}  // namespace predastore::meta
