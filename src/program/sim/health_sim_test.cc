#include <fmt/format.h>
#include <gmock/gmock.h>

#include "admin/api/drives.h"
#include "admin/api/heal.h"
#include "admin/api/topology.h"
#include "meta/state/state_machine.h"
#include "raft/copies/copies.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/drawn_layout.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

class SimulatedHealth : public ObjectCluster {
 protected:
  Door door(std::size_t machine) { return Door{cluster_->life(machine)}; }
  admin::api::Status status(std::size_t machine) {
    return call_admin(door(machine), admin::api::kGetStatus).value();
  }
  bool becomes_healthy() {
    return holds_within(5min, [this] { return status(gateway_).state == "healthy"; });
  }
  bool may_stop(std::size_t machine) {
    return run_on(machine, door(machine).program().dispatcher().may_stop_node());
  }
  std::set<std::string> codes(std::size_t machine) {
    std::set<std::string> found;
    for (const admin::api::Problem& problem : status(machine).problems) found.insert(problem.code);
    return found;
  }
  void cut_link(std::size_t one, std::size_t other) {
    cluster_->network().block(cluster_->node_of(one), cluster_->node_of(other));
    cluster_->network().block(cluster_->node_of(other), cluster_->node_of(one));
  }
};

TEST_F(SimulatedHealth, every_node_reports_a_link_between_two_of_them) {
  start(3);
  for (std::size_t end = 0; end < 3; ++end) {
    ASSERT_TRUE(becomes_healthy());
    cut_link(end, (end + 1) % 3);
    pass(5s);
    for (std::size_t machine = 0; machine < 3; ++machine) {
      EXPECT_EQ(status(machine).state, "degraded") << encode_json(status(machine).problems);
      EXPECT_EQ(status(machine).failures_left, 0U);
      EXPECT_THAT(codes(machine), ::testing::Contains("link_down"));
      EXPECT_FALSE(codes(machine).contains("node_down"));
      EXPECT_FALSE(may_stop(machine));
      for (const admin::api::NodeStatus& each : status(machine).nodes)
        EXPECT_TRUE(each.state == "up" || each.running == true);
    }
    cluster_->network().heal();
  }
}

TEST_F(SimulatedHealth, a_muted_outage_does_not_allow_the_next_node_to_stop) {
  start(3);
  ASSERT_TRUE(becomes_healthy());
  EXPECT_TRUE(may_stop(1));
  cluster_->kill(2, Cluster::Death::power);
  EXPECT_FALSE(may_stop(1));
  pass(10s);
  ASSERT_TRUE(call_admin(door(0), admin::api::kMuteCheck, {.code = "node_down", .seconds = 30}));
  EXPECT_FALSE(codes(1).contains("node_down"));
  EXPECT_EQ(status(1).state, "degraded");
  EXPECT_FALSE(may_stop(1));
  pass(30s);
  EXPECT_TRUE(codes(1).contains("node_down"));
}

TEST_F(SimulatedHealth, checks_are_unknown_without_a_quorum) {
  start(3);
  cluster_->kill(1, Cluster::Death::power);
  cluster_->kill(2, Cluster::Death::power);
  pass(5s);
  EXPECT_THAT(codes(0), ::testing::IsSupersetOf({"no_quorum", "check_unknown"}));
}

// After random faults and operator actions, destroys what `status` says may fail, and reads
// everything. Data is destroyed or damaged only with that permission, so any loss is a false
// report. Metadata writes must resume within 10 seconds.
class StatusAtItsWord : public SimulatedHealth,
                        public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  using Domain = cluster::Domain;

  // `--gtest_output=json` shows what each seed has destroyed.
  void TearDown() override { RecordProperty("history", history_); }

  void start_with(const DrawnLayout& layout) {
    layout_ = layout;
    note(layout.to_string());
    tunables_.rs = layout.rs;
    tunables_.is_installed = true;
    for (const DrawnLayout::Machine& each : layout.machines)
      tunables_.drive_pools.push_back(each.pools);
    const auto make = [this](std::size_t machine, Life& life) {
      return std::make_unique<NodeProgram>(cluster_->disk(machine), life, machine, cluster_->size(),
                                           tunables_, layout_.voter_count);
    };
    cluster_ = std::make_unique<Cluster>(scheduler_, 52, layout.machines.size(), NetworkOptions{},
                                         DiskOptions{}, make);
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      layout_.mount(i, cluster_->disk(i));
      cluster_->start(i);
    }
    pass(4s);
    ASSERT_NO_FATAL_FAILURE(settle());
    if (!layout.machines.front().zone.empty()) ASSERT_NO_FATAL_FAILURE(assign_zones());
    create_bucket("data", layout.rs);
    if (!layout.hdd_rs) return;
    create_bucket("cold", *layout.hdd_rs, hdd_pool());
    buckets_.emplace_back("cold");
    std::size_t hdds = 0;
    for (std::size_t i = 0; i < cluster_->size(); ++i) hdds += directories_of(i, hdd_pool()).size();
    if (hdds < layout.rs.width()) return;  // the scheme could not overflow
    const meta::PoolChange overflow{.sets_overflow = true, .overflow = hdd_pool()};
    ASSERT_TRUE(run(meta().set_pool(overflow, soon())));
  }

  void run_rounds(int count) {
    for (int round = 0; round < count && !HasFailure(); ++round) {
      if (round % 2 == 1) corrupt_drive();
      for (std::uint64_t left = random_.below(5); left > 0; --left) act();
      destroy_what_may_fail(random_.between(Duration{0s}, Duration{10s}));
      if (HasFailure()) return;
      end_faults();
      // The moment at which the redundancy seems restored is the most likely to be wrong.
      ASSERT_TRUE(destroy_what_may_fail(5min)) << history_;
      if (HasFailure()) return;
      end_faults();
    }
  }

  enum class VoterFault : std::uint8_t { slow_disk, backlog, damaged_state };

  // The node that fails is never the impaired one, so that the quorum depends on it if possible.
  void run_voter_round(VoterFault fault) {
    ASSERT_TRUE(becomes_healthy()) << history_ << encode_json(status(gateway_).problems);
    const std::size_t machine = random_.below(cluster_->size());
    gateway_ = (machine + 1) % cluster_->size();
    impaired_ = machine;
    note(fmt::format("voter fault {} on machine {}", static_cast<int>(fault), machine));
    switch (fault) {
      case VoterFault::slow_disk: slow_down(machine); break;
      case VoterFault::backlog: return_with_backlog(machine); break;
      case VoterFault::damaged_state: damage_state(machine); break;
    }
    if (HasFailure()) return;
    if (!destroy_what_may_fail(fault == VoterFault::slow_disk ? 10s : 300s)) {
      EXPECT_GE(cluster_->disk(machine).faults.sync_delay, 200ms) << history_;
      EXPECT_THAT(codes(gateway_), ::testing::Contains("voter_lagging")) << history_;
    }
    end_faults();
  }

  void slow_down(std::size_t machine) {
    const Duration delay = random_.between(Duration{50ms}, Duration{1500ms});
    note(fmt::format("syncs take {} ms", delay / 1ms));
    cluster_->disk(machine).faults.sync_delay = delay;
    for (int i = 0; i < 30; ++i) {
      (void)write_metadata("x", soon());
      pass(1s);
    }
    if (random_.below(2) == 0) pass(1min);
  }

  // The voter needs half a minute for the entries that it has missed.
  void return_with_backlog(std::size_t machine) {
    cluster_->kill(machine, Cluster::Death::power);
    pass(8s);
    for (int i = 0; i < 120; ++i) ASSERT_TRUE(write_metadata(std::string(60'000, 'x'), soon()));
    cluster_->network().throttle(cluster_->node_of(machine), 250'000);
    cluster_->start(machine);
    if (random_.below(2) == 0) return;
    pass(5s);
    note("change the leader, which discards its measurements");
    for (const std::size_t each : running()) {
      if (node(each).replica().status().role != raft::ReplicaRole::leader) continue;
      (void)run_on(each, hand_over(&node(each).replica(), soon()));
      break;
    }
  }

  void damage_state(std::size_t machine) {
    (void)run_on(machine, mark_damaged(&node(machine).state()));
    EXPECT_TRUE(holds_within(10s, [this] { return codes(gateway_).contains("metadata_disk"); }));
  }

  // Each pool loses as many drives as its own figure allows, all at the same time. Only their
  // shards are destroyed, because the figures of two pools do not add up for the metadata.
  void destroy_what_each_pool_allows() {
    admin::api::Status said;
    ASSERT_TRUE(holds_within(5min, [&] {
      said = status(gateway_);
      return said.drive_failures_left > 0U;
    })) << history_;
    for (std::size_t i = 0; i < cluster_->size(); ++i) cluster_->kill(i, Cluster::Death::power);
    for (const admin::api::PoolStatus& pool : said.pools.value()) {
      EXPECT_GE(pool.drive_failures_left, said.drive_failures_left);
      std::vector<std::pair<std::size_t, std::string>> drives;
      for (std::size_t i = 0; i < cluster_->size(); ++i) {
        for (const std::string& path : directories_of(i, Pool::parse(pool.name).value()))
          drives.emplace_back(i, path);
      }
      for (std::uint32_t left = pool.drive_failures_left; left > 0; --left) {
        const auto victim = drives.at(random_.below(drives.size()));
        std::erase(drives, victim);
        note(fmt::format("destroy {} of machine {}", victim.second, victim.first));
        for (const char* part : {"/shards", "/kv"})
          cluster_->disk(victim.first).wipe(victim.second + part);
      }
    }
    end_faults();
    pass(8s);
    EXPECT_EQ(count_unreadable(), 0U) << history_;
  }

  void act() {
    const std::size_t machine = random_.below(cluster_->size());
    const std::uint64_t action = random_.below(10);
    note(fmt::format("action {} on machine {}", action, machine));
    switch (action) {
      case 0:
        if (machine != gateway_ && cluster_->life(machine) != nullptr)
          cluster_->kill(machine, Cluster::Death::power);
        break;
      case 1:
        if (machine != gateway_) cut_link(machine, gateway_);
        break;
      case 2: layout_.mount(machine, cluster_->disk(machine), Pool{}); break;
      case 3: change_heal("pause"); break;
      case 4: change_heal("start"); break;
      case 5: mute_everything(); break;
      case 6:
        (void)call_admin(door(gateway_), admin::api::kSetMaintenance, {true},
                         fmt::format("/v1/nodes/n{}/maintenance", machine + 1));
        break;
      default:
        for (const std::string& bucket : buckets_)
          (void)put(bucket, "k" + std::to_string(stored_.size()));
    }
    pass(random_.between(Duration{0s}, Duration{3s}));
  }

  // Damages every shard of a drive. Clients then find the damage of its data shards, but only a
  // scrub finds that of its parity.
  void corrupt_drive() {
    ASSERT_TRUE(becomes_healthy()) << history_ << encode_json(status(gateway_).problems);
    pass(30s);  // gateways avoid a node that has failed recently
    const std::size_t machine = random_.below(cluster_->size());
    const std::string directory =
        NodeProgram::drive_directory(random_.below(drive_count(machine))) + "/shards/";
    note(fmt::format("corrupt {} of machine {}", directory, machine));
    const auto findings = [&] { return status(machine).nodes.at(machine).damage_count; };
    const std::uint64_t findings_before = findings();
    SimDisk& disk = cluster_->disk(machine);
    for (const std::string& path : disk.file_paths()) {
      if (!path.starts_with(directory)) continue;
      for (std::uint64_t offset = 9001; disk.flip_bit(path, offset);) offset += 20'011;
    }
    ASSERT_EQ(count_unreadable(), 0U) << history_;
    if (findings() > findings_before) return;
    note("no read has used the drive, so scrub it until the first finding");
    ASSERT_TRUE(call_admin(door(machine), admin::api::kStartScrub, {},
                           fmt::format("/v1/drives/n{}/scrub", machine + 1)));
    holds_within(10s, [&] { return findings() > findings_before; });  // the drive may be empty
  }

  void end_faults() {
    note("end the faults");
    cluster_->network().heal();
    end_slowness();
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      layout_.mount(i, cluster_->disk(i));
      if (cluster_->life(i) == nullptr) cluster_->start(i);
    }
    ASSERT_TRUE(holds_within(1min, [this] {
      return running().size() == cluster_->size() && change_heal("resume");
    })) << history_;
  }

  // Acts on the first promise of any node. False if there is none within this time.
  bool destroy_what_may_fail(Duration patience) {
    admin::api::Status said;
    std::vector<Promise> promises;
    holds_within(patience, [&] {
      const std::vector<std::size_t> machines = running();
      said = status(machines[random_.below(machines.size())]);
      promises = promises_of(said.tolerance.value());
      return !promises.empty();
    });
    note("may fail: " + said.may_fail);
    if (promises.empty()) return false;
    const Promise& promise = promises[random_.below(promises.size())];
    destroy(choose_victims(promise), promise.domain >= Domain::node);
    const Instant failed_at = scheduler_.now();
    EXPECT_TRUE(do_writes_resume(failed_at + 10s)) << history_;
    end_slowness();
    pass(std::max<Duration>(failed_at + 8s - scheduler_.now(), 0s));  // for restarts
    if (HasFailure()) return true;
    gateway_ = running().at(0);
    EXPECT_EQ(count_unreadable(), 0U) << history_;
    return true;
  }

  SimRandom random_{GetParam()};
  DrawnLayout layout_;
  std::string history_;
  std::vector<std::string> buckets_{"data"};
  std::optional<std::size_t> impaired_;  // the machine with a VoterFault

 private:
  struct Promise {
    Domain domain;
    std::string name;
    admin::api::DomainTolerance left;
  };

  void settle() {
    ASSERT_TRUE(becomes_healthy()) << history_ << encode_json(status(gateway_).problems);
    ASSERT_TRUE(holds_within(1min, [this] { return are_jobs_over(); })) << history_;
  }
  void assign_zones() {
    RingRecord ring = state().ring;
    for (RingSlot& slot : ring.slots) slot.zone = layout_.machines.at(slot.node.value() - 1).zone;
    ASSERT_TRUE(run(meta().new_ring(ring.epoch, ring, soon())));
    settle();
  }

  // Omits the disks if each has only one drive.
  std::vector<Promise> promises_of(const admin::api::Tolerance& said) const {
    std::vector<Promise> promises{{Domain::node, "node", said.node}};
    if (!impaired_) promises.push_back({Domain::drive, "drive", said.drive});
    if (layout_.units_of(Domain::disk).size() < layout_.units_of(Domain::drive).size())
      promises.push_back({Domain::disk, "disk", said.disk});
    if (said.zone) promises.push_back({Domain::zone, "zone", *said.zone});
    std::erase_if(promises, [](const Promise& promise) { return promise.left.count == 0; });
    return promises;
  }

  // Prefers the units with more drives, and those with an active data directory.
  DrawnLayout::Unit choose_victims(const Promise& promise) {
    const auto is_spared = [&](DrawnLayout::Drive drive) {
      return drive.machine == impaired_ ||
             std::ranges::any_of(promise.left.except, [drive](const auto& excepted) {
               return excepted.node == fmt::format("n{}", drive.machine + 1) &&
                      excepted.drive == fmt::format("drives/{}", drive.index);
             });
    };
    const auto weight = [this](const DrawnLayout::Unit& unit) {
      const auto is_vital = [this](DrawnLayout::Drive drive) { return has_data_directory(drive); };
      return std::pair{unit.size(), std::ranges::any_of(unit, is_vital)};
    };
    std::vector<DrawnLayout::Unit> units = layout_.units_of(promise.domain);
    std::erase_if(units, [&](const auto& unit) { return std::ranges::all_of(unit, is_spared); });
    EXPECT_FALSE(units.empty()) << "every " << promise.name << " is excepted\n" << history_;
    DrawnLayout::Unit victims;
    for (std::uint32_t left = promise.left.count; left > 0 && !units.empty(); --left) {
      auto unit = units.begin() + static_cast<std::ptrdiff_t>(random_.below(units.size()));
      const auto other = units.begin() + static_cast<std::ptrdiff_t>(random_.below(units.size()));
      if (weight(*other) > weight(*unit)) unit = other;
      std::string event = "destroy a " + promise.name + ":";
      for (const DrawnLayout::Drive drive : *unit) {
        event += fmt::format(" [machine {}, drive {}{}]", drive.machine, drive.index,
                             has_data_directory(drive) ? ", data directory" : "");
        victims.push_back(drive);
      }
      note(event);
      units.erase(unit);
    }
    return victims;
  }

  // The active one of a running node. A failover moves it to the drive of a metadata copy.
  bool has_data_directory(DrawnLayout::Drive drive) {
    if (!cluster_->is_up(drive.machine)) return false;
    const std::string& active = node(drive.machine).config().data_dir;
    if (active == NodeProgram::kDataDirectory)
      return layout_.machines[drive.machine].data_drive == drive.index;
    return active.starts_with(NodeProgram::drive_directory(drive.index) + "/");
  }

  // A node restarts with empty drives, unless it has lost its only copy of the metadata.
  void destroy(const DrawnLayout::Unit& victims, bool are_nodes) {
    std::map<std::size_t, bool> restarts;
    for (const DrawnLayout::Drive drive : victims) {
      bool& can_restart =
          restarts.emplace(drive.machine, !are_nodes && cluster_->is_up(drive.machine))
              .first->second;
      if (can_restart && has_data_directory(drive))
        can_restart = node(drive.machine).copies()->status().whole > 1;
    }
    for (const auto& [machine, can_restart] : restarts) {
      if (cluster_->life(machine) != nullptr) cluster_->kill(machine, Cluster::Death::power);
      if (are_nodes) cluster_->disk(machine).wipe();
    }
    if (are_nodes) return;
    for (const DrawnLayout::Drive drive : victims) {
      SimDisk& disk = cluster_->disk(drive.machine);
      if (layout_.machines[drive.machine].data_drive == drive.index)
        disk.replace_entries(NodeProgram::kDataDirectory, nullptr, "drives");
      disk.wipe(NodeProgram::drive_directory(drive.index));
    }
    for (const auto& [machine, can_restart] : restarts) {
      note(fmt::format("machine {} {}", machine, can_restart ? "restarts" : "stays down"));
      if (can_restart) cluster_->start(machine);
    }
  }

  static Task<bool> mark_damaged(meta::StateMachine* damaged) {
    const std::string reason = "injected";
    co_await damaged->mark_damaged(reason);
    co_return true;
  }
  static Task<bool> hand_over(raft::Replica* leader, Instant deadline) {
    co_await leader->hand_over(deadline);
    co_return true;
  }
  bool write_metadata(std::string value, Instant deadline) {
    return run(meta().put_setting("test", std::move(value), deadline)).has_value();
  }
  bool do_writes_resume(Instant deadline) {
    return holds_within(deadline - scheduler_.now(), [&] {
      std::vector<std::size_t> machines = running();
      if (impaired_) std::erase(machines, *impaired_);
      if (machines.empty()) return false;
      gateway_ = machines.front();
      return write_metadata("x", deadline) && scheduler_.now() <= deadline;
    });
  }
  void end_slowness() {
    if (!impaired_) return;
    const std::size_t machine = *impaired_;
    impaired_.reset();
    cluster_->disk(machine).faults.sync_delay = {};
    cluster_->network().throttle(cluster_->node_of(machine), 0);
  }
  std::size_t drive_count(std::size_t machine) const { return tunables_.pools_of(machine).size(); }
  void note(const std::string& event) { history_ += event + "\n"; }
  std::vector<std::size_t> running() {
    std::vector<std::size_t> machines;
    for (std::size_t i = 0; i < cluster_->size(); ++i) {
      if (cluster_->is_up(i)) machines.push_back(i);
    }
    return machines;
  }
  bool change_heal(const std::string& verb) {
    return call_admin(door(gateway_), admin::api::kChangeHeal, {}, "/v1/heal/" + verb).has_value();
  }
  void mute_everything() {
    for (const std::string& code : codes(gateway_))
      (void)call_admin(door(gateway_), admin::api::kMuteCheck, {.code = code, .seconds = 3600});
  }
};

TEST_P(StatusAtItsWord, nothing_is_lost_with_what_may_fail) {
  ASSERT_NO_FATAL_FAILURE(start_with(DrawnLayout::draw(GetParam())));
  for (const char* prefix : {"a", "b", "c"}) put_each_form("data", prefix);
  run_rounds(4);
}

TEST_P(StatusAtItsWord, nothing_is_lost_with_what_may_fail_in_pools) {
  ASSERT_NO_FATAL_FAILURE(start_with(DrawnLayout::draw_with_pools(GetParam())));
  for (const std::string& bucket : buckets_) put_each_form(bucket, "a");
  run_rounds(2);
  if (!HasFailure()) destroy_what_each_pool_allows();
}

TEST_P(StatusAtItsWord, writes_resume_beside_slow_and_damaged_voters) {
  const bool is_large = GetParam() % 4 == 0;
  const RsConfig rs = is_large ? RsConfig{3, 2} : RsConfig{2, 1};
  ASSERT_NO_FATAL_FAILURE(start_with(DrawnLayout::with_one_drive_each(rs.width(), rs)));
  put_each_form("data", "a");
  for (const VoterFault fault :
       {VoterFault::slow_disk, VoterFault::backlog, VoterFault::damaged_state}) {
    if (!HasFailure()) run_voter_round(fault);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, StatusAtItsWord, ::testing::ValuesIn(seeds_to_run(16)));

}  // namespace
}  // namespace predastore::sim
