#include "standby/mirror/local_identities.h"

#include <fmt/format.h>

#include <set>
#include <utility>
#include <vector>

#include "access/identity/record.h"
#include "access/rules/revoked_secrets.h"

namespace predastore::standby {
namespace {

class ReplacementPlanner {
 public:
  ReplacementPlanner(const access::AccessState& local, const NamedValues& source,
                     const std::string& root_key)
      : local_(local), source_(source), root_key_(root_key) {
    const access::Record* root = local.find(std::string{access::records::kKeys} + root_key);
    if (root != nullptr) root_user_ = root->key().user();
  }

  // Order of rows: no local record ever refers to a mirrored one.
  IdentityPlan run() {
    std::vector<const access::Record*> records = local_.list("");
    std::erase_if(records, [](const access::Record* record) { return record->is_mirrored(); });
    for (const access::Record* record : records) {
      if (record->stored.has_key() && is_replaced_key(*record))
        hand_over(*record);
      else if (record->key().is_enabled() && is_invalid_at_source(*record))
        disable(*record);
      if (!record->stored.has_entity() || is_replaced_entity(record)) continue;
      meta::pb::AccessRecord kept = record->stored;
      if (relink(*kept.mutable_entity()))
        plan_.rows.emplace_back(record->name, kept.SerializeAsString());
    }
    using access::Entity;
    for (const Entity::Kind kind :
         {Entity::USER, Entity::ROLE, Entity::PROVIDER, Entity::GROUP, Entity::POLICY}) {
      for (const access::Record* record : records) {
        if (is_replaced_entity(record) && record->entity().kind() == kind) hand_over(*record);
      }
    }
    return std::move(plan_);
  }

 private:
  bool is_replaced_entity(const access::Record* record) const {
    return record != nullptr && record->stored.has_entity() && !record->is_mirrored() &&
           record->entity().account() != access::kAwsAccount &&
           record->entity().id() != root_user_ && source_.contains(record->name);
  }

  bool is_replaced_key(const access::Record& record) const {
    const meta::pb::AccessKey& key = record.key();
    const bool is_root = key.user().empty() && key.account() == local_.first_account().id;
    if (is_root || key.id() == root_key_) return false;
    return source_.contains(record.name) || is_replaced_entity(local_.find_by_id(key.user())) ||
           is_revoked_at_source(key);
  }

  bool is_revoked_at_source(const meta::pb::AccessKey& key) const {
    const std::string prefix = fmt::format("{}{}/", access::records::kRevokedSecrets, key.id());
    for (auto each = source_.lower_bound(prefix);
         each != source_.end() && each->first.starts_with(prefix); ++each) {
      meta::pb::AccessRecord record;
      if (record.ParseFromString(each->second) &&
          record.revoked().secret().size() == access::records::kRevokedSecretBytes &&
          access::has_hash_of(record.revoked(), {key.id(), key.secret()}))
        return true;
    }
    return false;
  }

  // The secret must match, so that a source cannot lock out the operator by guessing a key's id.
  bool is_invalid_at_source(const access::Record& record) const {
    const auto found = source_.find(record.name);
    meta::pb::AccessRecord theirs;
    if (found != source_.end() && theirs.ParseFromString(found->second) &&
        theirs.key().secret() == record.key().secret())
      return !theirs.key().is_enabled();
    // A stopping standby passes only the revoked secrets, also those that were enabled again.
    return source_.contains(std::string{access::records::kAccounts} + record.key().account()) &&
           is_revoked_at_source(record.key());
  }

  void disable(const access::Record& record) {
    meta::pb::AccessRecord disabled = record.stored;
    disabled.mutable_key()->set_is_enabled(false);
    plan_.rows.emplace_back(record.name, disabled.SerializeAsString());
    plan_.notes.push_back({"", record.name, "disable"});
  }

  void hand_over(const access::Record& record) {
    meta::pb::AccessRecord marked = record.stored;
    if (marked.has_key())
      marked.mutable_key()->set_is_mirrored(true);
    else
      marked.mutable_entity()->set_is_mirrored(true);
    plan_.rows.emplace_back(record.name, marked.SerializeAsString());
    plan_.notes.push_back({"", record.name, source_.contains(record.name) ? "replace" : "remove"});
  }

  // Returns whether `entity` has changed. The recursion ends at policies, which refer to nothing.
  bool relink(access::Entity& entity) {
    std::vector<std::string*> ids{entity.mutable_boundary()};
    for (std::string& id : *entity.mutable_groups()) ids.push_back(&id);
    for (std::string& id : *entity.mutable_attached_policies()) ids.push_back(&id);
    bool has_changed = false;
    for (std::string* id : ids) {
      const access::Record* used = local_.find_by_id(*id);
      if (!is_replaced_entity(used)) continue;
      if (!copy_ids_.contains(*id)) add_copy(used->stored);
      *id = copy_ids_.at(*id);
      has_changed = true;
    }
    return has_changed;
  }

  void add_copy(meta::pb::AccessRecord record) {
    access::Entity& entity = *record.mutable_entity();
    std::string& id = copy_ids_[entity.id()] = entity.id();
    while (local_.find_by_id(id) != nullptr || !taken_.insert(id).second) id += 'L';
    entity.set_id(id);
    std::string name = access::records::name_of(record);
    while (local_.find(name) != nullptr || source_.contains(name) || !taken_.insert(name).second) {
      entity.mutable_name()->append("-local");
      name = access::records::name_of(record);
    }
    relink(entity);
    plan_.rows.emplace_back(std::move(name), record.SerializeAsString());
  }

  const access::AccessState& local_;
  const NamedValues& source_;
  const std::string& root_key_;
  std::string root_user_;        // the declared root key has one if it predates access control
  NamedValues copy_ids_;         // by the id of the original
  std::set<std::string> taken_;  // the ids and record names of the copies
  IdentityPlan plan_;
};

}  // namespace

IdentityPlan plan_replacement(const access::AccessState& local, const NamedValues& source,
                              const std::string& root_key) {
  return ReplacementPlanner{local, source, root_key}.run();
}

}  // namespace predastore::standby
