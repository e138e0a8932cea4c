#include <algorithm>
#include <utility>

#include "meta/access_records.h"
#include "meta/bootstrap.h"
#include "meta/settings.h"
#include "meta/state/transaction.h"

namespace predastore::meta {
namespace {

// From feature::kAccountQuotas on, only the limits of access/rules/quota.h apply.
constexpr std::uint64_t kAccessMaxBytes = 32 << 20;
constexpr std::uint64_t kAccessChangesKept = 1024;
constexpr std::size_t kAccessChangeMaxBytes = 16 << 10;

// Keys without the prefix, and values.
access_records::KeySettings rows_under(StateView& view, const std::string& prefix) {
  access_records::KeySettings rows;
  Cursor cursor{view, kTopology, keys::after_prefix(prefix)};
  for (cursor.seek(prefix); cursor.valid_within(prefix); cursor.next())
    rows.emplace_back(cursor.key().substr(prefix.size()), cursor.value());
  return rows;
}

// An empty value deletes the record.
void write_access_row(Transaction& txn, const std::string& name, std::string value) {
  StateView& view = txn.state.view();
  const std::string key = keys::access_record(name);
  const std::size_t old_bytes = view.get(kTopology, key).value_or("").size();
  txn.system.set_access_bytes(txn.system.access_bytes() + value.size() - old_bytes);
  if (value.empty())
    view.erase(kTopology, key);
  else
    view.put(kTopology, key, std::move(value));
}

}  // namespace

Result<void> apply_change_access(Transaction& txn, pb::ChangeAccess& command) {
  if (command.generation() == 0 || command.generation() != txn.system.access_generation())
    return make_error(ErrorCode::Conflict, "the access records have changed");
  PREDA_CHECK(check_demoted_access(txn, command));
  const std::uint64_t bytes_before = txn.system.access_bytes();
  pb::AccessChange change;
  for (pb::Pair& row : *command.mutable_rows()) {
    write_access_row(txn, row.key(), std::move(*row.mutable_value()));
    change.add_names(row.key());
  }
  if (!txn.has_reached(feature::kAccountQuotas) &&
      txn.system.access_bytes() > std::max(bytes_before, kAccessMaxBytes))
    return make_error(ErrorCode::NoSpace,
                      "the cluster's identities and policies exceed 32 MiB. Delete unused ones");

  const std::uint64_t generation = command.generation() + 1;
  txn.system.set_access_generation(generation);
  StateView& view = txn.state.view();
  // Readers that miss a change record reload everything.
  if (change.ByteSizeLong() <= kAccessChangeMaxBytes)
    view.put(kTopology, keys::access_change(generation), encode_record(std::move(change)));
  if (generation > kAccessChangesKept)
    view.erase(kTopology, keys::access_change(generation - kAccessChangesKept));
  return {};
}

void begin_access_control(Transaction& txn, const std::string& account_id, bool is_new_cluster) {
  if (!txn.has_reached(feature::kAccessControl) || txn.system.access_generation() != 0) return;
  StateView& view = txn.state.view();
  const std::string prefix = keys::setting(settings::kAccessKey.name);
  const access_records::KeySettings old_keys = rows_under(view, prefix);
  for (const auto& [id, value] : old_keys) view.erase(kTopology, prefix + id);
  const std::string account = account_id.empty() ? kDefaultAccountId : account_id;
  auto initial = access_records::initial_records(account, old_keys, txn.time_ms);
  PREDA_ASSERT(initial.front().has_options());
  if (is_new_cluster && txn.has_reached(feature::kOwnBucketListing))
    initial.front().mutable_options()->set_lists_own_buckets(true);
  for (const auto& record : initial)
    write_access_row(txn, access_records::name_of(record), record.SerializeAsString());
  txn.system.set_access_generation(1);
}

void reset_access_after_recovery(Transaction& txn) {
  if (!txn.has_reached(feature::kAccessControl)) return;
  StateView& view = txn.state.view();
  const std::string token_keys{access_records::kTokenKeys};
  for (const auto& [id, value] : rows_under(view, keys::access_record(token_keys)))
    write_access_row(txn, token_keys + id, {});
  for (const auto& [generation, value] : rows_under(view, keys::kAccessChanges))
    view.erase(kTopology, keys::kAccessChanges + generation);
  txn.system.set_access_generation(txn.system.access_generation() + (std::uint64_t{1} << 32));
}

}  // namespace predastore::meta
