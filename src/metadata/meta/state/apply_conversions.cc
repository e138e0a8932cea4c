// The keys that wait for conversion to the scheme of their class. An entry names a key rather than
// a chunk, because a conversion replaces parts through their owner.
#include <algorithm>
#include <utility>

#include "meta/state/storage_classes.h"
#include "meta/state/transaction.h"
#include "model/degraded_writes.h"
#include "model/storage_class.h"

namespace predastore::meta {
namespace {

RsConfig scheme_of_class(State& state, const BucketRecord& bucket, const std::string& name) {
  if (name == kStandardClass) return bucket.rs;
  const std::vector<StorageClass> classes = load_storage_classes(state);
  const auto found = std::ranges::find(classes, name, &StorageClass::name);
  return found == classes.end() ? bucket.rs : found->rs.value_or(bucket.rs);
}

void put_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& key,
                    std::uint32_t width) {
  std::string row = keys::conversion(bucket.incarnation, key);
  if (!txn.state.view().has(kTopology, row))
    txn.system.set_conversion_pending(txn.system.conversion_pending() + 1);
  txn.system.set_conversion_sequence(txn.system.conversion_sequence() + 1);
  pb::Conversion entry;
  entry.set_bucket(bucket.name);
  entry.set_incarnation(bucket.incarnation.value());
  entry.set_key(key);
  entry.set_sequence(txn.system.conversion_sequence());
  entry.set_width(width);
  txn.state.view().put(kTopology, std::move(row), encode_record(std::move(entry)));
}

}  // namespace

void queue_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& key,
                      const std::string& storage_class, const std::vector<ChunkLayout>& layouts) {
  if (!txn.has_reached(feature::kConversion)) return;
  const RsConfig intended = scheme_of_class(txn.state, bucket, storage_class);
  const std::optional<RsConfig> narrow = narrowed(intended);
  if (narrow && std::ranges::find(layouts, *narrow, &ChunkLayout::rs) != layouts.end())
    put_conversion(txn, bucket, key, intended.width());
}

void rename_conversion(Transaction& txn, const BucketRecord& bucket, const std::string& from,
                       const std::string& to) {
  if (txn.system.conversion_pending() == 0) return;
  const auto entry = txn.state.view().get_record<pb::Conversion>(
      kTopology, keys::conversion(bucket.incarnation, from));
  if (entry) put_conversion(txn, bucket, to, entry->width());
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
