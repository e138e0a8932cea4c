// When passes run, and when a drive is suspect.
#include "shard/checks/scrubber.h"

#include "digest/crc.h"
#include "shard/checks/scrub_pace.h"
#include "shard/testing/test_support.h"

namespace predastore::shard {
namespace {

using testing::key_of;

class ScrubSchedule : public ::testing::Test {
 protected:
  static constexpr std::uint32_t kShardCount = 18;  // four sealed files, and two in the open one
  static constexpr std::uint32_t kShardBytes = 56'000;

  void SetUp() override {
    machine_.options.shard_file_size_bytes = 256U << 10;
    machine_.options.run_scrub = true;
    machine_.options.scrub_period = {};
    machine_.options.scrub_bytes_per_second = 64U << 10;  // a pass takes 16 s
    machine_.options.queue_repairs = std::bind_front(&ScrubSchedule::enqueue, this);
    ASSERT_TRUE(machine_.open());
    for (std::uint32_t number = 0; number < kShardCount; ++number) ASSERT_TRUE(put(number));
  }
  Task<Result<void>> enqueue(std::vector<ShardKey> shards) {
    if (!has_quorum_) co_return make_error(ErrorCode::Unavailable, "no quorum");
    queue_.insert(shards.begin(), shards.end());
    co_return Result<void>{};
  }
  Task<Result<std::uint64_t>> verify_journal_file() const {
    if (is_journal_damaged_) co_return make_error(ErrorCode::Corruption, "injected");
    co_return std::uint64_t{1};
  }
  void remove(std::uint32_t first, std::uint32_t last) {
    for (std::uint32_t i = first; i <= last; ++i)
      ASSERT_TRUE(
          machine_.run(machine_.store->remove({{key_of(i), Generation{1}}}, machine_.soon())));
  }
  Result<void> put(std::uint32_t number) {
    return machine_.run(
        testing::write_shard(machine_.store->create(key_of(number), testing::stamp_of(number + 1)),
                             testing::segments_of(number + 1, kShardBytes), machine_.soon()));
  }
  // The path and offset of a shard's payload.
  std::pair<std::string, std::size_t> locate(std::uint32_t number) {
    const Segment start = testing::segment_of(number + 1, 0, 64);
    for (const auto& [path, file] : machine_.disk.live_names) {
      const std::size_t at = file->live.find(start.stored.text());
      if (at != std::string::npos) return {path, at};
    }
    return {};
  }
  std::vector<std::uint32_t> in_scrub_order() {
    std::vector<std::uint32_t> numbers;
    while (numbers.size() < kShardCount)
      numbers.push_back(static_cast<std::uint32_t>(numbers.size()));
    std::ranges::sort(numbers, {}, [this](std::uint32_t number) { return locate(number); });
    return numbers;
  }
  void corrupt(std::uint32_t number) {
    const auto [path, at] = locate(number);
    auto& file = *machine_.disk.live_names.at(path);
    file.durable[at + 100] = file.live[at + 100] ^= 1;
  }
  void read_damaged(std::uint32_t number) {
    EXPECT_FALSE(machine_.run(machine_.store->verify(key_of(number), machine_.soon())));
  }
  void corrupt_and_read(std::uint32_t number) {
    corrupt(number);
    read_damaged(number);
  }
  Task<bool> sleep(Duration duration) {
    co_await sleep_for(machine_.clock, duration);
    co_return true;
  }
  ScrubStatus after(Duration duration) {
    machine_.run(sleep(duration));
    return status();
  }
  ScrubStatus status() const { return machine_.store->scrub_status(); }
  void restart() {
    machine_.lose_power();
    ASSERT_TRUE(machine_.open());
  }

  bool has_quorum_ = true;
  bool is_journal_damaged_ = false;
  std::set<ShardKey> queue_;
  testing::TestMachine machine_;
};

TEST_F(ScrubSchedule, a_read_starts_a_pass_that_also_covers_the_open_file) {
  corrupt(6);
  corrupt(kShardCount - 1);
  EXPECT_FALSE(after(2h).is_suspect);
  corrupt_and_read(0);
  EXPECT_TRUE(status().is_suspect);
  EXPECT_NEAR(static_cast<double>(after(7s).percent()), 50, 25);
  EXPECT_FALSE(after(11s).is_suspect);
  EXPECT_EQ(queue_, (std::set{key_of(0), key_of(6), key_of(kShardCount - 1)}));
  EXPECT_EQ(status().last_damage_count, 3U);
  EXPECT_EQ(status().fault_count, 1U);
}

TEST_F(ScrubSchedule, each_opening_finds_truncated_and_cleared_files) {
  machine_.options.newest_files_checked = 1;
  ASSERT_TRUE(machine_.run(machine_.store->close()));
  auto& truncated = *machine_.disk.live_names.at(locate(0).first);
  auto& cleared = *machine_.disk.live_names.at(locate(5).first);
  truncated.durable = truncated.live = truncated.live.substr(0, 16'384);
  cleared.durable = cleared.live = std::string(cleared.live.size(), '\0');
  ASSERT_TRUE(machine_.open());
  EXPECT_FALSE(status().is_checking);
  EXPECT_TRUE(after(2s).is_suspect);
  EXPECT_EQ(queue_.size(), 8U);
  EXPECT_TRUE(queue_.contains(key_of(0)) && queue_.contains(key_of(5)));
}

TEST_F(ScrubSchedule, the_check_after_a_crash_is_reported_until_it_completes) {
  restart();
  EXPECT_TRUE(after(10ms).is_checking);
  EXPECT_FALSE(after(10s).is_checking);
  EXPECT_FALSE(status().is_suspect);
}

TEST_F(ScrubSchedule, a_restart_during_the_check_still_verifies_the_last_writes_before_the_crash) {
  const auto set_modified = [this](std::uint32_t number, Duration after_now) {
    const auto time = machine_.clock.wall_now().time_since_epoch() + after_now;
    machine_.disk.live_names.at(locate(number).first)->times.modified_ms = time / 1ms;
  };
  set_modified(0, -10min);
  corrupt(0);
  restart();
  EXPECT_TRUE(after(10ms).is_checking);
  ASSERT_TRUE(machine_.run(machine_.store->close()));
  set_modified(kShardCount - 1, 0s);  // recovery has sealed it
  ASSERT_TRUE(machine_.open());
  after(30s);
  EXPECT_TRUE(queue_.contains(key_of(0)));
}

TEST_F(ScrubSchedule, a_copied_drive_is_checked_like_one_after_a_crash) {
  const auto identity = std::make_shared<testing::TestDisk::Inode>();
  machine_.disk.live_names[machine_.options.directory + "/drive.id"] = identity;
  machine_.disk.live_names.at(locate(0).first)->times.modified_ms = 1;
  const auto is_checked_with_birth_time = [&](std::int64_t created_ms) {
    after(10s);
    EXPECT_TRUE(machine_.run(machine_.store->close()));
    identity->times.created_ms = created_ms;
    EXPECT_TRUE(machine_.open());
    return status().is_checking;
  };
  EXPECT_FALSE(is_checked_with_birth_time(1));
  EXPECT_FALSE(is_checked_with_birth_time(1));
  EXPECT_TRUE(is_checked_with_birth_time(2));
}

TEST_F(ScrubSchedule, a_shard_with_several_damaged_segments_is_reported_once) {
  constexpr std::uint64_t kWriteId = 100;
  ASSERT_TRUE(machine_.run(testing::write_shard(
      machine_.store->create(key_of(99), testing::stamp_of(kWriteId)),
      testing::segments_of(kWriteId, 3 * kSegmentSizeBytes), machine_.soon())));
  std::set<std::string> damaged_files;
  for (const std::uint32_t index : {0U, 1U, 2U}) {
    const Segment start = testing::segment_of(kWriteId, index, 64);
    for (const auto& [path, file] : machine_.disk.live_names) {
      const std::size_t at = file->live.find(start.stored.text());
      if (at == std::string::npos) continue;
      file->live[at + 100] ^= 1;
      damaged_files.insert(path);
    }
  }
  machine_.store->start_scrub();
  EXPECT_EQ(after(1min).last_damage_count, damaged_files.size());
  EXPECT_EQ(machine_.damage.size(), damaged_files.size());
  EXPECT_EQ(queue_, std::set{key_of(99)});
}

TEST_F(ScrubSchedule, the_descriptors_of_deleted_files_serve_neither_reads_nor_writes) {
  for (std::uint32_t number = 0; number < kShardCount; ++number)
    ASSERT_TRUE(machine_.run(machine_.store->verify(key_of(number), machine_.soon())));
  const auto upload = machine_.store->create(key_of(99), testing::stamp_of(100)).value();
  ASSERT_TRUE(machine_.run(upload->append(testing::segments_of(100, 400'000), machine_.soon())));
  after(1s);
  machine_.disk.live_names.clear();
  machine_.store->start_scrub();
  EXPECT_FALSE(after(1min).is_suspect);
  EXPECT_EQ(queue_.size(), kShardCount);
  for (std::uint32_t number = 0; number < kShardCount; ++number) read_damaged(number);
  EXPECT_FALSE(machine_.run(upload->commit(machine_.soon())));
  ASSERT_TRUE(put(kShardCount));
  EXPECT_NE(locate(kShardCount).first, "");
}

TEST_F(ScrubSchedule, the_drive_is_suspect_until_findings_are_queued_even_if_the_index_is_lost) {
  has_quorum_ = false;
  corrupt(9);
  corrupt_and_read(0);
  EXPECT_TRUE(after(5min).is_suspect);
  EXPECT_TRUE(status().problem.ends_with("no quorum"));
  machine_.lose_power();
  machine_.index = {};
  ASSERT_TRUE(machine_.open());
  EXPECT_TRUE(status().is_suspect);
  has_quorum_ = true;
  EXPECT_FALSE(after(20s).is_suspect);
  EXPECT_EQ(queue_, (std::set{key_of(0), key_of(9)}));
}

TEST_F(ScrubSchedule, a_pass_resumes_after_a_restart) {
  machine_.options.scrub_bytes_per_second = 1024;
  restart();
  machine_.store->start_scrub();
  EXPECT_FALSE(after(10min).is_suspect);
  restart();
  EXPECT_GT(status().percent(), 30U);
  EXPECT_EQ(after(14min).state, ScrubState::idle);  // a whole pass takes 17 minutes
}

TEST_F(ScrubSchedule, unrepaired_damage_starts_no_further_pass) {
  corrupt(1);
  corrupt_and_read(0);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(after(20s).last_damage_count, 2U);
    restart();
    read_damaged(0);
    read_damaged(1);
    EXPECT_EQ(status().state, ScrubState::idle);
    machine_.store->start_scrub();
    EXPECT_FALSE(after(15s).is_suspect);
  }
}

TEST_F(ScrubSchedule, compaction_does_not_copy_a_file_with_unrepaired_damage_endlessly) {
  const auto compact = [this] { return machine_.run(machine_.store->compact_once()).value(); };
  const std::string damaged = locate(3).first;
  corrupt_and_read(3);
  after(20s);
  remove(4, 7);
  std::size_t removed_count = 0;
  for (int minute = 0; minute < 600; ++minute) {
    removed_count += compact();
    if (minute > 2) after(1min);
  }
  EXPECT_EQ(removed_count, 2U);  // the empty file, and a partial copy of the damaged one
  EXPECT_LT(machine_.damage.size(), 20U);
  remove(0, 3);
  compact();
  EXPECT_FALSE(machine_.disk.live_names.contains(damaged));
}

TEST_F(ScrubSchedule, a_long_pass_verifies_the_journal_daily) {
  ASSERT_TRUE(machine_.run(machine_.files.create_directories("/drive/journal")));
  ASSERT_TRUE(machine_.run(
      write_file_durably(machine_.files, "/drive/journal/a", Buffer::take(std::string{"a"}))));
  machine_.options.journal = {
      "/journal", [this](FileSystem*, const std::string&) { return verify_journal_file(); },
      [](const DriveId&, const std::set<std::string>&) { return true; }};
  machine_.options.scrub_period = 14 * 24h;
  machine_.options.scrub_bytes_per_second = 4;  // a pass takes three days
  restart();
  EXPECT_FALSE(after(1h).is_suspect);
  is_journal_damaged_ = true;
  EXPECT_TRUE(after(47h).is_suspect);
}

TEST_F(ScrubSchedule, only_new_damage_behind_the_cursor_repeats_the_pass) {
  const std::vector<std::uint32_t> order = in_scrub_order();
  corrupt_and_read(order[8]);
  after(8s);
  corrupt_and_read(order.back());
  EXPECT_FALSE(after(10s).is_suspect);

  corrupt_and_read(order[9]);
  after(8s);
  corrupt(order[1]);
  corrupt_and_read(order[0]);
  EXPECT_TRUE(after(10s).is_suspect);
  EXPECT_FALSE(after(18s).is_suspect);
  EXPECT_TRUE(queue_.contains(key_of(order[1])));
}

TEST_F(ScrubSchedule, a_periodic_pass_that_finds_damage_starts_again_with_priority) {
  machine_.options.scrub_period = 24h;
  const std::vector<std::uint32_t> order = in_scrub_order();
  restart();
  EXPECT_EQ(after(8s).state, ScrubState::periodic);
  corrupt(order.front());
  corrupt(order.back());
  EXPECT_EQ(after(10s).state, ScrubState::priority);
  EXPECT_TRUE(status().is_suspect);
  EXPECT_EQ(after(20s).last_damage_count, 2U);
  ASSERT_TRUE(put(kShardCount));
  corrupt(kShardCount);
  after(24h);
  EXPECT_TRUE(queue_.contains(key_of(kShardCount)));
}

TEST_F(ScrubSchedule, a_periodic_pass_leaves_the_disk_alone_between_its_bursts) {
  machine_.options.scrub_period = 14 * 5s;  // a burst reads 320 KiB, which are two files
  machine_.options.scrub_bytes_per_second = 0;
  restart();
  after(11min);
  std::set<std::int64_t> busy_seconds;
  machine_.disk.fault = [&](std::string_view, const std::string&) {
    busy_seconds.insert(machine_.clock.now().time_since_epoch() / 1s);
    return Result<void>{};
  };
  int resting_count = 0;
  for (int second = 0; second < 70; ++second) resting_count += after(1s).is_running() ? 1 : 0;
  machine_.disk.fault = nullptr;
  EXPECT_NEAR(static_cast<double>(busy_seconds.size()), 14, 2);
  EXPECT_GT(resting_count, 35);
  corrupt(kShardCount - 1);
  after(70s);
  EXPECT_EQ(queue_, std::set{key_of(kShardCount - 1)});
}

TEST_F(ScrubSchedule, a_torn_write_is_no_damage_but_a_lost_acknowledged_record_is) {
  machine_.kill();
  ASSERT_TRUE(machine_.open());
  ASSERT_TRUE(put(kShardCount));
  auto unfinished = machine_.store->create(key_of(99), testing::stamp_of(100)).value();
  ASSERT_TRUE(
      machine_.run(unfinished->append(testing::segments_of(100, 4U << 20), machine_.soon())));
  machine_.settle();
  unfinished.reset();
  machine_.kill();
  for (auto& [path, file] : machine_.disk.live_names) {
    const auto id = parse_shard_file_name(path.substr(path.rfind('/') + 1));
    if (id && !decode_trailer(as_bytes(file->live).last(kDiskBlockBytes), *id, file->live.size()))
      file->live.resize(file->live.size() - 2 * kDiskBlockBytes);
  }
  ASSERT_TRUE(machine_.open());
  EXPECT_FALSE(machine_.damage.empty());
  EXPECT_FALSE(after(2s).is_suspect);
  EXPECT_EQ(status().fault_count, 0U);

  ASSERT_TRUE(put(50));
  machine_.kill();
  corrupt(50);
  ASSERT_TRUE(machine_.open());
  EXPECT_TRUE(after(2s).is_suspect);
  EXPECT_FALSE(after(30s).is_suspect);
  EXPECT_EQ(queue_, std::set{key_of(50)});
}

TEST_F(ScrubSchedule, a_file_that_was_abandoned_after_a_write_error_is_covered) {
  machine_.disk.fault = [](std::string_view, const std::string&) -> Result<void> {
    return make_error(ErrorCode::Io, "injected");
  };
  EXPECT_FALSE(put(kShardCount));
  machine_.disk.fault = nullptr;
  corrupt(kShardCount - 1);
  machine_.store->start_scrub();
  EXPECT_EQ(after(20s).last_damage_count, 1U);
  EXPECT_EQ(queue_, std::set{key_of(kShardCount - 1)});
}

TEST_F(ScrubSchedule, a_pass_that_skips_a_file_clears_no_suspicion) {
  machine_.disk.fault = [bad = locate(6).first](std::string_view, const std::string& path) {
    return path == bad ? make_error(ErrorCode::Unavailable, "injected") : Result<void>{};
  };
  corrupt_and_read(0);
  EXPECT_EQ(after(20s).state, ScrubState::failed);
  EXPECT_TRUE(status().is_suspect);
  EXPECT_FALSE(status().has_completed_pass);
  machine_.disk.fault = nullptr;
  EXPECT_FALSE(after(30s).is_suspect);
}

TEST_F(ScrubSchedule, a_damaged_record_makes_the_drive_suspect) {
  machine_.store->start_scrub();
  after(20s);
  ASSERT_TRUE(machine_.close());
  std::string& text = machine_.disk.live_names.at("/drive/scrub.json")->live;
  text[text.find("last_pass_ms")] ^= 1;
  ASSERT_TRUE(machine_.open());
  EXPECT_TRUE(status().is_suspect);
  EXPECT_FALSE(after(20s).is_suspect);
}

TEST_F(ScrubSchedule, a_record_of_a_release_with_more_fields_is_valid) {
  machine_.store->start_scrub();
  after(20s);
  ASSERT_TRUE(machine_.close());
  std::string& text = machine_.disk.live_names.at("/drive/scrub.json")->live;
  text = text.substr(0, text.find("\"crc32\"")) + "\"later\":1,";
  text += "\"crc32\":" + std::to_string(digest::crc32(as_bytes(text))) + "}";
  ASSERT_TRUE(machine_.open());
  EXPECT_FALSE(status().is_suspect);
  EXPECT_TRUE(status().has_completed_pass);
}

TEST_F(ScrubSchedule, a_scrub_is_overdue_after_two_periods_but_not_just_after_a_start) {
  ScrubRecord old =
      machine_.run(load_scrub_record(machine_.env(), "/drive", machine_.options.drive));
  old.complete_pass(machine_.clock.wall_now() - 50h, 0);
  ASSERT_TRUE(machine_.run(store_scrub_record(machine_.env(), "/drive", old)));
  machine_.options.scrub_period = 24h;
  machine_.options.scrub_bytes_per_second = 100;
  restart();
  EXPECT_EQ(status().age_seconds, 50U * 3600);
  EXPECT_FALSE(status().is_overdue);
  EXPECT_TRUE(after(2h).is_overdue);
  EXPECT_FALSE(after(2h).is_overdue);
}

TEST(ScrubHistory, massive_damage_is_remembered_in_bounded_space_until_it_is_gone) {
  ScrubRecord record;
  const auto count_new = [&record] {
    int count = 0;
    for (std::uint64_t i = 1000; i < 50'000; ++i) count += record.remember({i, i / 1000}) ? 1 : 0;
    return count;
  };
  EXPECT_GT(count_new(), 4000);
  EXPECT_LT(record.recent_damage.size(), 5000U);
  record.complete_pass({}, 0);
  EXPECT_EQ(count_new(), 0);
  record.complete_pass({}, 0);
  record.complete_pass({}, 0);
  EXPECT_GT(count_new(), 4000);
}

TEST(ScrubHistory, a_burst_of_faults_is_one_incident_and_expires) {
  ScrubRecord record;
  for (const auto at : {0min, 1min, 2min, 60min, 3000min}) record.add_fault(WallTime{at});
  EXPECT_EQ(record.fault_count(WallTime{3000min}), 3U);
  EXPECT_EQ(record.fault_count(WallTime{31 * 24h}), 1U);
}

TEST(ScrubPace, daily_bursts_cover_a_large_drive_and_yield_to_clients) {
  const ShardStoreOptions defaults;
  constexpr std::uint64_t kUsedBytes = std::uint64_t{13} << 40;
  EXPECT_EQ(burst_interval(defaults), 24h);
  EXPECT_EQ(burst_bytes(kUsedBytes, defaults), kUsedBytes / 13);
  ScrubStep step{.size_bytes = 1U << 20, .duration = 5ms, .drive_used_bytes = kUsedBytes};
  const Duration steady = pause_after(step, defaults);
  EXPECT_GT(steady, 50ms);
  step.is_burst = true;
  EXPECT_EQ(pause_after(step, defaults), 0ms);
  step.has_clients = true;
  EXPECT_EQ(pause_after(step, defaults), steady);
}

TEST(ScrubPace, a_priority_pass_yields_only_to_load_and_a_periodic_one_fits_its_period) {
  const ShardStoreOptions defaults;
  ScrubStep step{.size_bytes = 1U << 20, .duration = 10ms, .has_priority = true};
  EXPECT_EQ(pause_after(step, defaults), 0ms);
  step.has_clients = true;
  EXPECT_EQ(pause_after(step, defaults), 30ms);
  step.is_drive_busy = true;
  EXPECT_EQ(pause_after(step, defaults), 90ms);
  for (const std::int64_t mebibytes : {100, 100'000, 20'000'000}) {
    step.drive_used_bytes = static_cast<std::uint64_t>(mebibytes) << 20;
    for (const bool has_priority : {false, true}) {
      step.has_priority = has_priority;
      EXPECT_LE(mebibytes * (step.duration + pause_after(step, defaults)), defaults.scrub_period);
    }
  }
}

}  // namespace
}  // namespace predastore::shard
