#include "kms/key_catalog.h"

#include <fmt/format.h>

#include <utility>

#include "base/text.h"
#include "digest/hash.h"
#include "meta/settings.h"

namespace predastore::kms {
namespace {

constexpr meta::Setting<MasterKey> kMasterKeys{meta::settings::kMasterKeyName};
constexpr meta::Setting<BucketKey> kBucketKeys{meta::settings::kBucketKeyName};
constexpr int kKeyChangeAttempts = 8;
constexpr std::uint32_t kCountedKeysPerPage = 1000;

std::string slot_in(std::string_view id) { return std::string{id.substr(0, kBucketKeySlotDigits)}; }

bool is_same_record(const std::optional<BucketKey>& a, const std::optional<BucketKey>& b) {
  if (!a || !b) return !a && !b;
  return a->id == b->id && a->master_version == b->master_version;
}

}  // namespace

std::string bucket_key_slot(Incarnation incarnation, std::string_view master_key,
                            std::uint32_t generation) {
  std::string scope = fmt::format("{:016x}/{}", incarnation.value(), master_key);
  if (generation > 0) scope += fmt::format(":{}", generation);  // no key name has a colon
  return slot_in(to_hex(as_bytes(digest::sha256(scope))));
}

Task<Result<std::vector<MasterKey>>> KeyCatalog::list_keys(Instant deadline) {
  PREDA_CO_TRY(auto members, co_await kMasterKeys.list(meta_, deadline));
  std::vector<MasterKey> keys;
  keys.reserve(members.size());
  for (auto& member : members) keys.push_back(std::move(member.second));
  co_return keys;
}

Task<Result<std::optional<MasterKey>>> KeyCatalog::find_key(std::string name, Instant deadline) {
  return kMasterKeys.get(meta_, deadline, std::move(name));
}

Task<Result<MasterKey>> KeyCatalog::change_key(std::string name, Change change, Instant deadline) {
  for (int attempt = 1;; ++attempt) {
    meta::SettingChange swap;
    swap.name = kMasterKeys.key(name);
    PREDA_CO_TRY(swap.expected, co_await meta_.get_setting(swap.name, deadline));
    PREDA_CO_TRY(const auto stored, kMasterKeys.decode(swap.expected, name));
    MasterKey key = stored.value_or(MasterKey{name});
    PREDA_CO_CHECK(change(key));
    if (key.versions.empty())
      co_return make_error(ErrorCode::NotFound, "the master key " + name + " does not exist");
    swap.value = key.encode();
    if (swap.value == swap.expected) co_return key;
    const Result<void> changed = co_await meta_.change_setting(std::move(swap), deadline);
    if (changed) co_return key;
    if (changed.error().code != ErrorCode::Conflict || attempt == kKeyChangeAttempts)
      co_return changed.error();
  }
}

Task<Result<BucketKeyPage>> KeyCatalog::list_bucket_keys(std::string after, std::uint32_t count_max,
                                                         Instant deadline) {
  if (!after.empty()) after = kBucketKeys.key(after);
  PREDA_CO_TRY(const meta::SettingPage settings,
               co_await meta_.list_settings(kBucketKeys.key(), after, count_max, deadline));
  BucketKeyPage page;
  for (const auto& [name, text] : settings.settings) {
    const std::string slot = name.substr(kBucketKeys.name.size());
    PREDA_CO_TRY(auto key, kBucketKeys.decode(text, slot));
    if (key) page.keys.push_back(*std::move(key));
    if (settings.is_truncated) page.next = slot;
  }
  co_return page;
}

Task<Result<std::map<VersionName, std::uint64_t>>> KeyCatalog::count_bucket_keys(Instant deadline) {
  std::map<VersionName, std::uint64_t> counts;
  for (std::string after;;) {
    PREDA_CO_TRY(const BucketKeyPage page,
                 co_await list_bucket_keys(after, kCountedKeysPerPage, deadline));
    for (const BucketKey& key : page.keys) ++counts[{key.master_key, key.master_version}];
    if (page.next.empty()) co_return counts;
    after = page.next;
  }
}

Task<Result<std::optional<BucketKey>>> KeyCatalog::find_bucket_key(std::string id,
                                                                   Instant deadline) {
  return kBucketKeys.get(meta_, deadline, slot_in(id));
}

// The guard rejects the write if the master key changes between the read here and apply.
Task<Result<void>> KeyCatalog::put_bucket_key(BucketKey key, std::optional<BucketKey> replaced,
                                              Instant deadline) {
  const std::string guard_name = kMasterKeys.key(key.master_key);
  PREDA_CO_TRY(const auto guard_value, co_await meta_.get_setting(guard_name, deadline));
  PREDA_CO_TRY(const auto master, kMasterKeys.decode(guard_value, key.master_key));
  if (!master || master->current().number != key.master_version)
    co_return make_error(ErrorCode::Conflict, "the master key " + key.master_key + " has changed");

  const std::string slot = slot_in(key.id);
  meta::SettingChange swap;
  swap.name = kBucketKeys.key(slot);
  PREDA_CO_TRY(swap.expected, co_await meta_.get_setting(swap.name, deadline));
  PREDA_CO_TRY(const auto stored, kBucketKeys.decode(swap.expected, slot));
  if (!is_same_record(stored, replaced))
    co_return make_error(ErrorCode::Conflict, "the key of bucket " + key.bucket + " has changed");
  swap.value = key.encode();
  swap.guard.emplace(guard_name, *guard_value);
  co_return co_await meta_.change_setting(std::move(swap), deadline);
}

}  // namespace predastore::kms
