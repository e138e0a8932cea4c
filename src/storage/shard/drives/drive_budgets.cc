#include "shard/drives/drive_budgets.h"

#include <algorithm>

namespace predastore::shard {
namespace {

constexpr std::uint64_t kWriteBudgetMinBytes = 1 << 20;
constexpr std::uint64_t kReadBudgetMinBytes = 2 * kFetchBodyMaxBytes;
constexpr std::size_t kOpenFilesMin = 8;
// The budgets of all drives may grow to a 16th of the memory for writes, and a 32nd for reads.
constexpr std::uint64_t kWriteMemoryDivisor = 16;
constexpr std::uint64_t kReadMemoryDivisor = 32;
// The indexes cache their filters, about 2 bytes per shard, and their blocks in another 16th.
constexpr std::uint64_t kIndexMemoryDivisor = 16;

}  // namespace

void divide_budgets(ShardStoreOptions& options, std::size_t drive_count,
                    std::uint64_t memory_limit_bytes) {
  const auto share = [&](std::uint64_t budget_bytes, std::uint64_t divisor) -> std::uint64_t {
    const std::uint64_t total_bytes = std::max(budget_bytes, memory_limit_bytes / divisor);
    return std::min<std::uint64_t>(budget_bytes, total_bytes / drive_count);
  };
  options.write_budget_bytes =
      std::max(kWriteBudgetMinBytes, share(options.write_budget_bytes, kWriteMemoryDivisor));
  options.shard_window_bytes = std::min(options.shard_window_bytes, options.write_budget_bytes);
  options.read_budget_bytes =
      std::max(kReadBudgetMinBytes, share(options.read_budget_bytes, kReadMemoryDivisor));
  options.index_cache_bytes = std::max<std::size_t>(
      options.index_cache_bytes, memory_limit_bytes / kIndexMemoryDivisor / drive_count);
  options.open_files_max = std::max(kOpenFilesMin, options.open_files_max / drive_count);
}

}  // namespace predastore::shard
