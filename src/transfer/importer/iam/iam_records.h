#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/identity/transaction.h"
#include "importer/iam/iam_report.h"

namespace predastore::importer {

// The inline policy of a disabled group.
inline constexpr const char* kDisabledGroupPolicyName = "disabled-in-minio";
inline constexpr const char* kDenyEverythingPolicy =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]})";

// Chooses the names of one kind of entity. MinIO accepts any character, and distinguishes case.
class IamNames {
 public:
  explicit IamNames(access::Entity::Kind kind) : kind_(kind) {}

  void add(const std::string& name);
  // `name` if possible; otherwise its valid characters and a hash. Add all names first.
  std::string local_name(const std::string& name) const;
  access::Entity::Kind kind() const { return kind_; }

 private:
  access::Entity::Kind kind_;
  std::map<std::string, int> spellings_;  // by name in lower case
};

// Creates records in the first account of a transaction, unless they exist, and sets the outcome
// of their items.
class IamRecords {
 public:
  IamRecords(access::Transaction& transaction, std::vector<std::string> restored);

  // Call it for all keys first. A missing user counts as removed if one of its keys was revoked.
  void note_key(const std::string& id, std::string_view user);

  // An unsaved entity for `item`, whose local name it sets.
  access::Entity new_entity(const IamNames& names, IamItem& item) const;
  // Returns the entity's id, or nullopt if it conflicts or is skipped.
  std::optional<std::string> add_entity(access::Entity entity, IamItem& item);
  void add_key(access::pb::AccessKey key, IamItem& item);

  std::vector<access::pb::AccessRecord> take_created() { return std::move(created_); }

 private:
  // For an item that was removed. False if the operator wants it back.
  bool skip_unless_restored(IamItem& item) const;

  access::Transaction& transaction_;
  std::vector<std::string> restored_;
  std::set<std::string> users_with_revoked_keys_;
  std::string account_;
  std::map<access::Entity::Kind, std::ptrdiff_t> counts_;
  std::vector<access::pb::AccessRecord> created_;
};

void skip_item(IamItem& item, std::string reason);

}  // namespace predastore::importer
