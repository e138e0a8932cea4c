#include "admin/access/key_access.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "access/bucket/decide.h"
#include "access/identity/credentials.h"
#include "access/policy/s3_actions.h"
#include "access/rules/key_users.h"
#include "access/rules/keys.h"
#include "admin/access/conditional_grants.h"
#include "admin/access/permissions.h"
#include "admin/route.h"
#include "env/blocking.h"
#include "replication/push/destination.h"

namespace predastore::admin {
namespace {

namespace policy = access::policy;

constexpr std::string_view kS3ResourcePrefix = "arn:aws:s3:::";
constexpr std::size_t kBucketReadsPerBatch = 64;  // they share one read barrier
constexpr std::size_t kKeyScopesMax = 200;
constexpr Duration kKeyAccessTimeout = 3s;  // for the reads, and again for the decisions

enum KeyRight : unsigned {
  kMayList = 1,
  kMayRead = 2,
  kMayUpload = 4,
  kMayDelete = 8,
  kMayReplicate = 16,
  kMayConfigure = 32,
};
constexpr unsigned kAllKeyRights = 63;

struct ProbedAction {
  std::string_view name;
  KeyRight right;
};
constexpr auto kProbedActions = std::to_array<ProbedAction>({
    {"s3:ListBucket", kMayList},
    {"s3:GetObject", kMayRead},
    {"s3:GetObjectVersion", kMayRead},
    {"s3:PutObject", kMayUpload},
    {"s3:DeleteObject", kMayDelete},
    {"s3:DeleteObjectVersion", kMayDelete},
    {"s3:ReplicateObject", kMayReplicate},
    {"s3:DeleteBucket", kMayConfigure},
    {"s3:PutBucketAcl", kMayConfigure},
    {"s3:PutBucketPolicy", kMayConfigure},
    {"s3:PutBucketVersioning", kMayConfigure},
    {"s3:PutLifecycleConfiguration", kMayConfigure},
    {"s3:PutReplicationConfiguration", kMayConfigure},
});

// The further actions that a summary's word stands for, by the start of their names. They include
// all that the option of the same name grants.
struct ImpliedActions {
  std::string_view start;
  unsigned rights;
};
constexpr auto kImpliedActions = std::to_array<ImpliedActions>({
    {"s3:GetObject", kMayRead},
    {"s3:ListBucket", kMayList},
    {"s3:Get", kMayRead | kMayList},  // with the bucket's settings, as in AmazonS3ReadOnlyAccess
    {"s3:List", kMayRead | kMayList},
    {"s3:ListBucketMultipartUploads", kMayUpload},
    {"s3:ListMultipartUploadParts", kMayUpload},
    {"s3:AbortMultipartUpload", kMayUpload},
    {"s3:PutObjectTagging", kMayUpload},
    {"s3:DeleteObjectTagging", kMayUpload},
    {"s3:CreateBucket", kMayUpload | kMayDelete},
    {"s3:Replicate", kMayReplicate},
    {"s3:GetReplicationConfiguration", kMayReplicate},
    {"s3:PutObjectVersionTagging", kMayReplicate},
    {"s3:DeleteObjectVersionTagging", kMayReplicate},
    {"s3:PutObjectRetention", kMayReplicate},
    {"s3:PutObjectLegalHold", kMayReplicate},
});
// Any right in a bucket stands for these.
constexpr auto kLookupActions =
    std::to_array<std::string_view>({"s3:GetBucketLocation", "s3:GetBucketVersioning",
                                     "s3:GetBucketObjectLockConfiguration", "s3:ListAllMyBuckets"});

bool is_implied(std::string_view action, unsigned rights) {
  return rights == kAllKeyRights ||
         std::ranges::any_of(kImpliedActions, [&](const ImpliedActions& each) {
           return action.starts_with(each.start) && (rights & each.rights) == each.rights;
         });
}

struct UnprobedAction {
  std::string name;
  std::string folded;
};

const std::vector<UnprobedAction>& unprobed_actions() {
  static const std::vector<UnprobedAction> kActions = [] {
    std::vector<UnprobedAction> actions;
    for (const std::string& name : policy::s3_action_names()) {
      if (name.starts_with("s3:") &&
          std::ranges::count(kProbedActions, name, &ProbedAction::name) == 0)
        actions.push_back({name, policy::fold_case(name)});
    }
    return actions;
  }();
  return kActions;
}

// Both parts are names, or prefixes that end with an asterisk. In a request, that asterisk matches
// only the patterns that cover arbitrary names.
struct ProbedScope {
  std::string bucket;
  std::string objects;

  auto operator<=>(const ProbedScope&) const = default;
  bool contains(const ProbedScope& other) const {
    const auto covers = [](std::string_view outer, std::string_view inner) {
      return outer.ends_with('*') ? inner.starts_with(outer.substr(0, outer.size() - 1))
                                  : inner == outer;
    };
    return covers(bucket, other.bucket) && covers(objects, other.objects);
  }
};
using RightsByScope = std::map<ProbedScope, unsigned>;

bool names_principal(const policy::Statement& statement, std::string_view id) {
  return std::ranges::count(statement.principals.values, id, &policy::Principal::name) > 0;
}

bool is_general_denial(const policy::Statement& statement) {
  const auto is_general = [](const policy::Principal& each) {
    return each.type != policy::Principal::Type::unique_id;
  };
  return statement.is_deny && (statement.principals.is_negated ||
                               std::ranges::any_of(statement.principals.values, is_general));
}

// What a generated user has besides the permissions of its keys. Empty if there is nothing.
std::string find_user_restriction(const access::Entity& user, const BucketPolicies& buckets) {
  if (user.is_disabled()) return "is disabled";
  if (!user.groups().empty()) return "belongs to a group";
  if (user.requests_per_second() != 0 || user.bytes_per_second() != 0) return "has a rate limit";
  const std::string full_access = access::records::aws_policy_id("AmazonS3FullAccess");
  if (!user.boundary().empty() && user.boundary() != full_access)
    return "has a permissions boundary";
  const auto is_added = [](const auto& each) { return each.name() != access::kPermissionsPolicy; };
  if (std::ranges::any_of(user.inline_policies(), is_added) ||
      std::ranges::count(user.attached_policies(), full_access) < user.attached_policies_size())
    return "has further policies";
  const auto denies_user = [&user](const policy::Statement& each) {
    return each.is_deny && names_principal(each, user.id());
  };
  for (const access::BucketAccess* bucket : buckets.naming(user.id())) {
    if (std::ranges::any_of(bucket->bucket_policy->statements, denies_user))
      return "is denied access by the policy of bucket " + bucket->name;
  }
  for (const access::BucketAccess* bucket : buckets.denying()) {
    if (bucket->policy_text.contains(user.name()) || bucket->policy_text.contains(user.id()))
      return "is named in the policy of bucket " + bucket->name;
  }
  return {};
}

// Collects the scopes that an identity's policies mention, and decides its rights in each.
class KeyProbe {
 public:
  KeyProbe(const access::AccessState& state, const access::Identity& identity,
           const BucketPolicies& buckets)
      : state_(state), identity_(identity), buckets_(buckets) {
    if (identity.type == access::Identity::Type::root) {
      scopes_.insert({"*", "*"});
      for (const UnprobedAction& action : unprobed_actions()) other_actions_.insert(action.name);
    }
    for (const policy::PolicyPtr& each : identity.identity_policies) add_policy(each.get());
    add_policy(identity.boundary.get());
    add_policy(identity.key_policy.get());
    for (const access::BucketAccess* bucket : buckets.naming(identity.unique_id)) {
      for (const policy::Statement& statement : bucket->bucket_policy->statements) {
        if (names_principal(statement, identity.unique_id)) add_statement(statement);
      }
    }
    for (const access::BucketAccess* bucket : buckets.selecting()) {
      if (bucket->account(state) != identity.account.id) continue;
      for (const policy::Statement& statement : bucket->bucket_policy->statements) {
        if (!is_grant_by_attribute(statement)) continue;
        add_other_actions(statement);
        add_scopes(statement);
        if (statement.resources.is_negated) scopes_.insert({bucket->name, "*"});
      }
    }
  }

  // Without the scopes that add nothing to a wider one. `caller` has no further policies.
  RightsByScope rights_of(const access::Identity& caller) const {
    RightsByScope found;
    for (const ProbedScope& scope : scopes_) {
      const unsigned rights = decide_rights(caller, scope, buckets_.find(scope.bucket));
      if (rights != 0) found[scope] = rights;
    }
    RightsByScope kept = found;
    std::erase_if(kept, [&found](const auto& entry) {
      return std::ranges::any_of(found, [&entry](const auto& wider) {
        return wider.first != entry.first && wider.first.contains(entry.first) &&
               (entry.second & ~wider.second) == 0;
      });
    });
    return kept;
  }

  bool has_custom_rules(const RightsByScope& rights) const {
    const auto is_reached = [&](const access::BucketAccess* bucket) {
      return std::ranges::any_of(rights, [bucket](const auto& entry) {
        return entry.first.contains({bucket->name, entry.first.objects});
      });
    };
    const auto applies = [&](const access::BucketAccess* bucket) {
      return bucket->account(state_) == identity_.account.id && is_reached(bucket);
    };
    const auto allows_more = [&](const ProbedScope& scope) {
      const access::BucketAccess* permissive = buckets_.find_most_permissive(scope.bucket);
      if (permissive == nullptr) return has_other_use(scope, rights, buckets_.find(scope.bucket));
      return (decide_rights(identity_, scope, permissive) & ~shown_rights(scope, rights)) != 0 ||
             has_other_use(scope, rights, permissive);
    };
    return has_custom_rules_ || std::ranges::any_of(buckets_.denying(), applies) ||
           std::ranges::any_of(scopes_, allows_more);
  }

 private:
  void add_policy(const policy::Policy* document) {
    if (document == nullptr) return;
    for (const policy::Statement& statement : document->statements) add_statement(statement);
  }

  void add_statement(const policy::Statement& statement) {
    if (deletes_only_test_objects(statement)) return;
    const bool allows_other_action = !statement.is_deny && add_other_actions(statement);
    if (!allows_other_action && !concerns_probed_action(statement)) return;
    // The conditions of --read for a folder, and of --write for null versions.
    const auto is_of_grants = [](const policy::Condition& each) {
      return each.key == "s3:prefix" || each.key == "s3:versionid" ||
             each.key == "predastore:bucketversioning";
    };
    if (statement.is_deny || statement.resources.is_negated ||
        !std::ranges::all_of(statement.conditions, is_of_grants))
      has_custom_rules_ = true;
    if (!statement.is_deny) add_scopes(statement);
  }

  void add_scopes(const policy::Statement& statement) {
    if (statement.resources.is_negated) scopes_.insert({"*", "*"});
    for (const policy::Pattern& resource : statement.resources.values) {
      add_resource(resource);
      for (const policy::Condition& condition : statement.conditions) {
        if (condition.key == "s3:prefix") add_listed_folders(resource, condition);
      }
    }
  }

  void add_listed_folders(const policy::Pattern& bucket, const policy::Condition& condition) {
    const std::string_view arn = bucket.literal_prefix();
    if (!bucket.is_literal() || !arn.starts_with(kS3ResourcePrefix) ||
        arn.find('/') != std::string_view::npos)
      return;
    policy::MatchState match{identity_.context};
    for (const policy::Pattern& prefix : condition.patterns) {
      const std::optional<std::string> start = prefix.expanded_prefix(match);
      if (!start || !prefix.matches(*start + "*", match) || scopes_.size() >= kKeyScopesMax)
        has_custom_rules_ = true;
      else
        scopes_.insert({std::string{arn.substr(kS3ResourcePrefix.size())}, *start + "*"});
    }
  }

  bool concerns(const policy::Statement& statement, const std::string& folded_action) const {
    policy::MatchState match{identity_.context};
    const auto matches = [&](const policy::Pattern& each) {
      return each.matches(folded_action, match);
    };
    return std::ranges::any_of(statement.actions.values, matches) != statement.actions.is_negated;
  }

  bool concerns_probed_action(const policy::Statement& statement) const {
    return std::ranges::any_of(kProbedActions, [&](const ProbedAction& action) {
      return concerns(statement, policy::fold_case(action.name));
    });
  }

  // False if the statement has none.
  bool add_other_actions(const policy::Statement& statement) {
    bool is_found = false;
    for (const UnprobedAction& action : unprobed_actions()) {
      if (!concerns(statement, action.folded)) continue;
      other_actions_.insert(action.name);
      is_found = true;
    }
    return is_found;
  }

  // A part of --replicate.
  bool deletes_only_test_objects(const policy::Statement& statement) const {
    policy::MatchState match{identity_.context};
    const auto is_for_tests = [&match](const policy::Pattern& each) {
      const std::string start{each.literal_prefix()};
      return each.matches(start + std::string{push::kProbeKeyPrefix}, match) &&
             !each.matches(start + "*", match);
    };
    const auto& actions = statement.actions.values;
    return !statement.is_deny && !statement.actions.is_negated && !statement.resources.is_negated &&
           actions.size() == 1 && actions.front().literal_prefix() == "s3:deleteobjectversion" &&
           std::ranges::all_of(statement.resources.values, is_for_tests);
  }

  static unsigned shown_rights(const ProbedScope& scope, const RightsByScope& rights) {
    unsigned shown = 0;
    for (const auto& [other, allowed] : rights) {
      if (other.contains(scope)) shown |= allowed;
    }
    return shown;
  }

  // Whether the scope allows an action that `rights` do not stand for, such as s3:PutObjectAcl.
  bool has_other_use(const ProbedScope& scope, const RightsByScope& rights,
                     const access::BucketAccess* stored) const {
    const unsigned shown = shown_rights(scope, rights);
    const bool has_right_in_bucket = std::ranges::any_of(rights, [&scope](const auto& entry) {
      const ProbedScope& other = entry.first;
      return other.contains({scope.bucket, other.objects}) ||
             scope.contains({other.bucket, scope.objects});
    });
    const access::BucketAccess future = future_bucket(identity_, scope);
    const access::BucketAccess& bucket = stored != nullptr ? *stored : future;
    const policy::MapContext no_keys;
    const PermissionProbe probe{state_, identity_, no_keys};
    const std::string_view objects = scope.objects;
    return std::ranges::any_of(other_actions_, [&](std::string_view action) {
      if (is_implied(action, shown)) return false;
      if (has_right_in_bucket && std::ranges::count(kLookupActions, action) > 0) return false;
      if (policy::applies_to_objects(action)) return probe.may_on_object(action, bucket, objects);
      return objects.ends_with('*') &&
             probe.may_list_all(action, bucket, objects.substr(0, objects.size() - 1));
    });
  }

  static access::BucketAccess future_bucket(const access::Identity& caller,
                                            const ProbedScope& scope) {
    return {.name = scope.bucket, .owner = caller.account.id, .is_standby = caller.is_mirrored};
  }

  void add_resource(const policy::Pattern& resource) {
    policy::MatchState match{identity_.context};
    const std::optional<std::string> start = resource.expanded_prefix(match);
    if (!start) {  // a variable that only a request or a session supplies
      has_custom_rules_ = true;
      return;
    }
    if (!start->starts_with(kS3ResourcePrefix) && !kS3ResourcePrefix.starts_with(*start)) return;
    const std::string path = start->substr(std::min(start->size(), kS3ResourcePrefix.size()));
    const std::size_t slash = path.find('/');
    const auto matches = [&](const std::string& text) {
      return resource.matches(std::string{kS3ResourcePrefix} + text, match);
    };
    const bool is_open =
        matches(path + "*") || (slash == std::string::npos && matches(path + "*/*"));
    if ((!is_open && !matches(path)) || scopes_.size() >= kKeyScopesMax) {
      has_custom_rules_ = true;
      return;
    }
    const std::string text = is_open ? path + "*" : path;
    if (slash == std::string::npos)
      scopes_.insert({text, "*"});
    else
      scopes_.insert({text.substr(0, slash), text.substr(slash + 1)});
  }

  // `stored` is the scope's bucket, or null if that does not exist.
  unsigned decide_rights(const access::Identity& caller, const ProbedScope& scope,
                         const access::BucketAccess* stored) const {
    const access::BucketAccess future = future_bucket(caller, scope);
    const access::BucketAccess& bucket = stored != nullptr ? *stored : future;
    const policy::MapContext no_keys;
    const PermissionProbe probe{state_, caller, no_keys};
    const std::string_view objects = scope.objects;
    unsigned rights = 0;
    for (const auto& [action, right] : kProbedActions) {
      if ((rights & right) != 0) continue;
      bool is_allowed = false;
      if (right == kMayList)
        is_allowed =
            objects.ends_with('*') && probe.may_list(bucket, objects.substr(0, objects.size() - 1));
      else if (right == kMayConfigure)
        is_allowed = objects == "*" && probe.may(action, bucket);
      else
        is_allowed = probe.may_on_object(action, bucket, objects);
      if (is_allowed) rights |= right;
    }
    return rights;
  }

  const access::AccessState& state_;
  const access::Identity& identity_;
  const BucketPolicies& buckets_;
  std::set<ProbedScope> scopes_;
  std::set<std::string_view> other_actions_;  // those of unprobed_actions() that a policy allows
  bool has_custom_rules_ = false;
};

// An upper bound: each kind of policy that applies allows some action of another service.
bool may_leave_s3(const access::Identity& identity) {
  const auto is_s3 = [](const policy::Pattern& each) {
    return each.literal_prefix().starts_with("s3");
  };
  const auto leaves = [&](const policy::Statement& each) {
    return !each.is_deny &&
           (each.actions.is_negated || !std::ranges::all_of(each.actions.values, is_s3));
  };
  const auto allows = [&](const policy::PolicyPtr& each) {
    return each == nullptr || std::ranges::any_of(each->statements, leaves);
  };
  return (identity.type == access::Identity::Type::root ||
          std::ranges::any_of(identity.identity_policies, allows)) &&
         allows(identity.boundary) && allows(identity.key_policy);
}

// The words of the options --read, --write, --read-write and --replicate, where they fit.
std::string rights_label(unsigned rights) {
  if (rights == kAllKeyRights) return "full access to";
  std::vector<std::string_view> words;
  const auto has = [rights](KeyRight wanted) { return (rights & wanted) != 0; };
  if (has(kMayRead) || has(kMayList)) words.emplace_back(has(kMayRead) ? "read" : "list");
  if (has(kMayUpload)) words.emplace_back(has(kMayDelete) ? "write" : "upload");
  if (has(kMayDelete) && !has(kMayUpload)) words.emplace_back("delete");
  if (has(kMayReplicate)) words.emplace_back("replicate");
  if (has(kMayConfigure)) words.emplace_back("configure");
  return fmt::format("{}", fmt::join(words, "-"));
}

std::string summarize_rights(const RightsByScope& rights) {
  std::map<std::string, std::vector<std::string>> scopes_by_label;
  for (const auto& [scope, allowed] : rights) {
    std::string text = scope.bucket == "*" ? "all buckets" : scope.bucket;
    if (scope.objects != "*") text += "/" + scope.objects;
    // As in an option, BUCKET/NAME stands for that object and that folder.
    if (rights.contains({scope.bucket, scope.objects + "/*"})) continue;
    if (scope.objects.ends_with("/*") &&
        rights.contains({scope.bucket, scope.objects.substr(0, scope.objects.size() - 2)}))
      text.resize(text.size() - 2);
    scopes_by_label[rights_label(allowed)].push_back(std::move(text));
  }
  std::vector<std::string> parts;
  parts.reserve(scopes_by_label.size());
  for (const auto& [label, scopes] : scopes_by_label)
    parts.push_back(fmt::format("{} {}", label, fmt::join(scopes, ", ")));
  return fmt::format("{}", fmt::join(parts, "; "));
}

// Leaves `access` null if the bucket was deleted meanwhile.
Task<Result<void>> load_listed_bucket(const Call* call, std::string name, Instant deadline,
                                      access::BucketAccessPtr* access) {
  auto loaded = co_await access::load_bucket_access(call->meta, name, deadline, nullptr);
  if (!loaded && loaded.error().code != ErrorCode::NotFound) co_return loaded.error();
  if (loaded) *access = *std::move(loaded);
  co_return Result<void>{};
}

}  // namespace

BucketPolicies::BucketPolicies(std::span<const access::BucketAccessPtr> buckets) {
  for (const access::BucketAccessPtr& bucket : buckets) {
    if (bucket != nullptr) by_name_.emplace(bucket->name, bucket);
  }
  for (const auto& [name, bucket] : by_name_) {
    if (bucket->bucket_policy == nullptr) continue;
    for (const auto& [arn, id] : bucket->principal_ids) by_principal_[id].push_back(bucket.get());
    if (std::ranges::any_of(bucket->bucket_policy->statements, is_general_denial))
      denying_.push_back(bucket.get());
    if (std::ranges::any_of(bucket->bucket_policy->statements, is_grant_by_attribute))
      selecting_.push_back(bucket.get());
    if (auto permissive = most_permissive(*bucket))
      most_permissive_.emplace(name, std::move(permissive));
  }
}

const access::BucketAccess* BucketPolicies::find_most_permissive(std::string_view name) const {
  const auto found = most_permissive_.find(name);
  return found == most_permissive_.end() ? nullptr : found->second.get();
}

const access::BucketAccess* BucketPolicies::find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second.get();
}

std::span<const access::BucketAccess* const> BucketPolicies::naming(
    std::string_view principal_id) const {
  const auto found = by_principal_.find(principal_id);
  if (found == by_principal_.end()) return {};
  return found->second;
}

Task<Result<BucketPolicies>> load_bucket_policies(const Call& call) {
  const Instant deadline = call.deadline(kKeyAccessTimeout);
  PREDA_CO_TRY(const auto listed, co_await call.meta.list_buckets(deadline));
  std::vector<access::BucketAccessPtr> buckets(listed.size());
  for (std::size_t first = 0; first < listed.size(); first += kBucketReadsPerBatch) {
    TaskGroup reads{call.env.executor, call.env.clock};
    for (std::size_t i = first; i < std::min(first + kBucketReadsPerBatch, listed.size()); ++i)
      reads.spawn(load_listed_bucket(&call, listed[i].name, deadline, &buckets[i]));
    PREDA_CO_CHECK(co_await reads.join());
  }
  co_return BucketPolicies{buckets};
}

api::KeyAccess describe_key_access(const access::AccessState& state, const access::Record& key,
                                   const BucketPolicies& buckets) {
  const std::optional<access::Identity> identity = access::key_identity(state, key);
  if (!identity) return {.summary = "no access"};
  if (identity->is_standby_key) return {.summary = "read all buckets and secrets"};
  const KeyProbe probe{state, *identity, buckets};
  const RightsByScope rights = probe.rights_of(*identity);
  api::KeyAccess body{.summary = summarize_rights(rights),
                      .has_custom_rules = probe.has_custom_rules(rights),
                      .may_administer = may_leave_s3(*identity)};
  for (const auto& [scope, allowed] : rights) {
    body.scopes.push_back({scope.bucket, scope.objects, (allowed & kMayList) != 0,
                           (allowed & kMayRead) != 0, (allowed & kMayUpload) != 0,
                           (allowed & kMayDelete) != 0});
  }
  const auto append = [&body](std::string_view text) {
    body.summary.append(body.summary.empty() ? "" : "; ").append(text);
  };
  if (body.may_administer) append("administration");
  if (body.has_custom_rules) append("custom rules");
  if (body.summary.empty()) append("no access");
  if (identity->key_policy != nullptr && identity->type != access::Identity::Type::root) {
    access::Identity unbounded = *identity;
    unbounded.identity_policies = {identity->key_policy};
    unbounded.boundary = nullptr;
    body.is_limited_by_user = probe.rights_of(unbounded) != rights;
  }
  return body;
}

Result<void> check_user_is_replaceable(const access::AccessState& state,
                                       const access::pb::AccessKey& key,
                                       const BucketPolicies& buckets) {
  const access::Entity& user = access::user_of(state, key);
  const std::string restriction = user.is_implicit() ? find_user_restriction(user, buckets) : "";
  if (restriction.empty()) return {};
  return make_error(
      ErrorCode::Conflict,
      fmt::format("user {} {}, which would not apply to a key with other permissions. Replace the "
                  "key with the same permissions, remove the first key, and then change them",
                  user.name(), restriction));
}

Task<void> add_key_access(const Call& call, const access::AccessState& state,
                          std::span<api::Key> keys) {
  if (keys.empty()) co_return;
  const auto buckets = co_await load_bucket_policies(call);
  if (!buckets) co_return;
  const Instant deadline = call.deadline(kKeyAccessTimeout);
  const auto describe = [&]() -> Result<void> {
    for (api::Key& key : keys) {
      if (call.env.clock.now() >= deadline) break;
      PREDA_TRY(const access::Record* record, access::get_key(state, key.access_key_id));
      key.access = describe_key_access(state, *record, *buckets);
    }
    return {};
  };
  (void)co_await run_blocking(call.env.blocking, describe);
}

}  // namespace predastore::admin
