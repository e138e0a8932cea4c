// Nodes that lose their drives, and with them the record of which metadata copy is active.
#include <gmock/gmock.h>

#include "raft/copies/copy_record.h"
#include "sim/metadata_drives.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/recover_command.h"

namespace predastore::sim {
namespace {

using ::testing::HasSubstr;

constexpr const char* kHomeMetadata = "/data/meta";
constexpr const char* kHasCopies = "/data/meta/has_copies";
constexpr const char* kAllDrives = "/data/drives";

class LostCopyRecords : public ObjectCluster {
 protected:
  // The founders vote, and each has a passive copy.
  void boot(std::size_t machines, std::size_t founders = 2) {
    tunables_.rs = {1, 1};
    tunables_.is_installed = true;
    tunables_.drive_count = 3;
    tunables_.flush_interval = 1s;
    const auto make = [this, founders](std::size_t machine, Life& life) {
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, founders,
                                           tunables_);
    };
    cluster_ =
        std::make_unique<Cluster>(scheduler_, 52, machines, NetworkOptions{}, DiskOptions{}, make);
    for (std::size_t i = 0; i < founders; ++i) cluster_->start(i);
    ASSERT_TRUE(start_and_serve({}));
    for (std::size_t i = 0; i < founders; ++i)
      ASSERT_TRUE(holds_within(60s, [this, i] { return metadata().has_spare_copy(i); }));
  }
  MetadataDrives metadata() { return MetadataDrives{*cluster_}; }
  void operate(cluster::MemberVerb verb, std::size_t machine) {
    ASSERT_TRUE(run(node(0).membership().change_by_operator(cluster_->life(0)->host.clock, meta(),
                                                            verb, cluster_->node_of(machine))));
    pass(3s);
  }
  void kill(std::initializer_list<std::size_t> machines) {
    for (const std::size_t machine : machines) cluster_->kill(machine, Cluster::Death::power);
  }
  bool start_and_serve(std::initializer_list<std::size_t> machines) {
    for (const std::size_t machine : machines) cluster_->start(machine);
    return holds_within(15s, [this] {
      return cluster_->is_up(gateway_) && run(meta().cluster_state(scheduler_.now() + 500ms));
    });
  }
  void join(std::size_t machine) {
    cluster_->start(machine);
    NodeRecord record;
    record.node = cluster_->node_of(machine);
    record.name = "n" + std::to_string(machine + 1);
    record.cluster_address = record.name + ":7700";
    record.is_voter = false;
    ASSERT_TRUE(run(meta().put_node(record, soon())));
  }
  void grow() {
    ASSERT_NO_FATAL_FAILURE(join(2));
    ASSERT_TRUE(holds_within(60s, [this] { return metadata().has_spare_voter(0); }));
    pass(5s);
  }
  // The data directory is unavailable for one start, and returns unchanged.
  void fail_over(std::size_t machine) {
    SimDisk& disk = cluster_->disk(machine);
    kill({machine});
    const auto before = disk.snapshot();
    disk.wipe(kHomeMetadata);
    ASSERT_TRUE(start_and_serve({machine}));
    pass(3s);
    ASSERT_THAT(metadata().directory(machine), ::testing::EndsWith("/metadata/copy"));
    disk.roll_back(before, kHomeMetadata);
  }
  void lose_drives(std::size_t machine) {
    for (std::size_t drive = 0; drive < tunables_.drive_count; ++drive)
      cluster_->disk(machine).wipe(NodeProgram::drive_directory(drive));
  }
  std::optional<journal::RecoveryStep> recover_on(std::size_t machine) {
    const node::Config config = node(machine).config();
    kill({machine});
    const auto plan =
        RecoverCommand{scheduler_, *cluster_, machine, config}.run(false, soon() + 300s);
    cluster_->start(machine);
    EXPECT_TRUE(plan) << plan.error().to_string();
    return plan ? std::optional{plan->step} : std::nullopt;
  }
  raft::CopyAgreement agreement_on(std::size_t machine, std::size_t drive) {
    const std::string path = NodeProgram::drive_directory(drive) + "/metadata/record";
    const std::string bytes = cluster_->disk(machine).contents_of(path);
    return raft::decode_copy_record(as_bytes(bytes)).value().agreed;
  }
  raft::VoterId id_of(std::size_t machine) { return node(machine).replica().group().self; }
  bool write(const std::string& name) {
    return run(meta().put_setting(name, "1", soon())).has_value();
  }
  bool has_written(const std::string& name) {
    return run(meta().get_setting(name, soon())).value().has_value();
  }
  // The first two nodes commit a write and stop, and the second one loses its drives.
  void write_and_lose_drives() {
    kill({2});
    ASSERT_TRUE(start_and_serve({}));
    ASSERT_TRUE(write("acknowledged"));
    kill({0, 1});
    lose_drives(1);
  }
  void expect_write_to_survive() {
    gateway_ = 2;
    EXPECT_FALSE(start_and_serve({1, 2})) << "the abandoned replica has completed the quorum";
    ASSERT_TRUE(cluster_->is_up(1));
    EXPECT_THAT(node(1).replica().status().failure, HasSubstr("may be outdated"));
    ASSERT_TRUE(start_and_serve({0}));
    EXPECT_TRUE(has_written("acknowledged"));
    EXPECT_TRUE(holds_within(60s, [this] { return node(1).replica().status().is_voter; }));
    EXPECT_NE(id_of(1), raft::first_id_of(NodeId{2}));
  }
};

TEST_F(LostCopyRecords, an_abandoned_replica_does_not_vote) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(fail_over(1));
  ASSERT_NO_FATAL_FAILURE(grow());
  ASSERT_NO_FATAL_FAILURE(write_and_lose_drives());
  expect_write_to_survive();
}

TEST_F(LostCopyRecords, a_replica_that_was_abandoned_for_its_lost_copy_id_does_not_vote) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(fail_over(1));
  cluster_->disk(1).wipe("/data/meta/copy");
  ASSERT_NO_FATAL_FAILURE(grow());
  ASSERT_NO_FATAL_FAILURE(write_and_lose_drives());
  expect_write_to_survive();
}

TEST_F(LostCopyRecords, an_earlier_drive_does_not_displace_the_replica_that_has_rejoined) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(fail_over(1));
  const std::string active = metadata().directory(1);
  ASSERT_NO_FATAL_FAILURE(grow());
  const auto earlier = cluster_->disk(1).snapshot();
  ASSERT_NO_FATAL_FAILURE(write_and_lose_drives());
  ASSERT_NO_FATAL_FAILURE(expect_write_to_survive());
  pass(3s);
  const raft::VoterId rejoined = id_of(1);
  kill({0, 1});
  cluster_->disk(1).roll_back(earlier, active.substr(0, active.rfind("/metadata/")));
  ASSERT_TRUE(start_and_serve({1}));
  EXPECT_EQ(id_of(1), rejoined);
}

TEST_F(LostCopyRecords, a_replica_that_release_0_6_has_abandoned_does_not_vote) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(fail_over(1));
  ASSERT_NO_FATAL_FAILURE(grow());
  kill({1});
  cluster_->disk(1).wipe(kHasCopies);
  ASSERT_TRUE(start_and_serve({1}));
  pass(3s);
  ASSERT_NO_FATAL_FAILURE(write_and_lose_drives());
  expect_write_to_survive();
}

TEST_F(LostCopyRecords, the_directory_is_marked_whenever_a_record_names_a_passive_copy) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(join(2));
  const auto follow = [this](bool until_passive_copy) {
    const auto is_reached = [&] {
      const raft::CopyAgreement agreed = agreement_on(0, 1);
      const bool has_passive_copy = agreed.whole.size() > (agreed.has_other_nodes() ? 2U : 1U);
      if (has_passive_copy) {
        EXPECT_TRUE(metadata().depends_on_data_drives(0));
        EXPECT_FALSE(agreed.has_other_nodes());
      }
      return HasFailure() || has_passive_copy == until_passive_copy;
    };
    return scheduler_.run(is_reached, soon());
  };
  ASSERT_TRUE(follow(false));
  pass(5s);
  EXPECT_FALSE(metadata().depends_on_data_drives(0));
  ASSERT_TRUE(run(node(0).membership().change_by_operator(cluster_->life(0)->host.clock, meta(),
                                                          cluster::MemberVerb::demote, NodeId{3})));
  EXPECT_TRUE(follow(true));
}

TEST_F(LostCopyRecords, a_replica_that_was_abandoned_by_a_single_node_does_not_lead) {
  ASSERT_NO_FATAL_FAILURE(boot(3, 1));
  ASSERT_NO_FATAL_FAILURE(fail_over(0));
  ASSERT_NO_FATAL_FAILURE(join(1));
  ASSERT_NO_FATAL_FAILURE(grow());
  ASSERT_TRUE(write("acknowledged"));
  kill({0, 1, 2});
  lose_drives(0);
  EXPECT_FALSE(start_and_serve({0}));
  EXPECT_THAT(node(0).replica().status().failure, HasSubstr("may be outdated"));
  ASSERT_TRUE(start_and_serve({1, 2}));
  EXPECT_TRUE(has_written("acknowledged"));
}

TEST_F(LostCopyRecords, an_outdated_drive_does_not_restore_the_vote_of_an_abandoned_replica) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(grow());
  // A start with one drive makes that drive the only witness.
  kill({1});
  for (const std::size_t drive : {1U, 2U})
    cluster_->disk(1).wipe(NodeProgram::drive_directory(drive));
  const auto is_only_witness = [this] { return agreement_on(1, 0).witnesses.size() == 1; };
  cluster_->start(1);
  ASSERT_TRUE(scheduler_.run(is_only_witness, soon()));
  pass(1ms);
  const auto without_copies = cluster_->disk(1).snapshot();
  pass(10s);
  ASSERT_NO_FATAL_FAILURE(operate(cluster::MemberVerb::demote, 2));
  ASSERT_TRUE(holds_within(60s, [this] { return metadata().has_spare_copy(1); }));
  ASSERT_NO_FATAL_FAILURE(fail_over(1));
  ASSERT_NO_FATAL_FAILURE(operate(cluster::MemberVerb::promote, 2));
  ASSERT_NO_FATAL_FAILURE(write_and_lose_drives());
  cluster_->disk(1).roll_back(without_copies, NodeProgram::drive_directory(0));
  expect_write_to_survive();
}

TEST_F(LostCopyRecords, a_grown_cluster_starts_without_its_drives) {
  ASSERT_NO_FATAL_FAILURE(boot(3));
  ASSERT_NO_FATAL_FAILURE(grow());
  const std::pair ids{id_of(0), id_of(1)};
  kill({0, 1, 2});
  for (const std::size_t machine : {0U, 1U}) lose_drives(machine);
  ASSERT_TRUE(start_and_serve({0, 1}));
  EXPECT_EQ(std::pair(id_of(0), id_of(1)), ids);
}

TEST_F(LostCopyRecords, a_single_node_needs_its_drives_or_a_recovery) {
  ASSERT_NO_FATAL_FAILURE(boot(1, 1));
  ASSERT_TRUE(write("acknowledged"));
  const node::Config config = node(0).config();
  const auto can_start = [&] {
    return RecoverCommand{scheduler_, *cluster_, 0, config}.finds_metadata(soon());
  };
  kill({0});
  lose_drives(0);
  EXPECT_FALSE(can_start());
  const auto plan = RecoverCommand{scheduler_, *cluster_, 0, config}.run(false, soon() + 300s);
  ASSERT_TRUE(plan) << plan.error().to_string();
  EXPECT_THAT(plan->loss, HasSubstr("any changes after entry"));
  ASSERT_TRUE(can_start());
  ASSERT_TRUE(start_and_serve({0}));
  EXPECT_TRUE(has_written("acknowledged"));
}

TEST_F(LostCopyRecords, a_learner_is_replaced_once_and_survives_the_return_of_its_drives) {
  ASSERT_NO_FATAL_FAILURE(boot(2));
  ASSERT_NO_FATAL_FAILURE(operate(cluster::MemberVerb::demote, 1));
  int buckets = 0;
  const auto restart = [&] {
    ASSERT_TRUE(start_and_serve({1}));
    create_bucket("bucket" + std::to_string(++buckets), tunables_.rs);
    pass(10s);
    EXPECT_GE(node(1).state().applied_index() + 5, node(0).state().applied_index());
    EXPECT_EQ(node(0).replica().group().members.size(), 2U);
  };
  const raft::VoterId first = id_of(1);
  kill({1});
  const auto mounted = cluster_->disk(1).snapshot();
  lose_drives(1);
  ASSERT_NO_FATAL_FAILURE(restart());
  const raft::VoterId second = id_of(1);
  EXPECT_NE(second, first);
  kill({1});
  ASSERT_NO_FATAL_FAILURE(restart());
  EXPECT_EQ(id_of(1), second);
  kill({1});
  cluster_->disk(1).roll_back(mounted, kAllDrives);
  restart();
}

TEST_F(LostCopyRecords, one_of_two_voters_waits_for_its_drives_or_for_a_recovery) {
  ASSERT_NO_FATAL_FAILURE(boot(2));
  ASSERT_TRUE(write("acknowledged"));
  pass(2s);
  kill({0});
  const auto mounted = cluster_->disk(0).snapshot();
  lose_drives(0);
  EXPECT_FALSE(start_and_serve({0}));
  kill({0});
  cluster_->disk(0).roll_back(mounted, kAllDrives);
  ASSERT_TRUE(start_and_serve({0}));

  kill({0});
  lose_drives(0);
  ASSERT_FALSE(start_and_serve({0}));
  ASSERT_EQ(recover_on(1), journal::RecoveryStep::recover);
  ASSERT_TRUE(start_and_serve({}));
  EXPECT_TRUE(has_written("acknowledged"));
}

}  // namespace
}  // namespace predastore::sim
