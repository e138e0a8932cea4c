#include "kms/recovery/kit.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/json/codec.h"
#include "base/text.h"
#include "crypto/drive_key.h"
#include "crypto/trust.h"
#include "digest/hash.h"
#include "meta/settings.h"

namespace predastore::kms {
namespace {

constexpr std::string_view kKitFormat = "predastore-recovery-kit 1";

std::string context_of_item(const RecoveryRecord& record, const KitItem& item) {
  return fmt::format("predastore recovery kit {} {} {}", record.cluster, item.id, item.name);
}

Result<KitItem> wrap_item(const RecoveryRecord& record, KitItem item, const crypto::Secret& key) {
  PREDA_TRY(item.wrapped, crypto::wrap_for(record.public_key, key, context_of_item(record, item)));
  return item;
}

std::optional<ClusterId> cluster_of_kit(const RecoveryKit& kit) {
  const std::string bytes = from_hex(kit.record.cluster).value_or("");
  if (bytes.size() != sizeof(ClusterId)) return std::nullopt;
  return ClusterId::from(as_bytes(bytes));
}

// The keyring's parser checks the name, the length and the id.
Result<void> add_opened_item(const KitItem& item, const crypto::Secret& key, OpenKit& opened) {
  if (item.certificate.empty()) {
    Keyring one;
    one.add({item.name, item.id, key});
    PREDA_TRY(one, decode_keyring(encode_keyring(one).reveal()));
    for (const KeyringEntry& entry : one.entries) opened.keys.add(entry);
  } else {
    PREDA_TRY(auto authority, crypto::CertificateAuthority::load(item.certificate, key.reveal()));
    opened.authorities.insert(opened.authorities.begin(), std::move(authority));
  }
  return {};
}

}  // namespace

bool RecoveryRecord::has_replaced(const std::string& key) const {
  return std::ranges::count(replaced, key) > 0;
}

std::string RecoveryRecord::encode() const { return encode_json(*this); }

std::optional<RecoveryRecord> RecoveryRecord::decode(std::string_view text) {
  RecoveryRecord record;
  if (!decode_json(text, record)) return std::nullopt;
  return record;
}

std::string KitItem::encode() const { return encode_json(*this); }

std::optional<KitItem> KitItem::decode(std::string_view text) {
  KitItem item;
  if (!decode_json(text, item)) return std::nullopt;
  return item;
}

bool RecoveryKit::has(std::string_view id) const {
  const auto found = std::ranges::lower_bound(items, std::string{id}, {}, &KitItem::id);
  return found != items.end() && found->id == id;
}

bool RecoveryKit::has_authority(const std::string& ca_pem) const {
  return std::ranges::any_of(items, [&ca_pem](const KitItem& item) {
    return !item.certificate.empty() &&
           (ca_pem.starts_with(item.certificate) || crypto::is_signed_by(ca_pem, item.certificate));
  });
}

void RecoveryKit::add(KitItem item) {
  const auto place = std::ranges::lower_bound(items, item.id, {}, &KitItem::id);
  if (place == items.end() || place->id != item.id) items.insert(place, std::move(item));
}

void RecoveryKit::merge(const RecoveryKit& other) {
  if (std::tie(other.record.generation, other.record.public_key) >
      std::tie(record.generation, record.public_key)) {
    if (other.record.public_key != record.public_key) items.clear();
    record = other.record;
  }
  if (other.record.public_key != record.public_key) return;
  for (const KitItem& item : other.items) add(item);
}

void RecoveryKit::add_setting(std::string_view name, std::string_view value) {
  using meta::settings::kRecoveryItemName;
  if (name == meta::settings::kRecoveryRecordName) {
    record = RecoveryRecord::decode(value).value_or(RecoveryRecord{});
  } else if (exists() && name.starts_with(kRecoveryItemName) &&
             name.substr(kRecoveryItemName.size()).starts_with(record.public_key)) {
    if (auto item = KitItem::decode(value)) add(*std::move(item));
  }
}

std::string encode_kit(const RecoveryKit& kit) {
  return crypto::with_checksum(kKitFormat, encode_json(kit));
}

Result<RecoveryKit> decode_kit(std::string_view text) {
  PREDA_TRY(const std::string body, crypto::checked_body(kKitFormat, text));
  RecoveryKit kit;
  if (!decode_json(body, kit) || !std::ranges::is_sorted(kit.items, {}, &KitItem::id))
    return make_error(ErrorCode::Corruption, "the recovery kit is invalid");
  return kit;
}

Result<KitItem> wrap_entry(const RecoveryRecord& record, const KeyringEntry& entry) {
  return wrap_item(record, {.id = entry.id, .name = entry.name}, entry.key);
}

Result<KitItem> wrap_authority(const RecoveryRecord& record,
                               const crypto::CertificateAuthority& authority) {
  const std::vector<std::string> all = crypto::split_certificates(authority.cert_pem());
  KitItem item{.certificate = all.size() > 1 ? all.front() : authority.cert_pem()};
  const std::string hash = digest::sha256(authority.key_pem());
  item.id = "ca-" + to_hex(as_bytes(hash).first(16));
  return wrap_item(record, std::move(item), crypto::Secret{authority.key_pem()});
}

Result<void> check_secret(const RecoveryKit& kit, const crypto::RecoveryKey& key) {
  if (key.public_key() == kit.record.public_key) return {};
  const std::optional<ClusterId> cluster = cluster_of_kit(kit);
  const char* problem =
      "this is not the secret of this cluster: it is mistyped, or belongs to another cluster";
  if (kit.record.has_replaced(key.public_key())) {
    problem = "this recovery secret was replaced. Use the current one";
  } else if (cluster && key.is_for_other_cluster(*cluster)) {
    problem = "this recovery secret belongs to another cluster";
  } else if (!kit.exists()) {
    problem = "no recovery secret had been confirmed when these keys were stored";
  } else if (key.is_generated()) {
    problem =
        "this recovery secret had not been confirmed when these keys were stored. Use the secret "
        "that was current then";
  }
  return make_error(ErrorCode::InvalidArgument, problem);
}

Result<OpenKit> open_kit(const RecoveryKit& kit, const crypto::RecoveryKey& key) {
  PREDA_CHECK(check_secret(kit, key));
  std::multimap<std::int64_t, const KitItem*> by_age;
  for (const KitItem& item : kit.items) by_age.emplace(item.added_ms, &item);
  OpenKit opened;
  opened.keys.cluster = cluster_of_kit(kit);
  for (const auto& [added_ms, item] : by_age) {
    const auto plain = key.unwrap(item->wrapped, context_of_item(kit.record, *item));
    if (!plain || !add_opened_item(*item, *plain, opened)) opened.damaged_ids.push_back(item->id);
  }
  return opened;
}

}  // namespace predastore::kms
