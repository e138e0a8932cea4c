// Whole nodes that lose all their metadata, and restore it from the drives.
#include <gmock/gmock.h>

#include "cluster/topology/topology_changes.h"
#include "features/features.h"
#include "journal/restore/drive_restore.h"
#include "journal/restore/drive_scan.h"
#include "sim/key_value.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class SimulatedJournal : public ObjectCluster {
 protected:
  void start_with_bucket(std::size_t count, Pool pool = {}) {
    start(count);
    create_bucket("data", tunables_.rs, pool);
    ASSERT_TRUE(holds_within(30s, [this] { return health().recovery_point_ms != 0; }));
  }
  cluster::JournalHealth health() {
    const auto fetched =
        run(node(gateway_).features().journal->fetch_health(scheduler_.now() + 2s));
    return fetched ? *fetched : cluster::JournalHealth{};
  }
  std::size_t leader() { return node(gateway_).replica().status().leader.value().value() - 1; }
  static bool is_journal_file(const std::string& path) {
    return path.find("/journal/") != std::string::npos;
  }
  // Calls `hook` before each operation on a journal file.
  void watch_journal(const std::function<Result<void>(DiskOperation)>& hook) {
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      cluster_->disk(i).hook = [hook](DiskOperation operation, const std::string& path) {
        return hook && is_journal_file(path) ? hook(operation) : Result<void>{};
      };
    }
  }
  void fail_journal_writes(ErrorCode code) {
    watch_journal([code](DiskOperation operation) {
      return operation == DiskOperation::write ? make_error(code, "injected") : Result<void>{};
    });
  }
  std::set<std::string> journal_files(std::size_t machine) {
    std::set<std::string> paths;
    for (const std::string& path : cluster_->disk(machine).file_paths()) {
      if (is_journal_file(path)) paths.insert(path);
    }
    return paths;
  }
  // Runs until a leader is this many file operations into a checkpoint.
  void run_into_checkpoint(int operations) {
    const auto is_in_checkpoint = [this] {
      for (std::size_t i = 0; i < cluster_->size(); ++i) {
        for (const std::string& path : cluster_->disk(i).file_paths()) {
          if (path.starts_with("/data/meta/backup")) return true;
        }
      }
      return false;
    };
    watch_journal([&](DiskOperation) {
      if (is_in_checkpoint()) --operations;
      return Result<void>{};
    });
    scheduler_.run([&] { return operations <= 0; }, scheduler_.now() + 2min);
    watch_journal({});
    ASSERT_LE(operations, 0);
  }

  void lose_metadata() {
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      if (cluster_->life(i)) cluster_->kill(i, Cluster::Death::power);
      cluster_->disk(i).wipe("/data/meta");
    }
    watch_journal({});
  }
  // Follows the runbook, with the command on the first machine. Returns the warnings.
  std::vector<std::string> restore() {
    for (std::size_t i = 1; i < cluster_->size(); ++i) cluster_->start(i);
    Life& command = *commands_.emplace_back(std::make_unique<Life>(scheduler_, cluster_->disk(0),
                                                                   cluster_->network(), NodeId{1},
                                                                   "restore", commands_.size()));
    const auto warnings =
        try_run(command.host.process, run_restore(&command), soon() + 300s).value();
    EXPECT_TRUE(warnings) << warnings.error().detail;
    cluster_->start(0);
    gateway_ = 0;
    pass(4s);
    EXPECT_TRUE(holds_within(3min, [this] { return verdict().state == cluster::State::healthy; }));
    return warnings ? *warnings : std::vector<std::string>{};
  }
  // Two objects without history, so that overwriting them creates garbage.
  void put_replaceable() {
    ASSERT_TRUE(run(meta().set_versioning("data", Versioning::suspended, soon())));
    ASSERT_TRUE(put("data", "a"));
    ASSERT_TRUE(put("data", "b"));
  }

  std::size_t other_histories_ = 0;  // at the last restore

 private:
  Task<Result<std::vector<std::string>>> run_restore(Life* command) {
    const Environment env = command->host.environment();
    std::vector<journal::LocalDrive> drives;
    for (std::uint32_t i = 0; i < tunables_.pools_of(0).size(); ++i)
      drives.push_back({{i + 1}, "/data/drives/" + std::to_string(i)});
    journal::FragmentStore store{env, [&drives] { return drives; }};
    rpc::Client remote{env, *command->transport};
    journal::FragmentClient client{env, NodeId{1}, store, &remote};
    auto warnings = co_await restore_with(command, &client);
    co_await client.close();
    co_await command->transport->stop();
    co_return warnings;
  }
  Task<Result<std::vector<std::string>>> restore_with(Life* command,
                                                      journal::FragmentClient* client) {
    const Environment env = command->host.environment();
    cluster::LocalNode local{NodeProgram::cluster_id(), NodeId{1}, "n1", "/data", {}};
    journal::ScanOptions options;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      const NodeId id = local.nodes.emplace_back().id = cluster_->node_of(i);
      options.nodes[id] = "n" + std::to_string(i + 1);
      command->transport->set_address(id, options.nodes[id] + ":7700");
    }
    PREDA_CO_TRY(const auto scan, co_await journal::scan_drives(&env.clock, client, options));
    if (scan.unreached) co_return *scan.unreached;
    journal::PieceReader reader{env.clock, local.cluster_id, *client, {}};
    journal::DriveRestore restorer{env, reader, [](std::uint64_t, std::uint64_t) {}};
    const journal::RestoreTarget newest;
    PREDA_CO_TRY(const auto verified, co_await restorer.verify(scan.catalog, newest));
    const cluster::OpenKv open_kv = std::bind_front(&open_sim_store, std::ref(cluster_->disk(0)));
    PREDA_CO_CHECK(co_await restorer.restore(verified, local, open_kv));
    other_histories_ = verified.plan.other_histories.size();
    co_return verified.plan.warnings;
  }

  std::vector<std::unique_ptr<Life>> commands_;
};

// The parameter selects the file operation of a checkpoint at which the power fails.
class SimulatedCheckpointCrash : public SimulatedJournal,
                                 public ::testing::WithParamInterface<int> {};

TEST_P(SimulatedCheckpointCrash, loses_nothing_older_than_15_seconds) {
  const bool is_one_node = GetParam() % 2 == 0;
  tunables_.checkpoint_interval = 6s;
  if (is_one_node) {
    tunables_.rs = {1, 1};
    tunables_.drive_count = 2;
  }
  const Pool pool = GetParam() % 3 == 2 ? hdd_pool() : Pool{};
  if (!pool.is_default()) {
    tunables_.drive_pools = {std::vector<Pool>(tunables_.drive_count, pool)};
    tunables_.drive_count *= 2;
    tunables_.drive_pools[0].resize(tunables_.drive_count);
  }
  start_with_bucket(is_one_node ? 1 : 3, pool);
  put_each_form("data", "before");
  run_into_checkpoint(GetParam());
  const std::size_t crashed = leader();
  cluster_->kill(crashed, Cluster::Death::power);
  cluster_->start(crashed);
  pass(5s);
  put_each_form("data", "after");
  const std::vector<Stored> required = stored_;
  for (int i = 0; i < 5; ++i) {
    pass(3s);
    ASSERT_TRUE(put("data", "recent"));
  }
  run_into_checkpoint(GetParam());
  lose_metadata();
  cluster_->disk(static_cast<std::size_t>(GetParam()) % cluster_->size()).wipe("/data/drives/0");
  restore();
  // Every other restored object has its data.
  EXPECT_EQ(layouts().size(), 2 * 10 + 3 * (stored_.size() - required.size() - count_unreadable()));
  stored_ = required;
  EXPECT_EQ(pools_of("data"), std::set{pool});
  EXPECT_EQ(count_absent_from_pool(), 0U);
  EXPECT_EQ(count_unreadable(), 0U);
}
INSTANTIATE_TEST_SUITE_P(At, SimulatedCheckpointCrash, ::testing::Range(1, 31, 3));
INSTANTIATE_TEST_SUITE_P(WithPools, SimulatedCheckpointCrash, ::testing::Range(2, 31, 9));

// The leader loses power while it writes the third piece of a checkpoint.
class InterruptedCheckpoint : public SimulatedJournal {
 protected:
  void SetUp() override {
    tunables_.checkpoint_interval = 100s;
    start_with_bucket(3);
    put_each_form("data", "key");
    std::uint64_t noise = 1;
    for (int i = 0; i < 220; ++i) {
      std::string value(60'000, '\0');
      for (char& byte : value) {
        noise = noise * 0x9E37'79B9'7F4A'7C15U + 1;
        byte = static_cast<char>(noise >> 56);
      }
      ASSERT_TRUE(run(meta().put_setting("filler" + std::to_string(i), value, soon())));
    }
    writer_ = leader();
    gateway_ = (writer_ + 1) % 3;
    watch_journal([this](DiskOperation) {
      for (const std::string& path : journal_files(gateway_)) {
        const auto name = journal::parse_file_name(path.substr(path.rfind('/') + 1));
        if (name && name->piece.kind == journal::PieceKind::checkpoint && name->piece.first == 2)
          started_ms_ = static_cast<std::int64_t>(name->piece.time_ms);
      }
      return Result<void>{};
    });
    scheduler_.run([this] { return started_ms_ != 0; }, scheduler_.now() + 3min);
    watch_journal({});
    ASSERT_NE(started_ms_, 0);
    cluster_->kill(writer_, Cluster::Death::power);
    pass(10s);
    ASSERT_LT(health().checkpoint_ms, started_ms_);
  }

  std::size_t writer_ = 0;
  std::int64_t started_ms_ = 0;
};

TEST_F(InterruptedCheckpoint, is_finished_by_its_writer_under_the_next_leader) {
  cluster_->start(writer_);
  ASSERT_TRUE(holds_within(1min, [this] { return health().checkpoint_ms == started_ms_; }));
  EXPECT_NE(leader(), writer_);
  lose_metadata();
  EXPECT_EQ(restore(), std::vector<std::string>{});
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(InterruptedCheckpoint, is_replaced_if_its_writer_stays_down) {
  ASSERT_TRUE(holds_within(3min, [this] { return health().checkpoint_ms > started_ms_; }));
  cluster_->start(writer_);
  pass(15s);
  EXPECT_THAT(cluster_->disk(writer_).file_paths(),
              ::testing::Each(::testing::Not(::testing::HasSubstr("backup-copy"))));
}

TEST_F(SimulatedJournal, continues_without_a_checkpoint_after_the_leader_fails) {
  start_with_bucket(3);
  const std::int64_t checkpoint_ms = health().checkpoint_ms;
  const std::size_t failed = leader();
  gateway_ = (failed + 1) % 3;
  put_each_form("data", "key");
  cluster_->kill(failed, Cluster::Death::power);
  pass(13s);
  EXPECT_EQ(health().checkpoint_ms, checkpoint_ms);
  lose_metadata();
  cluster_->disk(gateway_).wipe("/data/drives/0");
  restore();
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, survives_the_replacement_of_every_drive_and_a_second_restore) {
  start_with_bucket(3);
  for (std::size_t i = 0; i < 3; ++i) {
    ASSERT_TRUE(put("data", "key"));
    cluster_->kill(i, Cluster::Death::power);
    cluster_->disk(i).wipe("/data/drives/0");
    cluster_->start(i);
    pass(20s);
  }
  for (std::size_t i = 0; i < 2; ++i) {
    ASSERT_TRUE(put("data", "key"));
    pass(15s);
    lose_metadata();
    cluster_->disk(i).wipe("/data/drives/0");
    restore();
    EXPECT_EQ(count_unreadable(), 0U);
  }
}

// The parameter is the number of machines.
class JournalInPools : public SimulatedJournal, public ::testing::WithParamInterface<std::size_t> {
 protected:
  void SetUp() override {
    start_with_pools(GetParam());
    put_each_form("hot", "key");
    put_each_form("cold", "key");
    pass(20s);
  }
};
INSTANTIATE_TEST_SUITE_P(Machines, JournalInPools, ::testing::Values(1U, 5U));

TEST_P(JournalInPools, every_shard_is_in_its_pool_after_a_restore_with_a_replaced_drive) {
  lose_metadata();
  cluster_->disk(0).wipe(NodeProgram::drive_directory(1));
  restore();
  EXPECT_TRUE(holds_within(1min, [this] { return count_absent_from_pool() == 0; }));
  EXPECT_EQ(pools_of("hot"), std::set{Pool{}});
  EXPECT_EQ(pools_of("cold"), std::set{hdd_pool()});
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_P(JournalInPools, a_restore_finds_data_that_has_since_moved_to_another_pool) {
  fail_journal_writes(ErrorCode::NoSpace);
  ASSERT_TRUE(run(meta().set_bucket_options({"hot", {}, {}, {}, hdd_pool()}, soon())));
  ASSERT_TRUE(run(meta().start_job(JobKind::rs_migrate, "hot", soon())));
  ASSERT_TRUE(holds_within(3min, [this] { return count_shards_in(Pool{}) == 0; }));
  lose_metadata();
  restore();
  EXPECT_EQ(run(meta().get_bucket("hot", soon())).value().pool, Pool{});
  EXPECT_EQ(pools_of("hot"), std::set{hdd_pool()});
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, garbage_waits_while_the_journal_stalls) {
  start_with_bucket(3);
  put_replaceable();
  pass(15s);
  const std::vector<Stored> recorded = stored_;
  fail_journal_writes(ErrorCode::Io);
  put_replaceable();
  pass(2s);
  const std::int64_t recovery_point_ms = health().recovery_point_ms;
  pass(30s);
  EXPECT_EQ(state().garbage_pending, 2U);
  EXPECT_EQ(health().recovery_point_ms, recovery_point_ms);
  admin::Dispatcher dispatcher{node(gateway_).admin_services()};
  const auto status = run(dispatcher.dispatch(dispatcher.find_route("GET", "/v1/status"), {}, ""));
  EXPECT_THAT(status->body,
              ::testing::ContainsRegex("metadata_journal[^}]*warning[^}]*journal has stalled"));
  lose_metadata();
  restore();
  stored_ = recorded;
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, records_deletes_on_drives_that_are_full_for_objects) {
  start_with_bucket(3);
  put_replaceable();
  put_replaceable();
  for (std::size_t i = 0; i < 3; ++i) fill(i);
  pass(30s);
  EXPECT_EQ(put("data", "more").error().code, ErrorCode::NoSpace);
  EXPECT_EQ(state().garbage_pending, 0U);
  EXPECT_EQ(health().problem, "");
}

TEST_F(SimulatedJournal, garbage_is_collected_if_the_journal_has_no_space) {
  start_with_bucket(3);
  put_replaceable();
  fail_journal_writes(ErrorCode::NoSpace);
  put_replaceable();
  pass(30s);
  EXPECT_EQ(state().garbage_pending, 0U);
  EXPECT_THAT(health().problem, ::testing::HasSubstr("still frees space"));
  lose_metadata();
  EXPECT_THAT(restore(), ::testing::Contains(::testing::HasSubstr("without their data")));
}

TEST_F(SimulatedJournal, starts_a_new_history_if_the_log_was_trimmed_during_a_stall) {
  tunables_.raft_log_bytes = 32U << 10;
  tunables_.flush_interval = 1s;
  start_with_bucket(3);
  fail_journal_writes(ErrorCode::Io);
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(run(meta().put_setting("filler", std::string(8000, 'x'), soon())));
    pass(500ms);
  }
  put_each_form("data", "key");
  watch_journal({});
  for (std::size_t i = 0; i < 3; ++i) {  // empties the caches of the log
    cluster_->kill(i, Cluster::Death::process);
    cluster_->start(i);
  }
  pass(30s);
  lose_metadata();
  restore();
  EXPECT_EQ(other_histories_, 1U);
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, nodes_that_stop_one_after_another_complete_it) {
  start_with_bucket(3);
  gateway_ = (leader() + 1) % 3;
  for (const std::size_t stopped : {leader(), gateway_}) {
    put_each_form("data", "key" + std::to_string(stopped));
    node(stopped).drain();
    ASSERT_TRUE(run_on(stopped, node(stopped).complete_journal(scheduler_.now() + 6s)));
    cluster_->kill(stopped, Cluster::Death::process);
    pass(5s);
  }
  const Instant started = scheduler_.now();
  const std::size_t last = (gateway_ + 1) % 3;
  gateway_ = last;
  EXPECT_FALSE(run(node(last).complete_journal(started + 6s)));  // no quorum
  EXPECT_LT(scheduler_.now(), started + 2s);
  lose_metadata();
  restore();
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, a_stopping_node_waits_for_others_that_still_serve_requests) {
  start_with_bucket(3);
  const std::size_t first = leader();
  gateway_ = (first + 1) % 3;
  node(first).drain();
  node(gateway_).drain();
  const Instant deadline = scheduler_.now() + 3s;
  ASSERT_TRUE(run_on(first, node(first).complete_journal(deadline)));
  EXPECT_GE(scheduler_.now(), deadline);
  ASSERT_TRUE(put("data", "late"));
  const Instant started = scheduler_.now();
  ASSERT_TRUE(run(node(gateway_).complete_journal(started + 6s)));
  EXPECT_LT(scheduler_.now(), started + 2s);
  lose_metadata();
  restore();
  EXPECT_EQ(count_unreadable(), 0U);
}

TEST_F(SimulatedJournal, a_drained_node_leaves_only_after_the_replacing_checkpoint) {
  start_with_bucket(4);
  put_each_form("data", "key");
  admin::Services services = node(gateway_).admin_services();
  cluster::TopologyChanges changes{services.env, services.view, services.meta, services.membership,
                                   services.check_journal};
  const auto change = [&](repair::ShapeVerb verb) {
    cluster::TopologyRequest request{.node = "n4"};
    request.wish.verb = verb;
    return run(changes.change_node(request));
  };
  const auto job = [this] { return run(meta().jobs(soon())).value().back(); };
  ASSERT_FALSE(journal_files(3).empty());
  fail_journal_writes(ErrorCode::Io);
  ASSERT_TRUE(change(repair::ShapeVerb::drain));
  ASSERT_TRUE(holds_within(
      2min, [&] { return job().progress.detail.find("checkpoint") != std::string::npos; }));
  EXPECT_THAT(change(repair::ShapeVerb::remove).error().detail, ::testing::HasSubstr("checkpoint"));
  EXPECT_EQ(job().state, JobState::running);
  watch_journal({});
  ASSERT_TRUE(holds_within(5min, [&] { return job().state == JobState::done; }));
  EXPECT_TRUE(change(repair::ShapeVerb::remove));
}

TEST_F(SimulatedJournal, a_stop_includes_the_writes_during_its_wait_for_an_absent_node) {
  start_with_bucket(3);
  gateway_ = leader();
  ASSERT_TRUE(put("data", "early"));
  cluster_->kill((gateway_ + 1) % 3, Cluster::Death::power);
  node(gateway_).drain();
  const Instant started = scheduler_.now();
  ASSERT_FALSE(try_run(cluster_->life(gateway_)->host.process,
                       node(gateway_).complete_journal(started + 6s), started + 200ms));
  create_bucket("late", tunables_.rs);
  const std::uint64_t index = node(gateway_).state().applied_index();
  const journal::Departure& departure = node(gateway_).features().journal->departure();
  scheduler_.run([&] { return !departure.needs_flush(); }, started + 7s);
  EXPECT_GE(health().index, index);
}

TEST_F(SimulatedJournal, an_unreachable_node_leaves_only_after_the_replacing_checkpoint) {
  start_with_bucket(3);
  gateway_ = leader();
  const std::size_t absent = (gateway_ + 1) % 3;
  const auto is_released = [&] {
    journal::Departure& departure = node(gateway_).features().journal->departure();
    return run(departure.check_released({cluster_->node_of(absent)}, soon())).has_value();
  };
  const std::int64_t before_ms = health().checkpoint_ms;
  cluster_->kill(absent, Cluster::Death::power);
  ASSERT_TRUE(holds_within(45s, is_released));
  EXPECT_GT(health().checkpoint_ms, before_ms);
}

TEST_F(SimulatedJournal, an_idle_cluster_writes_nothing) {
  start_with_bucket(3);
  pass(90s);
  const std::set<std::string> before = journal_files(0);
  pass(5min);
  EXPECT_EQ(journal_files(0), before);
  EXPECT_LE(health().lag_seconds, 1U);
}

TEST_F(SimulatedJournal, drives_without_shards_still_prevent_a_new_cluster) {
  start_with_bucket(3);
  lose_metadata();
  for (std::size_t i = 0; i < 3; ++i) cluster_->start(i);
  pass(20s);
  EXPECT_FALSE(node(0).state().is_initialised());
}

}  // namespace
}  // namespace predastore::sim
