// Startup reads few files, and still notices every change that was made without the file table.
#include "shard/checks/scrubber.h"
#include "shard/testing/index_checks.h"

namespace predastore::shard {
namespace {

using namespace testing;  // NOLINT: the test's own vocabulary

class DriveLoading : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kSize = 3000;

  DriveLoading() {
    machine_.options.shard_file_size_bytes = 256 * 1024;
    machine_.disk.fault = [this](std::string_view kind, const std::string& path) -> Result<void> {
      if (kind != "read") return {};
      files_read_.insert(path);
      ++read_count_;
      return {};
    };
  }
  void open() {
    files_read_.clear();
    machine_.index.entry_scan_count = 0;
    ASSERT_TRUE(machine_.open());
  }
  void put(std::uint32_t number, std::uint32_t generation = 1, std::uint64_t size = kSize) {
    const std::uint64_t write_id = ++last_write_id_;
    auto writer = machine_.store->create(key_of(number), stamp_of(write_id, generation));
    ASSERT_TRUE(
        machine_.run(write_shard(std::move(writer), segments_of(write_id, size), machine_.soon())));
    expected_[number] = {write_id, size};
  }
  void remove(std::uint32_t number) {
    ASSERT_TRUE(
        machine_.run(machine_.store->remove({{key_of(number), Generation{9}}}, machine_.soon())));
    expected_.erase(number);
  }
  // Each of the shards `first` to `end` - 1 gets a file. The store is closed before and after.
  void add_files(std::uint32_t first, std::uint32_t end) {
    for (std::uint32_t number = first; number < end; ++number) {
      open();
      put(number);
      ASSERT_TRUE(machine_.close());
    }
  }
  void compact_all() {
    while (machine_.run(machine_.store->compact_once()).value() > 0) continue;
  }
  ScrubReport scrub() { return machine_.run(machine_.store->scrub_once()).value(); }
  void expect_shards() {
    expect_live_bytes_match_entries(machine_, "");
    EXPECT_EQ(machine_.run(machine_.store->inventory({}, 10'000)).value().size(), expected_.size());
    for (const auto& [number, shard] : expected_) {
      const auto segments = machine_.run(machine_.store->fetch(
          key_of(number), WriteId{shard.first}, SegmentIndex{0}, 16, machine_.soon()));
      ASSERT_TRUE(segments) << number << ": " << segments.error().to_string();
      EXPECT_TRUE(same(*segments, segments_of(shard.first, shard.second))) << number;
    }
  }
  std::string path_of(std::uint32_t number) {
    const std::string& value =
        machine_.index.live.at({kShardFamily, encode_shard_key(key_of(number))});
    return "/drive/shards/" + shard_file_name(decode_entry(value).value().commit_file_id);
  }
  std::string& bytes_of(std::uint32_t number) {
    return machine_.disk.live_names.at(path_of(number))->live;
  }
  std::set<ShardKey> damaged_keys() const {
    std::set<ShardKey> keys;
    for (const Damage& damage : machine_.damage) {
      if (damage.key) keys.insert(*damage.key);
    }
    return keys;
  }
  // Restores the keys that older releases ignore, as if one of them had run since `before`.
  void undo_table_changes(const TestIndex::Content& before) {
    const auto is_ignored = [](const auto& entry) {
      const auto& [family, key] = entry.first;
      return family == kStateFamily && (key.starts_with("file/") || key == "open" ||
                                        key.starts_with("live") || key == "runs");
    };
    std::erase_if(machine_.index.live, is_ignored);
    std::ranges::copy_if(before, std::inserter(machine_.index.live, machine_.index.live.end()),
                         is_ignored);
    machine_.index.durable = machine_.index.live;
  }
  // Of the index's unflushed batches, the first `kept_count` survive.
  void cut_power(std::size_t kept_count) {
    TestIndex index = machine_.index;
    if (machine_.store) machine_.lose_power();
    for (std::size_t i = 0; i < kept_count; ++i)
      TestIndex::apply(index.durable, index.since_flush.at(i));
    machine_.index.live = machine_.index.durable = index.durable;
    machine_.index.since_flush.clear();
  }
  // Puts, overwrites and removals, beside a shard whose segments are spread over several files.
  void write_mixed_load() {
    const std::uint64_t write_id = ++last_write_id_;
    auto slow = machine_.store->create(key_of(100), stamp_of(write_id)).value();
    const std::uint64_t size = 14 * kSegmentSizeBytes;
    std::uint32_t step = 0;
    for (const Segment& segment : segments_of(write_id, size)) {
      ASSERT_TRUE(machine_.run(slow->append({segment}, machine_.soon())));
      put(step % 5, 1, 20'000);
      if (++step % 3 == 0) remove(step % 4);
    }
    for (std::uint32_t number = 10; number < 16; ++number) put(number, 1, 60'000);
    ASSERT_TRUE(machine_.run(slow->commit(machine_.soon())));
    expected_[100] = {write_id, size};
    put(1, 2);
  }
  DriveRun previous_run() const {
    const std::vector<DriveRun> runs = machine_.store->runs();
    return runs.at(runs.size() - 2);
  }
  TestIndex::Content entries() const {
    TestIndex::Content content = machine_.index.live;
    std::erase_if(content, [](const auto& entry) { return entry.first.first != kShardFamily; });
    return content;
  }

  std::set<std::string> files_read_;  // since open()
  std::size_t read_count_ = 0;
  TestMachine machine_;
  std::map<std::uint32_t, std::pair<std::uint64_t, std::uint64_t>> expected_;  // write id and size
  std::uint64_t last_write_id_ = 0;
};

TEST_F(DriveLoading, ten_times_the_files_cost_no_more_reads_at_startup_or_per_scrubbed_file) {
  std::uint32_t file_count = 0;
  for (const std::uint32_t wanted : {10U, 100U}) {
    machine_.options.newest_files_checked = 0;
    add_files(std::exchange(file_count, wanted), wanted);
    machine_.options.newest_files_checked = 4;
    open();
    EXPECT_EQ(files_read_.size(), 4U);
    EXPECT_TRUE(files_read_.contains(path_of(wanted - 1)));
    EXPECT_EQ(machine_.store->status().shard_file_count, wanted);
    EXPECT_EQ(machine_.store->status().used_bytes, machine_.disk.used_bytes());
    read_count_ = 0;
    EXPECT_EQ(scrub().file_count, wanted);
    EXPECT_EQ(read_count_, 4 * wanted);  // header, trailer, footer and records
    expect_shards();
    ASSERT_TRUE(machine_.close());
  }
}

TEST_F(DriveLoading, entries_are_counted_only_after_an_older_release_has_changed_them) {
  add_files(0, 10);
  for (const bool is_older_release : {false, true}) {
    const TestIndex::Content before = machine_.index.live;
    open();
    write_mixed_load();
    remove(1);
    compact_all();
    ASSERT_TRUE(machine_.close());
    if (is_older_release) undo_table_changes(before);
    for (const bool is_counted : {is_older_release, false}) {
      open();
      EXPECT_EQ(machine_.index.entry_scan_count, is_counted ? 1U : 0U);
      expect_shards();
      machine_.lose_power();
    }
  }
}

TEST_F(DriveLoading, a_run_survives_a_power_cut_but_not_a_rebuild) {
  add_files(0, 2);
  open();
  put(2);
  const DriveRun run = machine_.store->runs().back();
  cut_power(0);
  open();
  EXPECT_EQ(previous_run().run, run.run);
  EXPECT_EQ(previous_run().sequence, run.sequence);
  EXPECT_NE(machine_.store->runs().back().run, run.run);
  ASSERT_TRUE(machine_.close());
  machine_.disk.live_names.erase(path_of(0));
  open();
  EXPECT_EQ(machine_.store->runs().size(), 1U);
}

TEST_F(DriveLoading, a_run_ends_before_a_lost_file_that_the_index_never_knew) {
  open();
  for (std::uint32_t number = 0; number < 4; ++number) put(number, 1, 100'000);  // two in a file
  const Sequence lost = machine_.store->runs().back().sequence;
  const std::string path = path_of(3);
  for (std::uint32_t number = 4; number < 8; ++number) put(number, 1, 100'000);
  cut_power(0);
  machine_.disk.live_names.erase(path);
  open();
  EXPECT_GT(machine_.store->status().durable_sequence, lost.value());
  EXPECT_LT(previous_run().sequence, lost);
}

TEST_F(DriveLoading, a_drive_that_cannot_store_its_run_serves_only_reads) {
  add_files(0, 2);
  machine_.index.write_fault = [] { return Result<void>{ErrorCode::NoSpace}; };
  open();
  EXPECT_EQ(machine_.store->create(key_of(5), stamp_of(5)).error().code, ErrorCode::NoSpace);
  expect_shards();
}

TEST_F(DriveLoading, after_a_kill_only_the_unsealed_file_is_read) {
  add_files(0, 10);
  open();
  for (std::uint32_t number = 10; number < 30; ++number) put(number, 1, 60'000);
  machine_.kill();
  open();
  EXPECT_EQ(files_read_, std::set{path_of(29)});
  expect_shards();
}

TEST_F(DriveLoading, an_index_without_a_table_gets_one_without_a_rebuild) {
  add_files(0, 10);
  undo_table_changes({});
  open();
  EXPECT_EQ(files_read_.size(), 10U);
  EXPECT_FALSE(machine_.store->status().was_rebuilt);
  machine_.lose_power();
  open();
  EXPECT_TRUE(files_read_.empty());
  expect_shards();
}

TEST_F(DriveLoading, files_that_an_older_release_added_and_removed_are_noticed) {
  add_files(0, 10);
  const TestIndex::Content before = machine_.index.live;
  add_files(10, 15);
  open();
  for (std::uint32_t number = 0; number < 12; number += 2) remove(number);
  compact_all();
  ASSERT_TRUE(machine_.close());
  undo_table_changes(before);
  open();
  EXPECT_EQ(files_read_.size(), 5U);  // four of the new shards, and the tombstones
  EXPECT_FALSE(machine_.store->status().was_rebuilt);
  EXPECT_EQ(machine_.store->status().used_bytes, machine_.disk.used_bytes());
  EXPECT_EQ(scrub().damage_count, 0U);
  put(13);  // its sequence must be above those of the older release
  ASSERT_TRUE(machine_.close());
  expect_table_matches_files(machine_, "after the upgrade");
  machine_.index = {};
  open();
  expect_shards();
}

TEST_F(DriveLoading, a_damaged_row_is_read_from_its_file_again) {
  add_files(0, 3);
  machine_.index.live.lower_bound({kStateFamily, "file/"})->second[3] ^= 1;
  open();
  EXPECT_EQ(files_read_.size(), 1U);
  ASSERT_TRUE(machine_.close());
  expect_table_matches_files(machine_, "after the repair");
}

TEST_F(DriveLoading, a_file_deleted_while_the_node_is_down_causes_a_rebuild) {
  add_files(0, 5);
  machine_.disk.live_names.erase(path_of(2));
  expected_.erase(2);
  open();
  EXPECT_TRUE(machine_.store->status().was_rebuilt);
  expect_shards();
  ASSERT_TRUE(machine_.close());
  expect_table_matches_files(machine_, "after the rebuild");
}

TEST_F(DriveLoading, a_truncated_newest_file_lowers_the_durable_sequence) {
  add_files(0, 5);
  machine_.options.newest_files_checked = 1;
  bytes_of(4).resize(kFileHeaderSizeBytes);
  const std::uint64_t sequence =
      file_table_of(machine_).at(id_of_path(path_of(3))).last_decision.value();
  expected_.erase(4);
  open();
  EXPECT_EQ(machine_.store->status().durable_sequence, sequence);
  expect_shards();
}

TEST_F(DriveLoading, the_scrub_reports_truncated_and_foreign_files_that_startup_did_not_open) {
  add_files(0, 5);
  bytes_of(1).resize(kFileHeaderSizeBytes + 100);
  bytes_of(2).clear();
  FileHeader foreign = decode_file_header(as_bytes(std::string_view{bytes_of(3)})).value();
  foreign.drive.bytes[0] = std::byte{77};
  bytes_of(3).replace(0, kFileHeaderSizeBytes, encode_file_header(foreign));
  const std::string truncated = path_of(1);
  open();
  EXPECT_TRUE(machine_.damage.empty());
  scrub();
  EXPECT_EQ(damaged_keys(), (std::set{key_of(1), key_of(2), key_of(3)}));
  compact_all();
  EXPECT_TRUE(machine_.disk.live_names.contains(truncated));       // the index still refers to it
  for (const std::uint32_t number : {1U, 2U, 3U}) put(number, 2);  // as repair does
  machine_.clock.advance(700s);
  compact_all();
  EXPECT_FALSE(machine_.disk.live_names.contains(truncated));
  EXPECT_EQ(scrub().damage_count, 0U);
  expect_shards();
}

TEST_F(DriveLoading, the_scrub_rewrites_a_file_that_an_older_release_sealed_again) {
  add_files(0, 3);
  const TestIndex::Content before = machine_.index.live;
  bytes_of(1).back() ^= 1;
  undo_table_changes({});
  open();
  ASSERT_TRUE(machine_.close());
  undo_table_changes(before);
  open();
  EXPECT_EQ(scrub().damage_count, 1U);
  compact_all();
  EXPECT_EQ(scrub().damage_count, 0U);
  expect_shards();
  ASSERT_TRUE(machine_.close());
  expect_table_matches_files(machine_, "after the rewrite");
}

TEST_F(DriveLoading, a_deleted_file_is_reported_within_an_hour_and_forgotten_after_its_repair) {
  add_files(0, 40);
  machine_.options.run_scrub = true;
  machine_.options.scrub_bytes_per_second = 8;  // about 7 files an hour
  open();
  machine_.settle();
  files_read_.clear();  // by the check of their trailers
  const std::string last = machine_.disk.live_names.rbegin()->first;
  std::uint32_t number = 0;
  while (path_of(number) != last) ++number;
  machine_.disk.live_names.erase(last);
  for (int minute = 0; minute < 80; ++minute) {
    machine_.settle();
    machine_.clock.advance(1min);
  }
  EXPECT_LT(files_read_.size(), 20U);
  EXPECT_EQ(damaged_keys(), std::set{key_of(number)});
  put(number, 2);
  compact_all();
  const std::size_t record_bytes = machine_.disk.live_names.at("/drive/scrub.json")->live.size();
  EXPECT_EQ(machine_.store->status().used_bytes + record_bytes, machine_.disk.used_bytes());
  ASSERT_TRUE(machine_.close());
  expect_table_matches_files(machine_, "after the repair");
}

TEST_F(DriveLoading, a_power_cut_costs_only_the_files_since_the_last_flush) {
  machine_.options.files_per_index_flush = 4;
  std::uint32_t shard_count = 0;
  for (const std::uint32_t added : {22U, 220U}) {
    open();
    for (std::uint32_t i = 0; i < added; ++i) put(shard_count++, 1, 100'000);  // two in a file
    cut_power(0);
    open();
    EXPECT_FALSE(machine_.store->status().was_rebuilt);
    EXPECT_GT(machine_.store->status().replayed_file_count, 0U);
    EXPECT_LE(files_read_.size(), 6U);  // four, the unsealed one, and one with an open shard
    expect_shards();
    ASSERT_TRUE(machine_.close());
  }
}

TEST_F(DriveLoading, every_prefix_of_the_index_is_completed_to_the_same_entries) {
  machine_.options.shard_window_bytes = 140 * 1024;
  add_files(0, 4);
  open();
  write_mixed_load();
  machine_.kill();
  const TestIndex index = machine_.index;
  const TestIndex::Content complete = entries();
  ASSERT_GT(index.since_flush.size(), 30U);
  for (std::size_t kept_count = 0; kept_count <= index.since_flush.size(); ++kept_count) {
    machine_.index = index;
    cut_power(kept_count);
    open();
    expect_recovered_without_rebuild(machine_, std::to_string(kept_count));
    EXPECT_TRUE(entries() == complete) << kept_count;
    EXPECT_EQ(machine_.index.entry_scan_count, 0U) << kept_count;
    EXPECT_EQ(previous_run().sequence.value(), machine_.store->status().durable_sequence);
    ASSERT_TRUE(machine_.close());
  }
  open();
  expect_shards();
  EXPECT_TRUE(machine_.damage.empty());
}

TEST_F(DriveLoading, a_replay_that_is_interrupted_after_any_batch_is_repeated) {
  add_files(0, 4);
  open();
  write_mixed_load();
  const TestIndex::Content complete = entries();
  cut_power(0);
  std::vector<TestIndex::Content> states;
  machine_.index.write_fault = [&] {
    states.push_back(machine_.index.live);
    return Result<void>{};
  };
  open();
  ASSERT_TRUE(machine_.close());
  machine_.index.write_fault = nullptr;
  ASSERT_GT(states.size(), 5U);
  for (std::size_t i = 0; i < states.size(); ++i) {
    machine_.index.live = states[i];
    open();
    expect_recovered_without_rebuild(machine_, std::to_string(i));
    EXPECT_TRUE(entries() == complete) << i;
    ASSERT_TRUE(machine_.close());
  }
}

TEST_F(DriveLoading, writes_of_an_older_release_are_replayed_after_its_power_cut) {
  add_files(0, 10);
  const TestIndex::Content before = machine_.index.live;
  open();
  write_mixed_load();
  cut_power(machine_.index.since_flush.size() - 2);
  undo_table_changes(before);
  open();
  expect_recovered_without_rebuild(machine_, "after the upgrade");
  EXPECT_GT(machine_.store->status().replayed_file_count, 4U);
  expect_shards();
}

TEST_F(DriveLoading, an_index_that_is_behind_and_lists_a_removed_file_is_rebuilt) {
  add_files(0, 5);
  const TestIndex restored = machine_.index;
  open();
  remove(2);
  compact_all();
  put(7);
  ASSERT_TRUE(machine_.close());
  machine_.index = restored;
  open();
  EXPECT_TRUE(machine_.store->status().was_rebuilt);
  expect_shards();
}

TEST_F(DriveLoading, a_failed_index_write_turns_a_replay_into_a_rebuild) {
  add_files(0, 3);
  open();
  put(1);
  cut_power(0);
  bool is_first = true;
  machine_.index.write_fault = [&is_first] {
    return std::exchange(is_first, false) ? Result<void>{ErrorCode::NoSpace} : Result<void>{};
  };
  open();
  machine_.index.write_fault = nullptr;
  EXPECT_TRUE(machine_.store->status().was_rebuilt);
  expect_shards();
}

TEST_F(DriveLoading, damage_in_the_index_turns_a_replay_into_a_rebuild) {
  for (const bool is_in_entry : {true, false}) {
    add_files(0, 3);
    open();
    put(1);
    cut_power(0);
    if (is_in_entry) {
      machine_.index.live.at({kShardFamily, encode_shard_key(key_of(1))})[5] ^= 1;
    } else {
      machine_.index.live[{kStateFamily, "open"}] = "damaged";
    }
    open();
    EXPECT_TRUE(machine_.store->status().was_rebuilt);
    expect_shards();
    ASSERT_TRUE(machine_.close());
  }
}

}  // namespace
}  // namespace predastore::shard
