#include "meta/state/storage_classes.h"

#include <algorithm>

#include "meta/state/transaction.h"
#include "model/compression.h"
#include "model/limits.h"
#include "model/rs_scheme.h"

namespace predastore::meta {
namespace {

constexpr const char* kStorageClassesKey = "c";

void put_storage_classes(State& state, const std::vector<StorageClass>& classes) {
  if (classes.empty()) return state.view().erase(kTopology, kStorageClassesKey);
  pb::StorageClasses row;
  for (const StorageClass& each : classes) *row.add_classes() = to_message(each);
  state.view().put(kTopology, kStorageClassesKey, encode_record(std::move(row)));
}

Result<void> check_class_fits_ring(Transaction& txn, RsConfig rs) {
  const auto ring = txn.state.made_ring(RingEpoch{txn.system.ring_epoch()});
  const std::size_t places = ring == nullptr ? 0 : ring->place_count();
  if (places >= rs.width()) return {};
  const char* unit = ring != nullptr && ring->is_by_drive() ? " drives" : " nodes";
  return make_error(ErrorCode::Conflict, "the scheme " + to_text(rs) + " needs " +
                                             std::to_string(rs.width()) + unit +
                                             ", but the ring has " + std::to_string(places));
}

}  // namespace

std::vector<StorageClass> load_storage_classes(State& state) {
  std::vector<StorageClass> classes;
  const auto row = state.view().get_record<pb::StorageClasses>(kTopology, kStorageClassesKey);
  if (!row) return classes;
  for (const pb::StorageClass& message : row->classes()) {
    if (auto record = state.view().kept(from_message(message)))
      classes.push_back(*std::move(record));
  }
  return classes;
}

pb::StorageClass to_message(const StorageClass& record) {
  pb::StorageClass message;
  message.set_name(record.name);
  if (record.rs) {
    message.set_data_shards(record.rs->data_shards);
    message.set_parity_shards(record.rs->parity_shards);
  }
  message.set_compression(static_cast<std::uint32_t>(record.compression));
  if (record.pool) message.set_pool(record.pool->name());
  return message;
}

Result<StorageClass> from_message(const pb::StorageClass& message) {
  if (message.data_shards() > kDataShardsMax || message.parity_shards() > kParityShardsMax ||
      !is_known_compression(message.compression()))
    return make_error(ErrorCode::Corruption, "invalid settings of a storage class");
  StorageClass record{.name = message.name(),
                      .compression = static_cast<Compression>(message.compression())};
  if (message.data_shards() > 0)
    record.rs = RsConfig{static_cast<std::uint8_t>(message.data_shards()),
                         static_cast<std::uint8_t>(message.parity_shards())};
  if (!message.pool().empty()) {
    PREDA_TRY(record.pool, Pool::parse(message.pool()));
  }
  return record;
}

Result<void> apply_set_storage_class(Transaction& txn, pb::SetStorageClass& command) {
  const auto wanted = from_message(command.settings());
  if (!wanted) return make_error(ErrorCode::InvalidArgument, wanted.error().detail);
  if (!is_storage_class(wanted->name) || wanted->name == kStandardClass)
    return make_error(ErrorCode::InvalidArgument, "the storage class cannot be configured");
  std::vector<StorageClass> classes = load_storage_classes(txn.state);
  auto entry = std::ranges::lower_bound(classes, wanted->name, {}, &StorageClass::name);
  if (entry == classes.end() || entry->name != wanted->name)
    entry = classes.insert(entry, StorageClass{.name = wanted->name});
  const std::pair placement{entry->rs, entry->pool};
  if (command.has_rs()) entry->rs = wanted->rs;
  if (command.has_pool()) entry->pool = wanted->pool;
  const bool has_choice = entry->pool || (entry->rs && has_pools(txn.system));
  if (has_choice && (command.has_pool() || command.has_rs())) {
    PREDA_CHECK(check_class_pool(txn, *entry));
  } else if (command.has_rs() && wanted->rs) {
    PREDA_CHECK(check_class_fits_ring(txn, *wanted->rs));
  }
  if (placement != std::pair{entry->rs, entry->pool}) {
    PREDA_CHECK(repeat_migrations(txn, {}));
  }
  if (command.has_compression()) entry->compression = wanted->compression;
  if (!entry->rs && !entry->pool && entry->compression == Compression::by_default)
    classes.erase(entry);
  put_storage_classes(txn.state, classes);
  return {};
}

}  // namespace predastore::meta
