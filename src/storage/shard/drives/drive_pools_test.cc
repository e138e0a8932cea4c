// A node with drives in two pools, as another node uses it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/memory_transport.h"
#include "shard/service/routed_shard_service.h"
#include "shard/service/shard_server.h"
#include "shard/testing/drive_set_support.h"
#include "shard/testing/hanging_drive.h"

namespace predastore::shard {
namespace {

using testing::key_of;

// d0 and d1 are in the default pool, d2 and d3 in hdd.
class DrivePools : public ::testing::Test {
 protected:
  void SetUp() override {
    parts_[2].at.pool = parts_[3].at.pool = hdd_;
    machine_.options.make_access = [this](const std::string& directory) {
      gates_[directory] = std::make_shared<testing::Gate>(machine_.clock);
      return std::make_shared<testing::GatedAccess>(gates_[directory], machine_.files,
                                                    machine_.blocking);
    };
    ASSERT_TRUE(machine_.open());
  }
  Result<void> put(std::uint32_t number, Pool pool) {
    return machine_.run(machine_.write({key_of(number), pool}, testing::stamp_of(1),
                                       testing::segments_of(1, 3000), machine_.soon()));
  }
  Result<ShardInfo> stat(std::uint32_t number, Pool pool) {
    return machine_.run(machine_.set->stat({key_of(number), pool}, machine_.soon()));
  }
  Result<void> change() { return machine_.run(machine_.set->change_to(parts_, "")); }
  // The first letter of each drive's pool.
  std::string labels() const {
    std::string letters;
    for (const DriveInfo& drive : machine_.set->drives()) letters += drive.pool.name().front();
    return letters;
  }
  std::string labels_after(const std::function<void()>& while_stopped) {
    (void)machine_.close();
    while_stopped();
    return machine_.open() ? labels() : "failed to open";
  }

  const Pool hdd_ = Pool::parse("hdd").value();
  testing::DriveMachine machine_{1, 4};
  std::vector<DrivePart>& parts_ = machine_.options.drives;
  std::map<std::string, std::shared_ptr<testing::Gate>> gates_;
};

TEST_F(DrivePools, a_request_uses_only_the_drives_of_its_pool) {
  for (std::uint32_t i = 0; i < 20; ++i) {
    ASSERT_TRUE(put(i, hdd_));
    EXPECT_GE(machine_.drive_of(i), 2U);
    EXPECT_EQ(machine_.get(i).error().code, ErrorCode::NotFound);
    ASSERT_TRUE(put(i, Pool{}));  // as after an overflow
    EXPECT_LT(machine_.drive_of(i), 2U);
    ASSERT_TRUE(machine_.remove(i));
    EXPECT_EQ(stat(i, hdd_).value().pool, hdd_);
  }
  EXPECT_EQ(put(0, Pool::parse("other").value()).error().code, ErrorCode::Unavailable);
  const auto drives = machine_.set->drives();
  EXPECT_FALSE(machine_.run(machine_.set->copy(
      key_of(0), WriteId{1}, drives[machine_.drive_of(0)].id, drives[0].id, {}, machine_.soon())));
  ASSERT_TRUE(machine_.run(
      machine_.set->remove({{key_of(0), Generation{1}, WriteId{}, hdd_}}, machine_.soon())));
  const auto left = machine_.run(machine_.set->inventory(std::nullopt, 100)).value();
  EXPECT_EQ(std::ranges::count(left, hdd_, &ShardInfo::pool), 19);
}

TEST_F(DrivePools, a_failed_pool_stays_known_and_unavailable_and_fails_no_other) {
  ASSERT_TRUE(put(0, hdd_));
  parts_[2].at.pool = parts_[3].at.pool = std::nullopt;
  ASSERT_EQ(labels_after([this] { machine_.faults = {{"/d2", ""}, {"/d3", ""}}; }), "ddhh");
  ASSERT_TRUE(put(1, Pool{}));
  EXPECT_TRUE(machine_.remove(1));
  EXPECT_EQ(machine_.stat(1).error().code, ErrorCode::NotFound);
  machine_.run_for(2 * machine_.options.give_up_after);
  EXPECT_TRUE(machine_.set->is_whole());
  EXPECT_EQ(stat(0, hdd_).error().code, ErrorCode::Unavailable);
}

TEST_F(DrivePools, a_label_follows_its_disk_and_passes_to_the_replacement) {
  EXPECT_EQ(labels_after([this] { machine_.swap("/d1", "/d2"); }), "dhdh");
  EXPECT_EQ(labels_after([this] { machine_.wipe("/d1"); }), "dhdh");
  const auto replace_and_swap = [this] {
    machine_.wipe("/d3");
    machine_.swap("/d0", "/d3");
  };
  EXPECT_EQ(labels_after(replace_and_swap), "hhdd");
}

TEST_F(DrivePools, a_released_drive_changes_its_pool_only_if_it_is_empty) {
  for (std::uint32_t i = 0; i < 20; ++i) ASSERT_TRUE(put(i, hdd_));
  DrivePart part = parts_.back();
  part.at.pool = Pool{};
  ASSERT_EQ(labels_after([this] { parts_.pop_back(); }), "ddh");
  const std::string identity = machine_.read_text("/d3/drive.id");
  parts_.push_back(part);
  EXPECT_THAT(change().error().detail, ::testing::HasSubstr("has shards of pool hdd"));
  EXPECT_EQ(machine_.read_text("/d3/drive.id"), identity);
  ASSERT_EQ(labels_after([] {}), "ddhh");

  for (std::uint32_t i = 0; i < 20; ++i)
    ASSERT_TRUE(machine_.run(
        machine_.set->remove({{key_of(i), Generation{1}, {}, hdd_}}, machine_.soon())));
  ASSERT_EQ(labels_after([this] { parts_.pop_back(); }), "ddh");
  parts_.push_back(part);
  ASSERT_TRUE(change());
  EXPECT_EQ(labels(), "ddhd");
}

class RemoteDrivePools : public DrivePools {
 protected:
  static constexpr NodeId kHolder{9};

  void SetUp() override {
    DrivePools::SetUp();
    shards_.emplace(machine_.env(), *machine_.set).attach(server_);
    tasks_.spawn(server_.run());
  }
  void TearDown() override { (void)machine_.run(stop()); }
  Task<Result<void>> stop() {
    for (const auto& [directory, gate] : gates_) gate->answer_again();
    co_await holder_->stop();
    co_await caller_->stop();
    co_return co_await tasks_.join();
  }
  Task<Result<void>> read(PooledKey key) {
    PREDA_CO_CHECK(
        co_await remote_.fetch(kHolder, key, WriteId{1}, SegmentIndex{0}, 1, machine_.soon()));
    co_return Result<void>{};
  }
  Task<Result<void>> write_read_and_remove(PooledKey key) {
    const Instant deadline = machine_.soon();
    auto writer = co_await remote_.create(kHolder, key, testing::stamp_of(1), RoleSet{}, deadline);
    PREDA_CO_CHECK(
        co_await testing::write_shard(std::move(writer), testing::segments_of(1, 3000), deadline));
    PREDA_CO_CHECK(co_await read(key));
    PREDA_CO_CHECK(co_await remote_.stat(kHolder, key, deadline));
    std::vector<ShardRemoval> removals{
        {static_cast<const ShardKey&>(key), Generation{1}, {}, key.pool}};
    co_return co_await remote_.remove(kHolder, std::move(removals), deadline);
  }

  net::MemoryNetwork network_{machine_.env()};
  std::unique_ptr<net::Transport> holder_ = network_.endpoint(kHolder);
  std::unique_ptr<net::Transport> caller_ = network_.endpoint(NodeId{1});
  rpc::Server server_{machine_.env(), *holder_, 32};
  rpc::Client client_{machine_.env(), *caller_};
  std::optional<ShardServer> shards_;
  RoutedShardService remote_{machine_.env(), NodeId{1}, nullptr, client_, 32};
  TaskGroup tasks_{machine_.loop.get_executor(), machine_.clock};
};

TEST_F(RemoteDrivePools, requests_for_hanging_drives_delay_no_other_pool) {
  ASSERT_TRUE(machine_.run(write_read_and_remove({key_of(0), hdd_})));
  EXPECT_FALSE(stat(0, hdd_));
  ASSERT_TRUE(put(1, hdd_));
  ASSERT_TRUE(machine_.run(read({key_of(1), hdd_})));
  gates_.at("/d2")->hang();
  gates_.at("/d3")->hang();
  for (std::uint32_t i = 2; i < 52; ++i) {
    tasks_.spawn(read({key_of(1), hdd_}));
    tasks_.spawn(write_read_and_remove({key_of(i), hdd_}));
  }
  machine_.run_for(100ms);
  const Instant begun = machine_.clock.now();
  EXPECT_TRUE(machine_.run(write_read_and_remove(key_of(99))));
  EXPECT_LT(machine_.clock.now() - begun, 100ms);
  EXPECT_GT(tasks_.running(), 100U);
}

TEST_F(RemoteDrivePools, deletes_count_against_the_slots_of_their_pool) {
  std::vector<PoolReads::Slot> slots;
  while (auto slot = machine_.set->pool_reads()->admit(hdd_)) slots.push_back(*slot);
  const std::vector<ShardRemoval> removals{{key_of(1), Generation{1}, {}, hdd_}};
  EXPECT_FALSE(machine_.run(remote_.remove(kHolder, removals, machine_.soon())));
  EXPECT_TRUE(machine_.run(write_read_and_remove(key_of(2))));
}

TEST_F(DrivePools, a_pool_gets_only_its_share_of_the_read_slots) {
  PoolReads& reads = *machine_.set->pool_reads();
  std::vector<PoolReads::Slot> slots;
  while (slots.size() < PoolReads::kSlots / 2) slots.push_back(reads.admit(hdd_).value());
  EXPECT_TRUE(is_overload(reads.admit(hdd_).error()));
  EXPECT_TRUE(reads.admit(Pool{}));
  slots.pop_back();
  EXPECT_TRUE(reads.admit(hdd_));
}

}  // namespace
}  // namespace predastore::shard
