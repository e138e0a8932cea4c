#include "standby/mirror/identity_plan.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "access/bucket/standby_access.h"
#include "access/identity/record.h"
#include "access/rules/lists.h"
#include "access/rules/revoked_secrets.h"
#include "access/rules/validation.h"
#include "base/utf8.h"
#include "standby/mirror/responses.h"

namespace predastore::standby {
namespace {

using access::Entity;
using meta::pb::AccessRecord;
namespace access_records = meta::access_records;

constexpr std::size_t kMirroredRecordMaxBytes = std::size_t{4} << 20;
constexpr std::size_t kMirroredTextMaxBytes = 1024;

// A record refers only to records of a lower rank.
int rank_of(const AccessRecord& record) {
  if (record.has_key()) return 4;
  if (!record.has_entity()) return 0;
  if (record.entity().kind() == Entity::POLICY) return 1;
  return record.entity().kind() == Entity::GROUP ? 2 : 3;
}

const std::string& account_of(const AccessRecord& record) {
  if (record.has_account()) return record.account().id();
  return record.has_key() ? record.key().account() : record.entity().account();
}

std::string encode_access_record(AccessRecord record, bool is_mirrored) {
  if (record.has_account()) record.mutable_account()->set_is_mirrored(is_mirrored);
  if (record.has_entity()) record.mutable_entity()->set_is_mirrored(is_mirrored);
  if (record.has_key()) record.mutable_key()->set_is_mirrored(is_mirrored);
  if (record.has_revoked()) record.mutable_revoked()->set_is_mirrored(is_mirrored);
  return record.SerializeAsString();
}

bool is_user_record(const AccessRecord& record) {
  return record.has_entity() && record.entity().kind() == Entity::USER;
}

bool is_disabled_owner(const AccessRecord& record) {
  return record.account().is_disabled() || record.entity().is_disabled();
}

// False for records other than keys, users and accounts.
bool is_enabled_identity(const AccessRecord& record) {
  if (record.has_account() || is_user_record(record)) return !is_disabled_owner(record);
  return record.key().is_enabled();
}

// Empty if it is missing or malformed.
AccessRecord source_record(const NamedValues& source, const std::string& name) {
  const auto found = source.find(name);
  AccessRecord record;
  if (found == source.end() || found->second.size() > kMirroredRecordMaxBytes ||
      !record.ParseFromString(found->second) || access_records::name_of(record) != name)
    record.Clear();
  return record;
}

bool is_well_formed(AccessRecord record) {
  // A field of a newer release may restrict the identity.
  const std::size_t size_bytes = record.ByteSizeLong();
  record.DiscardUnknownFields();
  if (record.ByteSizeLong() != size_bytes) return false;
  const auto is_name = [](const std::string& text) {
    return !text.empty() && access::check_text("name", text, kMirroredTextMaxBytes);
  };
  if (record.has_revoked())
    return is_name(record.revoked().key()) &&
           record.revoked().secret().size() == access_records::kRevokedSecretBytes;
  if (!is_account_id(account_of(record))) return false;
  const meta::pb::KeyOrigin& origin = record.key().origin();
  if (!is_utf8(origin.creator()) || !std::ranges::all_of(origin.sources(), is_name)) return false;
  if (record.has_account())
    return access::NameRule{}.accepts(record.account().name()) &&
           access::NameRule{}.accepts(record.account().canonical_id());
  if (record.has_key()) return is_name(record.key().id()) && is_utf8(record.key().description());
  const Entity& entity = record.entity();
  const meta::pb::SignOn& sign_on = entity.sign_on();
  for (const std::string& text :
       {entity.sso_group(), entity.person().subject(), sign_on.client_id(), sign_on.display_name(),
        sign_on.scopes(), sign_on.claim(), sign_on.minio_issuer()}) {
    if (!is_utf8(text)) return false;
  }
  return Entity::Kind_IsValid(entity.kind()) && is_name(entity.id()) && is_name(entity.name()) &&
         is_utf8(entity.path()) && is_utf8(entity.description());
}

std::vector<const access::Record*> mirrored_by_rank(const access::AccessState& local) {
  std::vector<const access::Record*> records = local.list("");
  std::erase_if(records, [](const access::Record* record) { return !record->is_mirrored(); });
  std::ranges::stable_sort(records, {},
                           [](const access::Record* record) { return rank_of(record->stored); });
  return records;
}

// What the source has done to an enabled key. Empty if its secret is still as valid.
std::string describe_revocation(const meta::pb::AccessKey& key, const AccessRecord& latest) {
  if (!latest.has_key()) return "removed it";
  if (latest.key().secret() != key.secret()) return "replaced its secret";
  if (!latest.key().is_enabled()) return "disabled it";
  const std::int64_t expires_ms = latest.key().expires_ms();
  if (expires_ms != 0 && (key.expires_ms() == 0 || expires_ms < key.expires_ms()))
    return "shortened its lifetime";
  return {};
}

bool differs_only_in_sign_in_time(AccessRecord record, const AccessRecord& other) {
  if (!record.entity().has_person()) return false;
  meta::pb::Person& person = *record.mutable_entity()->mutable_person();
  person.set_verified_ms(other.entity().person().verified_ms());
  person.set_token_issued_ms(other.entity().person().token_issued_ms());
  return record.SerializeAsString() == other.SerializeAsString();
}

class MirroringPlanner {
 public:
  MirroringPlanner(const access::AccessState& local, std::set<std::string> bucket_owners)
      : local_(local), used_accounts_(std::move(bucket_owners)) {
    for (const access::Record* record : local.list("")) {
      if (!record->is_mirrored()) used_accounts_.insert(account_of(record->stored));
    }
    for (const access::Record* record : local.list(access_records::kAccounts)) {
      if (used_accounts_.contains(record->account.id)) reserve_names(record->stored.account());
    }
    for (const access::RecordPtr& policy : access::aws_policies())
      entities_[policy->entity().id()] = &policy->entity();
  }

  IdentityPlan run(const NamedValues& source) {
    std::vector<AccessRecord> records;
    for (const auto& [name, value] : source) {
      if (name == access_records::kOptions) continue;
      AccessRecord record = source_record(source, name);
      if (is_well_formed(record))
        records.push_back(std::move(record));
      else
        note(name,
             "not copied: it is invalid, or the source has a newer release. Upgrade this "
             "cluster first");
    }
    std::ranges::stable_sort(records, {}, rank_of);
    for (AccessRecord& record : records) {
      const std::string name = access_records::name_of(record);
      const access::Record* existing = local_.find(name);
      if (existing != nullptr && !existing->is_mirrored())
        keep_local(*existing, record);
      else if (record.has_account() ? accept_account(name, record) : accept(name, record))
        write(name, record, existing);
    }
    erase_others();
    return std::move(plan_);
  }

 private:
  void keep_local(const access::Record& existing, const AccessRecord& record) {
    if (record.has_revoked()) return;
    if (record.has_account()) {
      if (!record.account().is_disabled()) accounts_.insert(account_of(record));
      return;
    }
    if (record.has_entity() &&
        encode_access_record(record, false) == existing.stored.SerializeAsString())
      entities_[record.entity().id()] = &existing.entity();
    note(existing.name, kNotFollowedNote);
  }

  bool accept_account(const std::string& name, AccessRecord& record) {
    meta::pb::Account& account = *record.mutable_account();
    const auto is_taken = [&](const std::string& text) {
      const auto found = account_names_.find(text);
      return found != account_names_.end() && found->second != account.id();
    };
    if (is_taken(account.id()) || is_taken(account.canonical_id())) {
      note(name, "not copied: another account here has its id as a name, or its canonical id");
      return false;
    }
    if (is_taken(account.name())) {
      note(name, "is named by its id, because another account here is named " + account.name());
      account.set_name(account.id());
    }
    reserve_names(account);
    accounts_.insert(account.id());
    return true;
  }

  // An identity that lacks one of its policies could lack a Deny, so it is left out.
  bool accept(const std::string& name, const AccessRecord& record) {
    if (record.has_revoked()) return true;
    const Entity& entity = record.entity();
    const auto has = [&](Entity::Kind kind, const std::string& id) {
      const auto found = entities_.find(id);
      return found != entities_.end() && found->second->kind() == kind &&
             (found->second->account() == account_of(record) ||
              found->second->account() == access::kAwsAccount);
    };
    const auto has_policy = [&](const std::string& id) { return has(Entity::POLICY, id); };
    const auto has_group = [&](const std::string& id) { return has(Entity::GROUP, id); };
    const bool is_complete =
        accounts_.contains(account_of(record)) &&
        (record.key().user().empty() || has(Entity::USER, record.key().user())) &&
        (entity.boundary().empty() || has_policy(entity.boundary())) &&
        std::ranges::all_of(entity.attached_policies(), has_policy) &&
        std::ranges::all_of(entity.groups(), has_group);
    if (!is_complete) {
      note(name, "not copied: its account, its user, a group or a policy is not");
      return false;
    }
    if (!record.has_entity()) return true;
    const access::Record* same_id = local_.find_by_id(entity.id());
    if ((same_id == nullptr || same_id->is_mirrored()) &&
        entities_.emplace(entity.id(), &entity).second)
      return true;
    note(name, "not copied: another identity here has its unique id. Remove that one");
    return false;
  }

  void write(const std::string& name, const AccessRecord& record, const access::Record* existing) {
    kept_.insert(name);
    std::string value = encode_access_record(record, true);
    if (existing == nullptr || existing->stored.SerializeAsString() != value)
      plan_.rows.emplace_back(name, std::move(value));
  }

  void erase_others() {
    std::vector<const access::Record*> records = mirrored_by_rank(local_);
    std::ranges::reverse(records);
    for (const access::Record* record : records) {
      const bool is_used =
          record->stored.has_account() && used_accounts_.contains(record->account.id);
      if (!is_used && !kept_.contains(record->name)) plan_.rows.emplace_back(record->name, "");
    }
  }

  void reserve_names(const meta::pb::Account& account) {
    for (const std::string& text : {account.id(), account.name(), account.canonical_id()})
      account_names_.emplace(text, account.id());
  }
  void note(std::string name, std::string detail) {
    plan_.notes.push_back({"", std::move(name), std::move(detail)});
  }

  const access::AccessState& local_;
  std::set<std::string> used_accounts_;  // they own a bucket or a local record
  NamedValues account_names_;            // the id for every text that selects an account
  // By id: what a mirrored record may refer to.
  std::set<std::string> accounts_;
  std::map<std::string, const Entity*> entities_;
  std::set<std::string> kept_;
  IdentityPlan plan_;
};

}  // namespace

IdentityPlan plan_mirroring(const access::AccessState& local, const NamedValues& source,
                            const std::set<std::string>& bucket_owners) {
  return MirroringPlanner{local, bucket_owners}.run(source);
}

IdentityPlan plan_adoption(const access::AccessState& local, const NamedValues& source) {
  IdentityPlan plan;
  const auto write = [&](const AccessRecord& record) {
    std::string name = access_records::name_of(record);
    std::string value = encode_access_record(record, false);
    if (local.find(name)->stored.SerializeAsString() != value)
      plan.rows.emplace_back(std::move(name), std::move(value));
  };
  const std::string options_name{access_records::kOptions};
  AccessRecord options = local.find(options_name)->stored;
  const AccessRecord theirs = source_record(source, options_name);
  // Only the source knows whether its list is complete. A policy that was skipped here still is.
  const access::Strings skipped_here = options.options().skipped_policies().names();
  if (theirs.has_options()) options.mutable_options()->clear_skipped_policies();
  options.mutable_options()->MergeFrom(theirs.options());
  for (const std::string& name : skipped_here)
    access::add_unique(*options.mutable_options()->mutable_skipped_policies()->mutable_names(),
                       name);
  options.mutable_options()->set_first_account(local.first_account().id);
  options.DiscardUnknownFields();
  write(options);

  const std::string first_name = std::string{access_records::kAccounts} + local.first_account().id;
  AccessRecord first = local.find(first_name)->stored;
  if (first.account().public_access_block().empty())
    first.mutable_account()->set_public_access_block(
        source_record(source, first_name).account().public_access_block());
  if (first.account().quota_bytes() == 0)
    first.mutable_account()->set_quota_bytes(
        source_record(source, first_name).account().quota_bytes());
  write(first);

  for (const access::Record* record : mirrored_by_rank(local)) {
    AccessRecord adopted = record->stored;
    if (adopted.has_key() && adopted.key().user().empty() &&
        adopted.key().account() == local.first_account().id && record->document != nullptr &&
        access::names_standby_action(*record->document))
      adopted.mutable_key()->set_is_enabled(false);
    write(adopted);
  }
  return plan;
}

IdentityPlan plan_demotion(const access::AccessState& local, const std::string& root_key,
                           std::int64_t started_ms) {
  IdentityPlan plan;
  for (const access::Record* record : local.list("")) {
    const AccessRecord& stored = record->stored;
    const meta::pb::AccessKey& key = stored.key();
    const bool is_first = account_of(stored) == local.first_account().id;
    const bool is_own_key =
        is_first && key.user().empty() && (key.id() == root_key || key.created_ms() > started_ms);
    const bool follows = (stored.has_key() && !is_own_key) || (stored.has_account() && !is_first) ||
                         (stored.has_entity() && is_account_id(account_of(stored)));
    if (follows && !record->is_mirrored())
      plan.rows.emplace_back(record->name, encode_access_record(stored, true));
  }
  return plan;
}

void note_shared_key(const access::AccessState& local, const NamedValues& source,
                     const std::string& id, MirrorNotes& notes) {
  const access::Record* own = local.find(std::string{access_records::kKeys} + id);
  if (own == nullptr || own->is_mirrored()) return;
  std::erase_if(notes, [own](const MirrorNote& note) { return note.subject == own->name; });
  const AccessRecord theirs = source_record(source, own->name);
  if (!own->key().is_enabled() && !theirs.key().is_enabled()) return;
  if (!describe_revocation(own->key(), theirs).empty() ||
      theirs.key().policy() != own->key().policy())
    notes.push_back({"", own->name, kNotFollowedNote});
}

// The result keeps the time of the local sign-in, so that the next call finds the difference again.
std::vector<std::string> keep_grants_lost(const access::AccessState& local, NamedValues& source) {
  std::vector<std::string> names;
  const std::string users = access_records::entity_name(Entity::USER, local.first_account().id, "");
  for (auto& [name, value] : source) {
    if (!name.starts_with(users)) continue;
    AccessRecord record = source_record(source, name);
    const Entity theirs = record.entity();
    const access::Record* own = local.find_by_id(theirs.id());
    if (own == nullptr || !own->is_mirrored() || theirs.person().epoch() == 0) continue;
    const meta::pb::Person& later = own->entity().person();
    if (later.token_issued_ms() <= theirs.person().token_issued_ms()) continue;
    Entity& user = *record.mutable_entity();
    for (const std::string& id : theirs.groups()) {
      const access::Record* group = local.find_by_id(id);
      if (group != nullptr && !group->entity().sso_group().empty() &&
          !access::contains(own->entity().groups(), id))
        access::erase_value(*user.mutable_groups(), id);
    }
    for (const std::string& id : theirs.person().policies()) {
      if (access::contains(own->entity().attached_policies(), id)) continue;
      access::erase_value(*user.mutable_attached_policies(), id);
      access::erase_value(*user.mutable_person()->mutable_policies(), id);
    }
    if (later.epoch() == 0) user.mutable_person()->set_epoch(0);
    if (user.SerializeAsString() == theirs.SerializeAsString()) continue;
    user.mutable_person()->set_token_issued_ms(later.token_issued_ms());
    value = record.SerializeAsString();
    if (!theirs.is_disabled()) names.push_back(name);
  }
  return names;
}

NamedValues find_disabled_keys(const access::AccessState& local, const NamedValues& installed,
                               NamedValues known) {
  for (const access::Record* record : local.list("")) {
    if (!record->is_mirrored() || is_enabled_identity(record->stored))
      known.erase(record->name);
    else if (is_enabled_identity(source_record(installed, record->name)))
      known.emplace(record->name, "1");
  }
  return known;
}

NamedValues find_revoked_keys(const access::AccessState& local, const NamedValues& source,
                              const Succession& succession, const Demotion& demotion) {
  NamedValues revoked;
  for (const auto& [name, value] : source) {
    const AccessRecord record = source_record(source, name);
    const meta::pb::AccessKey& key = record.key();
    const access::Record* found = local.find(name);
    if (is_enabled_identity(record) && succession.demotion != demotion.id && found != nullptr &&
        is_disabled_owner(found->stored))
      revoked.emplace(name, "1");
    // The successor may have declared the key itself, and so have missed its revocation.
    if (key.is_enabled() && access::is_secret_revoked(local, {key.id(), key.secret()}))
      revoked.emplace(name, "1");
    if (!succession.has_identities) {
      if (is_enabled_identity(record) && found != nullptr && !is_enabled_identity(found->stored) &&
          found->key().secret() == key.secret())
        revoked.emplace(name, "1");
      continue;
    }
    // A demoted cluster can change only its root keys.
    if (!key.is_enabled() || (succession.demotion == demotion.id && !key.user().empty())) continue;
    const AccessRecord own = found != nullptr ? found->stored : AccessRecord{};
    const bool is_new = own.key().secret() != key.secret() &&
                        (key.changed_ms() >= succession.promoted_ms ||
                         (own.has_key() && key.changed_ms() > own.key().changed_ms()) ||
                         std::ranges::count(succession.own_keys, key.id()) > 0);
    if (!is_new && !describe_revocation(key, own).empty()) revoked.emplace(name, "1");
  }
  return revoked;
}

void disable_keys(const NamedValues& names, NamedValues& source, MirrorNotes& notes,
                  const DisabledNotes& texts) {
  for (const auto& [name, unused] : names) {
    AccessRecord record = source_record(source, name);
    if (!is_enabled_identity(record)) continue;
    if (record.has_account()) record.mutable_account()->set_is_disabled(true);
    if (record.has_entity()) record.mutable_entity()->set_is_disabled(true);
    if (record.has_key()) record.mutable_key()->set_is_enabled(false);
    source[name] = record.SerializeAsString();
    const char* owner_note = record.has_entity() ? texts.user : texts.account;
    notes.push_back({"", name, record.has_key() ? texts.key : owner_note});
  }
}

// Only the operator knows whether a key has leaked, or an attacker has revoked it.
void disable_revoked_keys(const NamedValues& latest, NamedValues& rewound, MirrorNotes& notes) {
  NamedValues owners;
  std::set<std::string> user_ids;  // a user can have had another name
  for (const auto& [name, value] : latest) {
    if (name.starts_with(access_records::kRevokedSecrets)) rewound.emplace(name, value);
    const AccessRecord record = source_record(latest, name);
    if (record.account().is_disabled()) owners.emplace(name, "1");
    if (record.entity().is_disabled()) user_ids.insert(record.entity().id());
  }
  for (const auto& [name, value] : rewound) {
    if (!user_ids.empty() && user_ids.contains(source_record(rewound, name).entity().id()))
      owners.emplace(name, "1");
  }
  disable_keys(owners, rewound, notes, {});
  for (auto& [name, value] : rewound) {
    AccessRecord record = source_record(rewound, name);
    if (!record.key().is_enabled()) continue;
    const std::string revocation = describe_revocation(record.key(), source_record(latest, name));
    if (revocation.empty()) continue;
    record.mutable_key()->set_is_enabled(false);
    value = record.SerializeAsString();
    notes.push_back({"", name,
                     "was disabled by the rewind, because the source later " + revocation +
                         ". Unless it has leaked, run `predastore key enable` to use it"});
  }
}

void note_restored_identities(const NamedValues& latest, const NamedValues& rewound,
                              MirrorNotes& notes) {
  for (const auto& [name, value] : rewound) {
    const auto later = latest.find(name);
    const bool is_removed = later == latest.end();
    if (!is_removed && later->second == value) continue;
    const AccessRecord record = source_record(rewound, name);
    if (is_removed && record.entity().is_implicit()) continue;  // its key has a note
    if (differs_only_in_sign_in_time(record, source_record(latest, name))) continue;
    const bool is_reenabled = record.has_account() && !record.account().is_disabled() &&
                              source_record(latest, name).account().is_disabled();
    if (record.has_entity() || record.key().is_enabled() || is_reenabled)
      notes.push_back({"", name,
                       "is restored, although the source later changed or removed it. Check its "
                       "permissions"});
  }
}

IdentityChange classify_change(const NamedValues& before, const NamedValues& after) {
  const auto may_exceed = [](const NamedValues& records, const NamedValues& others) {
    MirrorNotes notes;
    note_restored_identities(others, records, notes);
    return !notes.empty();
  };
  NamedValues rewound = before;
  MirrorNotes unused;
  disable_revoked_keys(after, rewound, unused);
  return {may_exceed(after, before), may_exceed(before, after), may_exceed(rewound, after)};
}

std::map<std::string, NamedValues> group_by_account(const NamedValues& source,
                                                    const std::string& first_account) {
  std::map<std::string, NamedValues> groups{{first_account, {}}};
  for (const auto& [name, value] : source) {
    const AccessRecord record = source_record(source, name);
    groups[is_account_id(account_of(record)) ? account_of(record) : first_account][name] = value;
  }
  return groups;
}

}  // namespace predastore::standby
