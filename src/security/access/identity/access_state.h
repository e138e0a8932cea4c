#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/feature_level.h"

namespace predastore::access {

struct Record;  // access/identity/record.h

struct Account {
  std::string id{};  // 12 digits
  std::string name{};
  std::string canonical_id{};
  std::string public_access_block{};  // S3's document; empty: none
  bool is_disabled = false;
  std::uint64_t quota_bytes = 0;  // of all its buckets; 0: unlimited
};

struct AccessOptions {
  bool are_new_buckets_open = false;  // ACLs enabled and no public access block
  bool has_minio_clients = false;
  bool has_minio_profile = false;  // docs/reference/minio.md

  // The profile includes the older option.
  bool serves_minio_clients() const { return has_minio_clients || has_minio_profile; }
};

// The identities of the cluster at one point in time. A published state is immutable, so any
// thread may read it. Copies share their records. Functions named find_* return null if not found.
class AccessState {
 public:
  FeatureLevel feature_level() const { return level_; }
  std::uint64_t generation() const { return generation_; }
  AccessOptions options() const;

  const Account& first_account() const;
  // Whether ListBuckets shows a caller without s3:ListAllMyBuckets the buckets that it may use.
  bool lists_own_buckets() const;
  // The id "root", which bucket records use as an owner, selects the first account.
  const Account* find_account(std::string_view id) const;
  const Account* find_account_by_canonical_id(std::string_view canonical_id) const;
  bool is_account_disabled(std::string_view id) const {
    const Account* account = find_account(id);
    return account != nullptr && account->is_disabled;
  }
  // The unique id of the user or role with this ARN.
  std::optional<std::string> principal_id(std::string_view arn) const;

  // Record names are defined in meta/access_records.h.
  const Record* find(std::string_view name) const;
  std::vector<const Record*> list(std::string_view name_prefix) const;  // sorted by name
  // These find entities, including the managed policies that AWS defines.
  const Record* find_by_id(std::string_view id) const;
  const Record* find_by_arn(std::string_view arn) const;

  void set_version(FeatureLevel level, std::uint64_t generation) {
    level_ = level;
    generation_ = generation;
  }
  void put(std::shared_ptr<const Record> record);
  void erase(std::string_view name);

 private:
  FeatureLevel level_ = feature::kBase;
  std::uint64_t generation_ = 0;
  // The keys point into the records.
  std::map<std::string_view, std::shared_ptr<const Record>> records_;
  std::map<std::string_view, const Record*> entities_;   // by id
  std::map<std::string_view, const Account*> accounts_;  // by id
  const Record* options_ = nullptr;
};

using AccessStatePtr = std::shared_ptr<const AccessState>;

}  // namespace predastore::access
