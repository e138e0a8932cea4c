// The keys that wait for conversion to the scheme and pool of their class. An entry names a key
// rather than a chunk, because a conversion replaces parts through their owner.
#include <algorithm>
#include <utility>

#include "meta/state/storage_classes.h"
#include "meta/state/transaction.h"
#include "model/degraded_writes.h"
#include "model/storage_class.h"

namespace predastore::meta {
namespace {

Selection selection_of_class(Transaction& txn, const BucketRecord& bucket,
                             const std::string& name) {
  const Selection standard{bucket.pool, bucket.rs};
  if (name == kStandardClass) return standard;
  const std::vector<StorageClass> classes = load_storage_classes(txn.state);
  const auto found = std::ranges::find(classes, name, &StorageClass::name);
  if (found == classes.end()) return standard;
  return load_selection(txn.state, txn.system, standard, *found);
}

void put_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& key,
                    pb::Conversion entry) {
  std::string row = keys::conversion(bucket.incarnation, key);
  const auto queued = txn.state.view().get_record<pb::Conversion>(kTopology, row);
  if (queued && queued->has_overflowed()) entry.set_has_overflowed(true);
  if (!queued) txn.system.set_conversion_pending(txn.system.conversion_pending() + 1);
  txn.system.set_conversion_sequence(txn.system.conversion_sequence() + 1);
  entry.set_bucket(bucket.name);
  entry.set_incarnation(bucket.incarnation.value());
  entry.set_key(key);
  entry.set_sequence(txn.system.conversion_sequence());
  txn.state.view().put(kTopology, std::move(row), encode_record(std::move(entry)));
}

}  // namespace

void queue_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& key,
                      const std::string& storage_class, const std::vector<ChunkLayout>& layouts) {
  if (!txn.has_reached(feature::kConversion)) return;
  const Selection intended = selection_of_class(txn, bucket, storage_class);
  const std::optional<RsConfig> narrow = narrowed(intended.rs);
  const bool is_narrowed = narrow && std::ranges::count(layouts, *narrow, &ChunkLayout::rs) > 0;
  const bool has_overflowed =
      std::ranges::count(layouts, intended.pool, &ChunkLayout::pool) < std::ssize(layouts);
  if (!is_narrowed && !has_overflowed) return;
  pb::Conversion entry;
  entry.set_width(intended.rs.width());
  entry.set_pool(intended.pool.stored());
  entry.set_has_overflowed(has_overflowed);
  put_conversion(txn, bucket, key, std::move(entry));
}

void queue_transition(Transaction& txn, const BucketRecord& bucket, const std::string& key,
                      const ObjectRecord& record) {
  const Selection intended = selection_of_class(txn, bucket, storage_class_of(record.headers));
  for (const ObjectPart& part : record.parts) {
    const ChunkIndex first{std::uint32_t{part.part_number.value()} << 16};
    const auto layout = txn.state.find_layout(part.object_id, first);
    if (!layout || (layout->pool == intended.pool && layout->rs == intended.rs)) continue;
    pb::Conversion entry;
    entry.set_width(intended.rs.width());
    entry.set_pool(intended.pool.stored());
    entry.set_has_overflowed(layout->pool != intended.pool);
    put_conversion(txn, bucket, key, std::move(entry));
    return;
  }
}

void rename_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& from,
                       const std::string& to) {
  if (txn.system.conversion_pending() == 0) return;
  const auto entry = txn.state.view().get_record<pb::Conversion>(
      kTopology, keys::conversion(bucket.incarnation, from));
  if (entry) put_conversion(txn, bucket, to, *entry);
}

Result<void> apply_finish_conversion(Transaction& txn, pb::FinishConversion& command) {
  std::string row = keys::conversion(Incarnation{command.incarnation()}, command.key());
  const auto entry = txn.state.view().get_record<pb::Conversion>(kTopology, row);
  if (!entry || entry->sequence() != command.sequence()) return {};
  txn.state.view().erase(kTopology, std::move(row));
  txn.system.set_conversion_pending(txn.system.conversion_pending() - 1);
  return {};
}

}  // namespace predastore::meta
