#pragma once

#include <string>

#include "shard/index/shard_index.h"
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
    const ByteSpan bytes = as_bytes(std::string_view{inode->durable});
    ASSERT_GE(bytes.size(), kDiskBlockBytes) << where << ": " << path;
    const ShardFileId id = id_of_path(path);
    const auto trailer = decode_trailer(bytes.last(kDiskBlockBytes), id, bytes.size());
    ASSERT_TRUE(trailer) << where << ": " << path;
    expected[id] = row_of(bytes.size(), *trailer);
  }
  EXPECT_TRUE(file_table_of(machine) == expected) << where;
}

}  // namespace predastore::shard::testing
