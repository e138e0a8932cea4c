#include "kms/recovery/kit_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "crypto/key_files.h"
#include "crypto/trust.h"
#include "env/config_files.h"
#include "meta/settings.h"
#include "telemetry/log.h"

namespace predastore::kms {
namespace {

constexpr meta::Setting<RecoveryRecord> kRecoveryRecord{meta::settings::kRecoveryRecordName};
constexpr meta::Setting<KitItem> kRecoveryItem{meta::settings::kRecoveryItemName};
constexpr Duration kKitTimeout = 20s;
constexpr int kKitAttempts = 3;
constexpr int kQuickKitRuns = 30;  // at one per second, after a start or a change of the secret
constexpr std::size_t kReplacedSecretsMax = 512;  // the record must fit into a setting

std::optional<crypto::RecoveryKey> supplied_secret_of(const RecoveryKit& kit) {
  for (const crypto::RecoveryKey& key : crypto::process_recovery_keys()) {
    if (key.public_key() == kit.record.public_key) return key;
  }
  return std::nullopt;
}

void drop_kit_items(RecoveryKit& kit, const std::set<std::string>& ids) {
  std::erase_if(kit.items, [&ids](const KitItem& item) { return ids.contains(item.id); });
}

// A drive may have been in other hands, and anybody can wrap a key. So its kit counts only for a
// supplied secret that was not replaced, and only with the items that can be verified.
void merge_kit_of_drive(RecoveryKit& kit, RecoveryKit found, const std::string& ca_pem) {
  const auto secret = supplied_secret_of(found);
  if (!secret || kit.record.has_replaced(found.record.public_key)) return;
  const bool is_current = found.record.public_key == kit.record.public_key;
  if (is_current) found.record = kit.record;
  std::erase_if(found.items, [&](const KitItem& item) {
    if (is_current && kit.has(item.id)) return true;
    return !item.certificate.empty() && !crypto::is_signed_by(ca_pem, item.certificate);
  });
  const Result<OpenKit> opened = open_kit(found, *secret);
  if (!opened) return;
  drop_kit_items(found,
                 std::set<std::string>(opened->damaged_ids.begin(), opened->damaged_ids.end()));
  kit.merge(found);
}

// A restore takes the newest CA, so the order must not depend on the clocks of several nodes.
void add_newest_item(RecoveryKit& kit, KitItem item, Clock& clock) {
  item.added_ms = clock.wall_now().time_since_epoch().count();
  for (const KitItem& other : kit.items)
    item.added_ms = std::max(item.added_ms, other.added_ms + 1);
  kit.add(std::move(item));
}

Result<void> check_nothing_lost(const RecoveryKit& old, const RecoveryKit& next,
                                const std::set<std::string>& needed, const std::string& ca_pem) {
  for (const std::string& id : needed) {
    if (old.has(id) && !next.has(id))
      return make_error(ErrorCode::Conflict,
                        fmt::format("only the current secret restores the key {}. Start all nodes, "
                                    "or run `predastore secret confirm` with that secret first. If "
                                    "the key is lost, pass --force",
                                    id));
  }
  if (!old.has_authority(ca_pem) || next.has_authority(ca_pem)) return {};
  return make_error(ErrorCode::Conflict,
                    "the new secret would not restore the CA. Run the command as root on the "
                    "machine with ca.key, or pass --ca DIR. If that key is lost, pass --force, and "
                    "then replace the CA");
}

}  // namespace

KitKeeper::KitKeeper(Environment env, Parts parts)
    : PeriodicTask(env.clock, {"recovery-kit", 10s, true}),
      env_(env),
      parts_(std::move(parts)),
      lock_(env.clock, 1),
      quick_runs_(kQuickKitRuns) {}

// Failures are not errors of the task: `status` reports the keys that the kit lacks.
Task<Result<void>> KitKeeper::run_once() {
  const Instant deadline = env_.clock.now() + kKitTimeout;
  Result<void> done = co_await update(deadline);
  const std::string& own = parts_.peer_public_key;
  // The operator has supplied the cluster secret, which proves that it is saved.
  if (done && !own.empty() && own != kit_.record.public_key && !kit_.record.has_replaced(own) &&
      (kit_.exists() || is_new_cluster_ == true)) {
    if (!parts_.keyring.local().is_loaded() || !parts_.sealing.files().local().is_loaded())
      co_return Result<void>{};
    SecretConfirmation request{own, kit_.record.public_key, std::nullopt, true};
    done = co_await confirm(std::move(request), deadline);
  }
  if (done) (void)co_await report_progress(deadline);
  co_return Result<void>{};
}

Instant KitKeeper::next_run(Instant now) {
  if (quick_runs_ == 0) return PeriodicTask::next_run(now);
  --quick_runs_;
  return now + 1s;
}

Task<Result<void>> KitKeeper::report_progress(Instant deadline) {
  if (kit_.is_secret_saved()) {
    const std::string current = parts_.drive_state();
    if (current.empty()) co_return Result<void>{};
    const auto& setting = meta::settings::kRecoveryNode;
    const std::string id = meta::settings::id_of(parts_.self);
    PREDA_CO_TRY(const auto reported, co_await setting.get(parts_.meta, deadline, id));
    if (reported != current) co_return co_await setting.put(parts_.meta, current, deadline, id);
  }
  quick_runs_ = 0;
  co_return Result<void>{};
}

Task<Result<void>> KitKeeper::update(Instant deadline) {
  PREDA_CO_CHECK(co_await lock_.acquire(1, deadline));
  const SemaphoreHold hold{lock_, 1};
  for (int attempt = 1;; ++attempt) {
    Result<void> done = co_await refresh(deadline);
    if (done || done.error().code != ErrorCode::Conflict || attempt == kKitAttempts) co_return done;
  }
}

Task<Result<void>> KitKeeper::confirm(SecretConfirmation request, Instant deadline) {
  PREDA_CO_CHECK(co_await update(deadline));
  PREDA_CO_CHECK(co_await replace_secret(std::move(request), deadline));
  PREDA_CO_CHECK(co_await update(deadline));
  quick_runs_ = kQuickKitRuns;
  wake();
  co_await parts_.keyring.notify_nodes(deadline);
  co_return Result<void>{};
}

Task<Result<void>> KitKeeper::replace_secret(SecretConfirmation request, Instant deadline) {
  PREDA_CO_CHECK(co_await lock_.acquire(1, deadline));
  const SemaphoreHold hold{lock_, 1};
  PREDA_CO_TRY(const RecoveryKit stored, co_await fetch_kit(deadline));
  RecoveryKit next = stored;
  RecoveryRecord& record = next.record;
  const bool is_new = request.public_key != record.public_key;
  if (is_new) {
    // The caller may have read the record before the current secret was known to be saved.
    if (request.expected != record.public_key || (request.local_file && stored.is_secret_saved()))
      co_return make_error(ErrorCode::Conflict, "another recovery secret has just been confirmed");
    if (next.exists()) record.replaced.push_back(record.public_key);
    if (!parts_.peer_public_key.empty() && !record.has_replaced(parts_.peer_public_key))
      record.replaced.push_back(parts_.peer_public_key);
    std::erase(record.replaced, request.public_key);
    if (record.replaced.size() > kReplacedSecretsMax)
      record.replaced.erase(record.replaced.begin());
    record.public_key = request.public_key;
    next.items.clear();
  }
  // The new generation also supersedes the kit files that still name a local file.
  if (is_new || (request.is_saved && record.local_file)) {
    record.local_file = request.local_file;
    record.generation = std::max<std::int64_t>(record.generation + 1,
                                               env_.clock.wall_now().time_since_epoch().count());
  }
  PREDA_CO_TRY(const KeyIds ids, co_await fetch_key_ids(deadline));
  PREDA_CO_CHECK(co_await add_own_keys(&next, &ids));
  if (request.authority) add_newest_item(next, *request.authority, env_.clock);
  if (!request.is_forced) {
    const std::string ca_pem = co_await load_ca_certificate();
    PREDA_CO_CHECK(check_nothing_lost(stored, next, ids.needed, ca_pem));
  }
  PREDA_CO_CHECK(co_await publish(stored, next, deadline));
  if (is_new) telemetry::log_info("confirmed a recovery secret", {{"keys", next.items.size()}});
  co_return Result<void>{};
}

Task<Result<void>> KitKeeper::refresh(Instant deadline) {
  if (!is_new_cluster_.has_value()) {
    // Settings read as absent until the cluster is initialised.
    PREDA_CO_CHECK(co_await parts_.meta.cluster_state(deadline));
    PREDA_CO_TRY(const auto mark, co_await meta::settings::kHasNoShares.get(parts_.meta, deadline));
    is_new_cluster_ = mark.has_value();
  }
  PREDA_CO_TRY(const RecoveryKit stored, co_await fetch_kit(deadline));
  // The files outlive a restore of older metadata.
  const std::vector<KitCopy> copies = co_await load_copies();
  RecoveryKit next = stored;
  next.merge(kit_);
  for (const KitCopy& copy : copies) {
    if (copy.kit.record.cluster != stored.record.cluster) continue;
    if (copy.location.drive.empty()) {
      next.merge(copy.kit);
    } else {
      const std::string ca_pem = co_await load_ca_certificate();
      merge_kit_of_drive(next, copy.kit, ca_pem);
    }
  }
  if (!next.exists()) {
    parts_.on_refresh();
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const KeyIds ids, co_await fetch_key_ids(deadline));
  drop_kit_items(next, ids.retired);
  restore_keys(next);
  PREDA_CO_CHECK(co_await add_own_keys(&next, &ids));
  PREDA_CO_CHECK(co_await publish(stored, next, deadline));
  if (next.record.generation != kit_.record.generation) {
    quick_runs_ = kQuickKitRuns;
    wake();
  }
  kit_ = std::move(next);
  parts_.on_refresh();
  std::string problem;
  for (const KitCopy& copy : copies) {
    const Result<void> written = co_await store_copy(copy, &ids);
    if (!written)
      problem = fmt::format("failed to write {}: {}", copy.location.path, written.error().detail);
  }
  problem_ = std::move(problem);
  if (ids.retired.empty() && kit_.record.replaced.empty()) co_return Result<void>{};
  co_return co_await erase_obsolete(&ids, deadline);
}

Task<Result<RecoveryKit>> KitKeeper::fetch_kit(Instant deadline) {
  RecoveryKit found;
  found.record.cluster = to_hex(parts_.cluster.span());
  PREDA_CO_TRY(const auto record, co_await kRecoveryRecord.get(parts_.meta, deadline));
  if (!record) co_return found;
  found.record = *record;
  PREDA_CO_TRY(const auto items, co_await kRecoveryItem.list(parts_.meta, deadline));
  for (const auto& item : items) {
    if (item.first.starts_with(record->public_key)) found.add(item.second);
  }
  co_return found;
}

Task<Result<KitKeeper::KeyIds>> KitKeeper::fetch_key_ids(Instant deadline) {
  KeyCatalog catalog{parts_.meta};
  PREDA_CO_TRY(const std::vector<MasterKey> keys, co_await catalog.list_keys(deadline));
  PREDA_CO_TRY(const SealingRecord sealing, co_await parts_.sealing.fetch_record(deadline));
  KeyIds ids;
  ids.needed.insert(sealing.key_ids.begin(), sealing.key_ids.end());
  for (const MasterKey& key : keys) {
    for (const KeyVersion& version : key.versions) {
      if (version.provider == kKeyringProvider && !version.is_lost.has_value())
        (version.is_retired ? ids.retired : ids.needed).insert(version.reference);
    }
  }
  for (const std::string& id : ids.needed) ids.retired.erase(id);
  co_return ids;
}

Task<std::string> KitKeeper::load_ca_certificate() {
  std::string pem;
  if (parts_.ca_file.empty()) co_return pem;
  const Result<Buffer> text = co_await read_file(env_.files, parts_.ca_file, kKitMaxBytes);
  if (text) pem = text->text();
  co_return pem;
}

Task<Result<void>> KitKeeper::add_own_keys(RecoveryKit* kit, const KeyIds* ids) {
  Keyring own = parts_.keyring.local().keys();
  for (const KeyringEntry& entry : parts_.sealing.present().entries) own.add(entry);
  for (const KeyringEntry& entry : own.entries) {
    if (kit->has(entry.id) || ids->retired.contains(entry.id)) continue;
    PREDA_CO_TRY(KitItem item, wrap_entry(kit->record, entry));
    add_newest_item(*kit, std::move(item), env_.clock);
  }
  const std::string ca_pem = co_await load_ca_certificate();
  if (ca_pem.empty() || kit->has_authority(ca_pem)) co_return Result<void>{};
  // The CA of a replaced cluster secret must not look newer than its successor.
  const auto is_authority = [](const KitItem& item) { return item.name.empty(); };
  if (kit->record.has_replaced(parts_.peer_public_key) &&
      std::ranges::any_of(kit->items, is_authority))
    co_return Result<void>{};
  const std::string path = std::filesystem::path{parts_.ca_file}.replace_filename("ca.key");
  const Result<Buffer> stored = co_await read_file(env_.files, path, kKitMaxBytes);
  if (!stored) co_return Result<void>{};  // most nodes have no access to this key
  const Result<std::string> key = crypto::decrypt_key_file(stored->text());
  if (!key) co_return Result<void>{};
  if (const auto authority = crypto::CertificateAuthority::load(ca_pem, *key)) {
    PREDA_CO_TRY(KitItem item, wrap_authority(kit->record, *authority));
    add_newest_item(*kit, std::move(item), env_.clock);
  }
  co_return Result<void>{};
}

void KitKeeper::restore_keys(const RecoveryKit& kit) {
  const auto secret = supplied_secret_of(kit);
  if (!secret) return;
  const auto owner_of = [this](const std::string& name) -> KeyringProvider& {
    return name == kSealingKeyName ? parts_.sealing.files() : parts_.keyring;
  };
  RecoveryKit missing = kit;
  std::erase_if(missing.items, [&owner_of](const KitItem& item) {
    return item.name.empty() || owner_of(item.name).local().keys().find(item.id) != nullptr;
  });
  const Result<OpenKit> opened = open_kit(missing, *secret);
  if (!opened) return;
  for (const KeyringEntry& entry : opened->keys.entries) owner_of(entry.name).add(entry);
}

// Order of writes: the items, then the record. Its compare-and-set also detects a secret that was
// confirmed meanwhile, and lacks these items.
Task<Result<void>> KitKeeper::publish(RecoveryKit stored, RecoveryKit wanted, Instant deadline) {
  meta::SettingChange change;
  change.name = kRecoveryRecord.key();
  change.value = wanted.record.encode();
  if (stored.exists()) change.expected = stored.record.encode();
  bool is_changed = change.expected != change.value;
  for (const KitItem& item : wanted.items) {
    if (stored.record.public_key == wanted.record.public_key && stored.has(item.id)) continue;
    const std::string id = wanted.record.public_key + "/" + item.id;
    PREDA_CO_CHECK(co_await kRecoveryItem.put(parts_.meta, item, deadline, id));
    is_changed = true;
  }
  if (!is_changed) co_return Result<void>{};
  co_return co_await parts_.meta.change_setting(std::move(change), deadline);
}

// An item of a replaced secret stays until its replacement has been read back.
Task<Result<void>> KitKeeper::erase_obsolete(const KeyIds* ids, Instant deadline) {
  PREDA_CO_TRY(const auto items, co_await kRecoveryItem.list(parts_.meta, deadline));
  RecoveryKit current;
  for (const auto& each : items) {
    if (each.first.starts_with(kit_.record.public_key)) current.add(each.second);
  }
  for (const auto& each : items) {
    const KitItem& item = each.second;
    const bool is_replaced = current.has(item.id) &&
                             kit_.record.has_replaced(each.first.substr(0, each.first.find('/')));
    if (!is_replaced && !ids->retired.contains(item.id)) continue;
    meta::SettingChange change;
    change.name = kRecoveryItem.key(each.first);
    change.expected = item.encode();
    change.guard.emplace(kRecoveryRecord.key(), kit_.record.encode());
    // After a conflict, another node has erased the item, or the next run does.
    Result<void> erased = co_await parts_.meta.change_setting(std::move(change), deadline);
    if (!erased && erased.error().code != ErrorCode::Conflict) co_return erased;
  }
  co_return Result<void>{};
}

Task<std::vector<KitKeeper::KitCopy>> KitKeeper::load_copies() {
  std::vector<KitCopy> copies;
  for (KeyringLocation& location : parts_.locations()) copies.push_back({std::move(location)});
  for (KitCopy& copy : copies) {
    const auto text = co_await read_file(*copy.location.files, copy.location.path, kKitMaxBytes);
    if (!text && text.error().code != ErrorCode::NotFound) copy.error = text.error();
    if (!text) continue;
    if (auto decoded = decode_kit(text->text())) copy.kit = *std::move(decoded);
  }
  co_return copies;
}

// Never drops a key that is not retired: the file may be its last copy.
Task<Result<void>> KitKeeper::store_copy(KitCopy copy, const KeyIds* ids) {
  const KeyringLocation& at = copy.location;
  if (at.role != KeyringLocation::Role::writable) co_return Result<void>{};
  if (copy.error) co_return *copy.error;
  const std::string previous = encode_kit(copy.kit);
  drop_kit_items(copy.kit, ids->retired);
  RecoveryKit next = kit_;
  bool keeps_previous = false;
  for (const KitItem& item : copy.kit.items) {
    if (copy.kit.record.public_key == next.record.public_key) next.add(item);
    if (!item.name.empty() && !next.has(item.id)) keeps_previous = true;
  }
  std::string text = encode_kit(next);
  if (text == previous && synced_paths_.contains(at.path)) co_return Result<void>{};
  synced_paths_.erase(at.path);
  const FileMode read_only;
  const std::string directory = std::filesystem::path{at.path}.parent_path();
  PREDA_CO_CHECK(co_await at.files->open(at.anchor, read_only));
  PREDA_CO_CHECK(co_await at.files->create_directories(directory));
  if (keeps_previous) {
    const std::string aside = fmt::format("{}.{}", at.path, copy.kit.record.generation);
    Buffer old = Buffer::take(std::string{previous});
    PREDA_CO_CHECK(
        co_await replace_private_file(*at.files, aside, std::move(old), parts_.self.value()));
  }
  Buffer bytes = Buffer::take(std::move(text));
  PREDA_CO_CHECK(
      co_await replace_private_file(*at.files, at.path, std::move(bytes), parts_.self.value()));
  synced_paths_.insert(at.path);
  co_return Result<void>{};
}

}  // namespace predastore::kms
