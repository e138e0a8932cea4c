// Real bit flips in the RocksDB files of one state.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "kv/overlay_store.h"
#include "meta/queries/own_nodes.h"
#include "meta/scrub/state_comparison.h"
#include "meta/service/replicated_meta_service.h"
#include "meta/state/batched_store.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

class StoredDamage : public ::testing::Test {
 protected:
  StoredDamage() {
    base_ = std::filesystem::temp_directory_path() / "predastore-damage-XXXXXX";
    EXPECT_NE(::mkdtemp(base_.data()), nullptr);
    restart();
    raw_->initialise();
    kv::Batch batch;
    batch.put(kInline, "cold", std::string{kColdValue});  // this family is not compressed
    EXPECT_TRUE(state().store().write(batch));
    raw_->flush();
    // The hard links of a checkpoint would share the damage.
    EXPECT_TRUE(raw_->run(state().checkpoint(base_ + "/linked")));
    std::filesystem::copy(base_ + "/linked", base_ + "/intact");
  }
  ~StoredDamage() override {
    raw_.reset();
    std::filesystem::remove_all(base_);
  }

  void restart() {
    raw_.reset();
    raw_ = std::make_unique<RawMachine>(base_ + "/state");
  }
  StateMachine& state() { return raw_->machine(); }
  bool serves() { return raw_->run(setting_known_to(state(), "any")).has_value(); }
  // Returns the path of the file.
  std::string flip_cold_bit() {
    for (const auto& entry : std::filesystem::directory_iterator(base_ + "/state")) {
      if (entry.path().extension() != ".sst") continue;
      std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
      std::string bytes(entry.file_size(), '\0');
      file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
      const std::size_t offset = bytes.find(kColdValue);
      if (offset == std::string::npos) continue;
      file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(bytes[offset] ^ 1));
      return entry.path();
    }
    ADD_FAILURE() << "no table has the value";
    return {};
  }

  static constexpr std::string_view kColdValue = "a value that no request reads";
  std::string base_;
  std::unique_ptr<RawMachine> raw_;
};

TEST_F(StoredDamage, it_survives_restarts_until_a_state_is_installed_and_leaves_a_warning) {
  raw_->run(state().check_for_damage());
  EXPECT_TRUE(serves());
  const std::string path = flip_cold_bit();
  raw_->run(state().check_for_damage());
  restart();
  EXPECT_THAT(state().damage().value_or(Error{}).detail, ::testing::HasSubstr(path));
  EXPECT_FALSE(serves());
  EXPECT_FALSE(raw_->apply(raft::CommittedEntry{2, 1, {}}));
  EXPECT_FALSE(raw_->run(state().checkpoint(base_ + "/spread")));

  ASSERT_TRUE(raw_->run(state().install(base_ + "/intact")));
  EXPECT_TRUE(serves());
  restart();
  EXPECT_FALSE(state().damage());
  const auto fault = state().damage_record().recent_fault().value_or(MetadataDamage{});
  EXPECT_EQ(fault.file, path);
  EXPECT_EQ(fault.directory, base_);
}

TEST_F(StoredDamage, a_discarded_state_serves_nothing_and_leaves_no_files_or_warning) {
  EXPECT_EQ(raw_->run(state().discard(1U << 30)).error().code, ErrorCode::NoSpace);
  EXPECT_FALSE(state().damage());
  ASSERT_TRUE(raw_->run(state().discard(1)));
  for (int restarts = 0; restarts < 2; ++restarts, restart()) {
    EXPECT_EQ(state().stored_bytes(), 0U);
    EXPECT_EQ(raw_->run(state().query({})).error().code, ErrorCode::Unavailable);
    EXPECT_FALSE(raw_->apply(raft::CommittedEntry{2, 1, {}}));
  }
  ASSERT_TRUE(raw_->run(state().install(base_ + "/intact")));
  EXPECT_EQ(raw_->tick().code(), 0U);
  EXPECT_FALSE(state().damage_record().recent_fault());
  EXPECT_FALSE(std::filesystem::exists(base_ + "/state.damaged"));
}

TEST_F(StoredDamage, a_state_is_discarded_for_a_bad_file_but_not_for_a_difference) {
  const std::string path = flip_cold_bit();
  raw_->run(state().check_for_damage());
  ASSERT_TRUE(raw_->run(state().discard(1)));
  EXPECT_FALSE(std::filesystem::exists(path));
  EXPECT_TRUE(state().damage_record().recent_fault());
  ASSERT_TRUE(raw_->run(state().install(base_ + "/intact")));
  raw_->run(state().mark_damaged("the other voters store other records"));
  EXPECT_EQ(raw_->run(state().discard(1)).error().code, ErrorCode::Conflict);
  EXPECT_GT(state().stored_bytes(), 0U);
}

TEST_F(StoredDamage, a_damaged_checkpoint_is_rejected) {
  flip_cold_bit();
  EXPECT_TRUE(raw_->run(state().verify_checkpoint(base_ + "/intact")));
  const Result<void> verified = raw_->run(state().verify_checkpoint(base_ + "/linked"));
  ASSERT_FALSE(verified);
  EXPECT_EQ(verified.error().code, ErrorCode::Corruption);
}

TEST_F(StoredDamage, deleted_and_unfinished_files_are_damage_only_if_the_store_needs_them) {
  std::ofstream(base_ + "/state/900000.sst") << "the output of a running compaction";
  EXPECT_TRUE(raw_->run(state().verify_file(base_ + "/state/900000.sst")).value());
  EXPECT_TRUE(raw_->run(state().verify_file(base_ + "/state/900001.sst")).value());
  EXPECT_FALSE(state().damage());
  const std::string path = flip_cold_bit();
  std::filesystem::remove(path);
  EXPECT_FALSE(raw_->run(state().verify_file(path)).value());
  EXPECT_TRUE(state().damage());
}

TEST_F(StoredDamage, the_only_state_serves_until_another_can_take_over) {
  state().damage_record().set_irreplaceable(true);
  flip_cold_bit();
  raw_->run(state().check_for_damage());
  restart();
  EXPECT_TRUE(state().damage_record().damage());
  EXPECT_TRUE(serves());
  EXPECT_EQ(raw_->tick().code(), 0U);
  state().damage_record().set_irreplaceable(false);
  EXPECT_FALSE(serves());
}

TEST_F(StoredDamage, a_restart_withdraws_a_read_error_only_if_the_file_verifies) {
  const auto restart_after_read_error = [this](const std::string& path) {
    state().damage_record().note({path, "EIO", true}, DamageRecord::Severity::total);
    raw_->run(state().damage_record().save());
    restart();
  };
  restart_after_read_error(raw_->run(state().live_files()).value().front());
  EXPECT_TRUE(serves());
  EXPECT_TRUE(state().take_suspicion());
  restart_after_read_error(flip_cold_bit());
  EXPECT_FALSE(serves());
}

TEST_F(StoredDamage, a_restart_keeps_tolerating_a_lasting_read_error) {
  state().damage_record().set_irreplaceable(true);
  state().damage_record().note({flip_cold_bit(), "EIO", true}, DamageRecord::Severity::partial);
  raw_->run(state().damage_record().save());
  restart();
  EXPECT_TRUE(state().damage_record().damage());
  EXPECT_TRUE(serves());
}

TEST_F(StoredDamage, a_state_is_installed_over_one_that_cannot_be_opened) {
  raw_ = std::make_unique<RawMachine>();
  std::ofstream(base_ + "/state/CURRENT") << "garbage";
  const auto opened =
      raw_->run(StateMachine::open_or_damaged(raw_->env(), base_ + "/state", kv::open_rocks));
  ASSERT_TRUE(opened) << opened.error().to_string();
  StateMachine& machine = **opened;
  EXPECT_TRUE(machine.damage());
  EXPECT_EQ(machine.applied_index(), 0U);
  ASSERT_TRUE(raw_->run(machine.install(base_ + "/intact")));
  EXPECT_FALSE(machine.damage());
  EXPECT_EQ(machine.applied_index(), 1U);
}

TEST_F(StoredDamage, the_warning_ends_after_thirty_days) {
  for (const int days : {29, 31}) {
    const WallTime found = raw_->env().clock.wall_now() - std::chrono::days{days};
    std::ofstream(base_ + "/state.fault")
        << encode_json(MetadataDamage{.found_ms = found.time_since_epoch().count()});
    restart();
    EXPECT_EQ(state().damage_record().recent_fault().has_value(), days == 29);
  }
}

TEST_F(StoredDamage, clearing_a_damaged_state_keeps_its_files) {
  raw_->run(state().mark_damaged("injected"));
  ASSERT_TRUE(raw_->run(state().clear()));
  EXPECT_FALSE(state().damage());
  EXPECT_TRUE(std::filesystem::exists(base_ + "/state.damaged/CURRENT"));
}

TEST_F(StoredDamage, an_interrupted_installation_keeps_an_outvoted_state) {
  raw_->run(state().mark_damaged("outvoted"));
  std::filesystem::rename(base_ + "/intact", base_ + "/state.ready");
  restart();
  EXPECT_TRUE(serves());
  EXPECT_TRUE(std::filesystem::exists(base_ + "/state.damaged/CURRENT"));
}

// The state is replaced between the first read barrier and its query. Later barriers fail.
class ReplacingReplica final : public raft::Replica {
 public:
  ReplacingReplica(StateMachine& state, std::string older)
      : state_(state), older_(std::move(older)) {}
  Task<void> run() override { co_return; }
  Task<void> stop() override { co_return; }
  Task<Result<std::string>> propose(std::string, Instant) override {
    co_return make_error(ErrorCode::NotLeader);
  }
  Task<Result<std::uint64_t>> read_barrier(Instant) override {
    if (state_.generation() != 0) co_return make_error(ErrorCode::Internal, "retired");
    PREDA_CO_CHECK(co_await state_.install(older_));
    co_return state_.applied_index();
  }
  raft::ReplicaStatus status() const override { return {}; }

 private:
  StateMachine& state_;
  std::string older_;
};

TEST_F(StoredDamage, a_read_barrier_does_not_cover_a_later_state) {
  ReplacingReplica replica{state(), base_ + "/intact"};
  const MetaOptions options{};
  const auto service =
      ReplicatedMetaService::make(raw_->env(), options, state(), replica, nullptr, nullptr);
  EXPECT_FALSE(raw_->run(service->get_setting("any", raw_->env().clock.now() + 60s)));
  EXPECT_NE(state().generation(), 0U);
}

TEST_F(StoredDamage, a_commit_that_failed_for_a_scan_is_not_reported_as_written) {
  kv::RocksOptions options;
  options.path = base_ + "/intact";
  options.families = family_names();
  const auto unwritable = kv::open_rocks_read_only(options).value();
  BatchedStore batched{*unwritable};
  kv::Batch batch;
  batch.put(kInline, "key", "value");
  ASSERT_TRUE(batched.write(batch));
  EXPECT_FALSE(batched.iterate(kInline)->status());
  EXPECT_FALSE(batched.commit());
}

TEST(MajorityDigest, learners_and_a_plurality_decide_nothing) {
  // A letter is a digest, '-' is a silent voter, and the members after `voters` are learners.
  const auto decide = [](std::string_view digests, std::size_t voters) {
    std::vector<MemberDigest> members(digests.size());
    for (std::size_t i = 0; i < digests.size(); ++i) {
      members[i].member.is_voter = i < voters;
      if (digests[i] != '-') members[i].digest = RangeDigest{1, std::string(1, digests[i])};
    }
    return majority_digest(members).value_or(RangeDigest{}).sha256_hex;
  };
  EXPECT_EQ(decide("baa", 3), "a");
  EXPECT_EQ(decide("aabbb", 3), "a");
  EXPECT_EQ(decide("abb", 2), "");
  EXPECT_EQ(decide("aabc", 4), "");
  EXPECT_EQ(decide("aab--", 5), "");
}

}  // namespace
}  // namespace predastore::meta
