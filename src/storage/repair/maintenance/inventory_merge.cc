#include "repair/maintenance/inventory_merge.h"

#include <utility>

namespace predastore::repair {

InventoryMerge::InventoryMerge(OwnShards& shards, std::optional<ShardKey> after,
                               std::size_t page_size)
    : shards_(shards), page_size_(page_size), ids_(shards.drive_ids()) {
  for (const DriveId& id : ids_) cursors_.push_back({id, after});
}

Task<Result<void>> InventoryMerge::refill(DriveCursor* cursor) {
  auto page = co_await shards_.inventory_of(cursor->drive, cursor->after, page_size_);
  if (!page) {
    const ErrorCode code = page.error().code;
    const bool is_damaged = code == ErrorCode::Corruption || code == ErrorCode::Io;
    if (++failed_count_ == cursors_.size() || !is_damaged) co_return page.error();
  }
  cursor->page.clear();
  if (page) cursor->page = *std::move(page);
  cursor->next = 0;
  cursor->is_last_page = cursor->page.size() < page_size_;
  if (!cursor->page.empty()) cursor->after = cursor->page.back().key;
  co_return Result<void>{};
}

Task<Result<std::vector<shard::ShardInfo>>> InventoryMerge::take(std::optional<ShardKey> last,
                                                                 std::size_t count_min) {
  PREDA_ASSERT(count_min > 0);
  if (cursors_.empty()) co_return make_error(ErrorCode::Unavailable, "no drive is online");
  std::vector<shard::ShardInfo> taken;
  for (;;) {
    DriveCursor* least = nullptr;
    for (DriveCursor& cursor : cursors_) {
      if (cursor.next == cursor.page.size() && !cursor.is_last_page) {
        PREDA_CO_CHECK(co_await refill(&cursor));
      }
      if (cursor.next == cursor.page.size()) continue;
      if (least == nullptr || cursor.page[cursor.next].key < least->page[least->next].key)
        least = &cursor;
    }
    if (least == nullptr) break;
    const ShardKey& key = least->page[least->next].key;
    if (last && *last < key) break;
    if (taken.size() >= count_min && !is_same_chunk(taken.back().key, key)) break;
    taken.push_back(least->page[least->next++]);
  }
  co_return taken;
}

}  // namespace predastore::repair
