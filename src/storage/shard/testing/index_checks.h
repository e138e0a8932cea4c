#pragma once

#include <string>

#include "shard/index/live_records.h"
#include "shard/index/shard_index.h"
#include "shard/store/recovery.h"
#include "shard/store/shard_file.h"
#include "shard/testing/test_support.h"

// Only for tests of this folder: compares the index of a test machine with its files.
namespace predastore::shard::testing {

inline ShardFileId id_of_path(const std::string& path) {
  return parse_shard_file_name(path.substr(path.rfind('/') + 1)).value();
}

inline FileTable file_table_of(TestMachine& machine) {
  TestKeyValueStore index{machine.index};
  return get_file_table(index).value();
}

// After a clean close, every file has a row, and the row matches the trailer that is durable.
inline void expect_table_matches_files(TestMachine& machine, const std::string& where) {
  FileTable expected;
  for (const auto& [path, inode] : machine.disk.live_names) {
    if (path.ends_with("/scrub.json")) continue;
    const ByteSpan bytes = as_bytes(std::string_view{inode->durable});
    ASSERT_GE(bytes.size(), kDiskBlockBytes) << where << ": " << path;
    const ShardFileId id = id_of_path(path);
    const auto trailer = decode_trailer(bytes.last(kDiskBlockBytes), id, bytes.size());
    ASSERT_TRUE(trailer) << where << ": " << path;
    expected[id] = row_of(bytes.size(), *trailer);
  }
  EXPECT_TRUE(file_table_of(machine) == expected) << where;
}

// Compaction drops a tombstone once no file has a dead commit of its key. So the index must list
// the file of every commit record other than the live one, or a rebuild could resurrect the shard.
inline void expect_dead_commits_listed(TestMachine& machine, const std::string& where) {
  TestKeyValueStore index{machine.index};
  FileRecovery reader{machine.env(), std::make_shared<const ShardStoreOptions>(machine.options)};
  for (const auto& [path, inode] : machine.disk.live_names) {
    const auto records =
        machine.run(reader.load(machine.run(reader.find(id_of_path(path))).value()));
    ASSERT_TRUE(records) << where << ": " << path;
    for (const segment::RecordHeader& record : *records) {
      if (record.kind != segment::RecordKind::commit) continue;
      const std::string key = encode_shard_key(record.key);
      const auto entry = index.get(kShardFamily, key).value();
      if (entry && refers_to(decode_entry(*entry).value(), record)) continue;
      const auto dead = index.get(kDeadFamily, key).value();
      ASSERT_TRUE(dead) << where << ": sequence " << record.sequence.value();
      EXPECT_GT(std::ranges::count(decode_dead(*dead).value(), record.file_id), 0) << where;
    }
  }
}

inline void expect_live_bytes_match_entries(TestMachine& machine, const std::string& where) {
  std::uint64_t live_bytes = 0;
  for (const auto& [key, value] : machine.index.live) {
    if (key.first != kShardFamily) continue;
    const IndexEntry entry = decode_entry(value).value();
    live_bytes += segment::kRecordHeaderSizeBytes;
    for (const Extent& extent : entry.extents)
      live_bytes += extent.count * extent.record_size_bytes();
  }
  EXPECT_EQ(machine.store->status().live_bytes, live_bytes) << where;
}

// For a store that was just opened after a crash.
inline void expect_recovered_without_rebuild(TestMachine& machine, const std::string& where) {
  EXPECT_FALSE(machine.store->status().was_rebuilt) << where;
  expect_dead_commits_listed(machine, where);
  expect_live_bytes_match_entries(machine, where);
}

}  // namespace predastore::shard::testing
