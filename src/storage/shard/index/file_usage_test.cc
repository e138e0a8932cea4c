#include "shard/index/file_usage.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace predastore::shard {
namespace {

constexpr std::uint64_t kUsageFileBytes = 100'000;

IndexEntry entry_in(ShardFileId id, std::uint64_t size_bytes) {
  const auto size = static_cast<std::uint32_t>(size_bytes);
  IndexEntry entry;
  entry.commit_file_id = id;
  entry.extents.push_back({id, 0, 0, 1, size, size});
  return entry;
}

// Compares both searches with a walk over the ids 1 to `id_max`.
void expect_searches_match(const FileUsage& usage, std::uint64_t id_max, ShardFileId excluded) {
  std::optional<ShardFileId> previous;
  std::optional<ShardFileId> best;
  std::uint64_t live_bytes = 0;
  std::uint64_t reclaimable_bytes = 0;
  for (std::uint64_t number = 1; number <= id_max; ++number) {
    const ShardFileId id{number};
    const FileUsage::File file = usage.get(id);
    live_bytes += file.live_bytes;
    reclaimable_bytes += file.reclaimable_bytes();
    if (!usage.contains(id)) continue;
    ASSERT_EQ(usage.next_file(previous), id);
    previous = id;
    if (!file.is_sealed) continue;
    if (id == excluded || file.reclaimable_bytes() < kUsageFileBytes / 2) continue;
    if (!best || file.reclaimable_bytes() > usage.get(*best).reclaimable_bytes()) best = id;
  }
  ASSERT_EQ(usage.next_file(previous), std::nullopt);
  ASSERT_EQ(usage.most_wasteful(0.5, [excluded](ShardFileId id) { return id == excluded; }), best);
  ASSERT_EQ(usage.live_bytes(), live_bytes);
  ASSERT_EQ(usage.reclaimable_bytes(), reclaimable_bytes);
}

TEST(FileUsage, ordered_searches_agree_with_a_walk_after_any_change) {
  constexpr std::uint64_t kIdMax = 12;
  fakes::TestRandom random{1};
  FileUsage usage;
  std::map<ShardFileId, std::vector<IndexEntry>> entries;
  for (int step = 0; step < 3000; ++step) {
    const ShardFileId id{1 + random.below(kIdMax)};
    const std::uint64_t action = random.below(12);
    if (!usage.contains(id)) {
      usage.set_size(id, kUsageFileBytes);
    } else if (action == 0) {
      usage.forget(id);
      entries.erase(id);
    } else if (action < 3) {
      usage.seal(id);
    } else if (action < 9) {
      usage.add(entries[id].emplace_back(entry_in(id, 10'000 * (1 + random.below(4)))));
    } else if (!entries[id].empty()) {
      usage.subtract(entries[id].back());
      entries[id].pop_back();
    }
    expect_searches_match(usage, kIdMax, ShardFileId{1 + random.below(kIdMax)});
    ASSERT_FALSE(HasFailure()) << "step " << step;
  }
}

TEST(FileUsage, choosing_a_file_visits_only_the_excluded_ones_before_it) {
  for (const std::uint64_t file_count : {1000U, 10'000U}) {
    FileUsage usage;
    for (std::uint64_t number = 1; number <= file_count; ++number) {
      const ShardFileId id{number};
      usage.set_size(id, kUsageFileBytes);
      usage.seal(id);
      usage.add(entry_in(id, 20'000 - number));
    }
    std::size_t visit_count = 0;
    const auto is_excluded = [&](ShardFileId id) {
      ++visit_count;
      return id.value() > file_count - 3;
    };
    EXPECT_EQ(usage.most_wasteful(0.05, is_excluded), ShardFileId{file_count - 3});
    EXPECT_EQ(usage.most_wasteful(1.0, is_excluded), std::nullopt);
    EXPECT_EQ(visit_count, 4U) << file_count;
  }
}

}  // namespace
}  // namespace predastore::shard
