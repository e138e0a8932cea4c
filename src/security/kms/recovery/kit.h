#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "crypto/certificates.h"
#include "crypto/recovery_secret.h"
#include "kms/keyring_file.h"

// A recovery kit has the keys of a cluster, wrapped for its recovery secret. See
// docs/internals/formats/recovery_kit.md.
namespace predastore::kms {

// Next to the configuration, and in metadata/node of each drive.
inline constexpr const char* kKitFile = "recovery.kit";
inline constexpr std::size_t kKitMaxBytes = 4 << 20;

struct RecoveryRecord {
  std::string cluster{};                // hexadecimal
  std::string public_key{};             // empty: no secret was confirmed
  std::int64_t generation = 0;          // the time of the confirmation in ms, but always rising
  std::vector<std::string> replaced{};  // public keys
  // The file on a node's own disk that is the only known copy of the secret. From level 24.
  std::optional<std::string> local_file{};

  bool has_replaced(const std::string& key) const;
  std::string encode() const;
  static std::optional<RecoveryRecord> decode(std::string_view text);
};
BOOST_DESCRIBE_STRUCT(RecoveryRecord, (), (cluster, public_key, generation, replaced, local_file))

// A master key, a sealing key, or the key of a CA.
struct KitItem {
  std::string id{};
  std::string name{};         // in the keyring; empty for a CA
  std::string certificate{};  // of a CA
  std::int64_t added_ms = 0;
  std::string wrapped{};

  std::string encode() const;
  static std::optional<KitItem> decode(std::string_view text);
};
BOOST_DESCRIBE_STRUCT(KitItem, (), (id, name, certificate, added_ms, wrapped))

struct RecoveryKit {
  RecoveryRecord record{};
  std::vector<KitItem> items{};  // sorted by id

  bool exists() const { return !record.public_key.empty(); }
  // Until then, nothing may depend on the secret, and the drives keep their keys as they are.
  bool is_secret_saved() const { return exists() && !record.local_file.has_value(); }
  bool has(std::string_view id) const;
  bool has_authority(const std::string& ca_pem) const;  // the first CA of that file
  void add(KitItem item);                               // unless it has the id
  // The later secret wins. The items of one secret are united.
  void merge(const RecoveryKit& other);
  // Takes all settings of a backup in the order of their names, and ignores unrelated ones.
  void add_setting(std::string_view name, std::string_view value);
};
BOOST_DESCRIBE_STRUCT(RecoveryKit, (), (record, items))

std::string encode_kit(const RecoveryKit& kit);
Result<RecoveryKit> decode_kit(std::string_view text);  // Corruption

Result<KitItem> wrap_entry(const RecoveryRecord& record, const KeyringEntry& entry);
Result<KitItem> wrap_authority(const RecoveryRecord& record,
                               const crypto::CertificateAuthority& authority);

struct OpenKit {
  Keyring keys{};                                           // master keys and sealing keys
  std::vector<crypto::CertificateAuthority> authorities{};  // newest first
  std::vector<std::string> damaged_ids{};
};

// InvalidArgument, with a separate message for each kind of wrong secret.
Result<void> check_secret(const RecoveryKit& kit, const crypto::RecoveryKey& key);
// Also checks the secret, each key against its id, and each CA against its certificate.
Result<OpenKit> open_kit(const RecoveryKit& kit, const crypto::RecoveryKey& key);

}  // namespace predastore::kms
