#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "kms/key_records.h"
#include "model/ids.h"

namespace predastore::kms {

struct VersionName {
  std::string key;
  std::uint32_t version = 0;
  friend auto operator<=>(const VersionName&, const VersionName&) = default;
};
BOOST_DESCRIBE_STRUCT(VersionName, (), (key, version))

// What one node reports about its keys. Sent between nodes as JSON.
struct KeyringStatus {
  std::string path{};
  bool is_read_only = false;
  bool is_on_drive = false;                // a copy shares a file system with a drive
  std::vector<std::string> problems{};     // of the keyring file and its copies, as sentences
  std::string provider{};                  // the name of the external provider, if the node has one
  std::string provider_error{};            // of an external provider
  std::vector<std::string> usable_ids{};   // keys in memory
  std::vector<std::string> durable_ids{};  // keys that the node has stored
  std::vector<std::string> provider_warnings{};  // as sentences
  std::vector<std::string> unusable_versions{};  // of the external provider, as sentences
  std::vector<VersionName> lost_versions{};  // those for which it has rejected a valid ciphertext
  std::string access_error{};  // the provider is unreachable, or rejects the node's token
  std::string exposure{};      // why a single drive reveals keys
  bool trusts_several_cas = false;
};
BOOST_DESCRIBE_STRUCT(KeyringStatus, (),
                      (path, is_read_only, is_on_drive, problems, provider, provider_error,
                       usable_ids, durable_ids, provider_warnings, unusable_versions, lost_versions,
                       access_error, exposure, trusts_several_cas))

struct NodeKeys {
  NodeId node;
  std::string name;
  bool is_voter = false;
  bool is_up = false;  // false: the remaining members are empty
  KeyringStatus keyring{};
  // Keyring versions that are not retired, and that the node...
  std::vector<VersionName> missing{};     // does not have: requests that need them get 503
  std::vector<VersionName> not_stored{};  // has only in memory
};

struct KeyReport {
  std::vector<MasterKey> keys;  // by name
  std::vector<NodeKeys> nodes;
};

}  // namespace predastore::kms
