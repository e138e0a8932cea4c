#include "repair/maintenance/audit_scan.h"

#include <algorithm>
#include <map>
#include <utility>

namespace predastore::repair {
namespace {

using meta::ShardReference;
using shard::ShardInfo;

constexpr Duration kAuditCallTimeout = 10s;
constexpr std::size_t kSuspectsMax = 1000;  // in one query and one command
constexpr std::size_t kReadAheadMax = 1000;
constexpr std::size_t kConfirmReadAhead = 100;
// A page ends early after this many shards for each layout, as in a range with only orphans.
constexpr std::size_t kShardsPerLayoutMax = 4;

// The elements of `all` that `others` lacks. Both are sorted by key.
template <class T, class Other>
std::vector<T> unmatched(const std::vector<T>& all, const std::vector<Other>& others,
                         bool (*is_match)(const T&, const Other&)) {
  std::vector<T> rest;
  auto first = others.begin();
  for (const T& each : all) {
    while (first != others.end() && first->key < each.key) ++first;
    auto other = first;
    while (other != others.end() && other->key == each.key && !is_match(each, *other)) ++other;
    if (other == others.end() || other->key != each.key) rest.push_back(each);
  }
  return rest;
}

bool is_stored_as(const ShardReference& reference, const ShardInfo& info) {
  return reference.write_id == info.stamp.write_id && reference.pool == info.pool;
}

bool is_referenced_by(const ShardInfo& info, const ShardReference& reference) {
  return reference.write_id == info.stamp.write_id;
}

template <class T>
std::vector<std::string> chunk_keys_of(const std::vector<T>& shards) {
  std::vector<std::string> keys;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    if (i == 0 || !is_same_chunk(shards[i - 1].key, shards[i].key))
      keys.push_back(chunk_key(shards[i].key.object_id, shards[i].key.chunk_index));
  }
  return keys;
}

// Removes the first suspects, and never divides a chunk.
template <class T>
std::vector<T> take_suspects(std::vector<T>& all) {
  auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), kSuspectsMax));
  while (end != all.end() && is_same_chunk(std::prev(end)->key, end->key)) ++end;
  std::vector<T> taken(all.begin(), end);
  all.erase(all.begin(), end);
  return taken;
}

}  // namespace

Instant AuditScan::call_deadline() const { return clock_.now() + kAuditCallTimeout; }

Result<void> AuditScan::check_drives() const {
  if (shards_.is_whole()) return {};
  return make_error(ErrorCode::Unavailable, "a drive is offline or being opened");
}

Task<Result<AuditPass>> AuditScan::advance(AuditPass pass) {
  if (pass.finds_missing) {
    PREDA_CO_CHECK(check_drives());
  }
  if (pass.after.empty() || !merge_ || !merge_->is_current())
    merge_.emplace(shards_, last_shard_of(pass.after),
                   std::min<std::size_t>(page_size_, kReadAheadMax));
  auto advanced = co_await compare_page(std::move(pass));
  if (!advanced || advanced->after.empty()) reset();
  co_return advanced;
}

Task<Result<AuditPass>> AuditScan::compare_page(AuditPass pass) {
  PREDA_CO_TRY(
      meta::ReferencePage page,
      co_await meta::fetch_references(&meta_, self_, pass.after, page_size_, call_deadline()));
  const std::size_t stored_max = page_size_ * kShardsPerLayoutMax;
  const std::optional<ShardKey> last = last_shard_of(page.next_after);
  PREDA_CO_TRY(const std::vector<ShardInfo> stored, co_await merge_->take(last, stored_max));
  std::uint64_t scanned = page_size_;
  if (stored.size() >= stored_max) {
    page.next_after = chunk_key(stored.back().key.object_id, stored.back().key.chunk_index);
    const ShardKey end = *last_shard_of(page.next_after);
    const std::size_t count = std::max<std::size_t>(page.shards.size(), 1);
    std::erase_if(page.shards, [&end](const ShardReference& each) { return end < each.key; });
    scanned = scanned * page.shards.size() / count;
  }
  if (pass.deletes_orphans) {
    for (auto rest = unmatched(stored, page.shards, is_referenced_by); !rest.empty();) {
      PREDA_CO_CHECK(co_await delete_orphans(take_suspects(rest)));
    }
    status_.sweep.looked_at += stored.size();
  }
  if (pass.finds_missing) {
    for (auto rest = unmatched(page.shards, stored, is_stored_as); !rest.empty();) {
      PREDA_CO_TRY(const std::size_t count, co_await queue_missing(take_suspects(rest)));
      pass.shards_missing += count;
      status_.reconcile.shards_missing_total += count;
    }
  }
  for (std::size_t i = 0; i < page.shards.size(); ++i) {
    if (i == 0 || !is_same_chunk(page.shards[i - 1].key, page.shards[i].key))
      ++pass.chunks_compared;
  }
  pass.layouts_scanned += scanned;
  pass.after = std::move(page.next_after);
  co_return pass;
}

Task<Result<std::size_t>> AuditScan::queue_missing(std::vector<ShardReference> suspects) {
  PREDA_CO_TRY(const meta::NamedLayouts now,
               co_await meta_.layouts_of(chunk_keys_of(suspects), call_deadline()));
  std::vector<ShardReference> absent;
  for (const ChunkLayout& layout : now.layouts) meta::append_references(layout, self_, absent);
  if (absent.empty()) co_return std::size_t{0};
  PREDA_CO_CHECK(check_drives());
  InventoryMerge again{shards_, key_before(absent.front().key), kConfirmReadAhead};
  const std::optional<ShardKey> last = absent.back().key;
  for (;;) {
    PREDA_CO_TRY(const std::vector<ShardInfo> stored, co_await again.take(last, kReadAheadMax));
    if (stored.empty()) break;
    absent = unmatched(absent, stored, is_stored_as);
  }
  PREDA_CO_CHECK(check_drives());
  std::vector<ShardKey> keys;
  for (const ShardReference& each : absent) keys.push_back(each.key);
  PREDA_CO_CHECK(co_await meta_.report_damage(std::move(keys), call_deadline()));
  co_return absent.size();
}

Task<Result<void>> AuditScan::delete_orphans(std::vector<ShardInfo> suspects) {
  PREDA_CO_TRY(const meta::NamedLayouts named,
               co_await meta_.layouts_of(chunk_keys_of(suspects), call_deadline()));
  status_.sweep.is_off = named.is_sweep_off;
  if (named.is_sweep_off) co_return Result<void>{};
  std::map<std::pair<ObjectId, ChunkIndex>, const ChunkLayout*> layouts;
  for (const ChunkLayout& layout : named.layouts)
    layouts[{layout.object_id, layout.chunk_index}] = &layout;
  std::vector<shard::ShardRemoval> removals;
  std::uint64_t bytes = 0;
  for (const ShardInfo& info : suspects) {
    const auto layout = layouts.find({info.key.object_id, info.key.chunk_index});
    if (layout != layouts.end() && is_named(*layout->second, self_, info)) continue;
    const bool is_old =
        info.stamp.write_epoch <= named.write_epoch &&
        named.write_epoch.value() - info.stamp.write_epoch.value() >= named.write_epochs;
    if (!is_old) {
      ++status_.sweep.unnamed_young;
      continue;
    }
    removals.push_back({info.key, info.stamp.generation, info.stamp.write_id, info.pool});
    bytes += info.logical_size_bytes;
  }
  if (removals.empty()) co_return Result<void>{};
  const std::size_t count = removals.size();
  PREDA_CO_CHECK(co_await shards_.remove(std::move(removals), call_deadline()));
  status_.sweep.removed += count;
  status_.sweep.removed_bytes += bytes;
  co_return Result<void>{};
}

}  // namespace predastore::repair
