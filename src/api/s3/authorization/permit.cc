#include "s3/authorization/permit.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "access/bucket/acl_syntax.h"
#include "access/bucket/standby_access.h"
#include "access/policy/admin_actions.h"
#include "events/rules_access.h"
#include "replication/rules/rule_access.h"
#include "s3/conditions.h"
#include "s3/logging/redaction.h"
#include "s3/xml_requests.h"
#include "s3wire/object_lock.h"
#include "s3wire/range.h"

namespace predastore::s3 {
namespace {

using access::BucketAction;
using access::policy::Decision;

constexpr auto kVersionActions = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"s3:GetObject", "s3:GetObjectVersion"},
    {"s3:DeleteObject", "s3:DeleteObjectVersion"},
    {"s3:GetObjectAcl", "s3:GetObjectVersionAcl"},
    {"s3:PutObjectAcl", "s3:PutObjectVersionAcl"},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
});

std::string_view action_in(const ActionScope& scope, std::string_view action) {
  if (!scope.version) return action;
  for (const auto& [current, versioned] : kVersionActions) {
    if (current == action) return versioned;
  }
  return action;
}

// A condition on an ETag reveals something about the content, so it needs s3:GetObject.
bool compares_etag(std::string_view if_match) { return !if_match.empty() && if_match != "*"; }

Denial denial_of(std::string_view action, const std::string& resource, const Decision& decision) {
  Denial denial{.action = std::string{action}, .resource = resource};
  if (decision.policy == nullptr) {
    denial.reason = fmt::format("{} is denied: {}", action, decision.explain());
    return denial;
  }
  denial.reason = fmt::format("{} is denied explicitly by a policy", action);
  denial.details = decision.explain();
  denial.policy = decision.policy->name;
  return denial;
}

}  // namespace

Permit::Permit(const Endpoint& endpoint, const AccessRequest& request)
    : endpoint_(endpoint),
      request_(request),
      state_(request.authenticated.signer().credential.state),
      identity_(request.authenticated.signer().credential.identity) {}

S3Result<void> Permit::evaluate() {
  if (request_.checks != nullptr) request_.checks->clear();
  PREDA_CHECK(check_leading_slashes());
  PREDA_CHECK(check_expected_owners());
  PREDA_CHECK(check_operation());
  if (request_.targets.source) {
    PREDA_CHECK(check_source());
  }
  if (request_.starts_object()) return check_new_object();
  if (request_.has_action("s3:CreateBucket")) return check_new_bucket();
  return {};
}

// The keys were normalized before the decision, possibly with other settings of their buckets.
S3Result<void> Permit::check_leading_slashes() const {
  const auto fits = [](const access::BucketAccess& in, std::string_view key, bool is_stripped) {
    return in.strips_leading_slashes ? !key.starts_with('/') : !is_stripped;
  };
  const Targets& targets = request_.targets;
  if (fits(*bucket_, object_key(), targets.is_key_stripped) &&
      (!targets.source || fits(*source_bucket_, targets.source->key, targets.is_source_stripped)))
    return {};
  return S3Code::OperationAborted;
}

S3Result<void> Permit::check_expected_owners() const {
  const auto check = [&](std::string_view header,
                         const access::BucketAccess& owned) -> S3Result<void> {
    constexpr std::size_t kAccountIdDigits = 12;
    const std::string* expected = request_.headers().find(header);
    if (expected == nullptr || *expected == owned.account(*state_)) return {};
    const bool is_valid = expected->size() == kAccountIdDigits && parse_decimal(*expected);
    if (is_valid || request_.authenticated.signer().is_anonymous())
      return access_denied({fmt::format("the header {} names another account", header)});
    return S3Code::InvalidBucketOwnerAWSAccountID;
  };
  if (request_.operation.level == Level::account) return check("x-amz-account-id", *bucket_);
  PREDA_CHECK(check("x-amz-expected-bucket-owner", *bucket_));
  return check("x-amz-source-expected-bucket-owner", *source_bucket_);
}

S3Result<void> Permit::check_operation() {
  const OperationInfo& operation = request_.operation;
  const BucketAction action{operation.action.name, *bucket_, object_key()};
  if (operation.name == "DeleteObjects") {
    // Each key is decided later. A caller who can delete nothing is rejected before the body.
    if (is_in_bucket_account() || may_allow_other_accounts(*bucket_, "s3:DeleteObject") ||
        may_allow_other_accounts(*bucket_, "s3:DeleteObjectVersion"))
      return {};
  }
  if (operation.name == "ListBuckets" &&
      (state_->options().serves_minio_clients() || state_->lists_own_buckets()) &&
      is_in_bucket_account()) {
    const Decision decision = decide(action, {});
    filters_buckets_ = !decision.is_allowed() && decision.reason != Decision::Reason::explicit_deny;
    if (filters_buckets_) return {};
  }
  if (object_key().empty()) {
    PREDA_CHECK(require(action));
    if (operation.selector != "policy" || is_in_bucket_account()) return {};
    return S3Error{S3Code::MethodNotAllowed,
                   "Only the account that owns the bucket can access its policy."};
  }
  const ActionScope scope = object_scope();
  if (!request_.has_action("s3:PutObject") && !request_.has_action("s3:DeleteObject"))
    return require_on_object(action, scope);
  // As at AWS, the tags of an object do not affect whether it may be replaced or deleted.
  PREDA_CHECK(require(action, {nullptr, scope.version}));
  const bool excludes_etags =
      !request_.is_rename() && names_etags(request_.headers().get("if-none-match"));
  if (!compares_etag(request_.headers().get("if-match")) && !excludes_etags) return {};
  if (operation.name == "DeleteObject" && may_list_etag(object_key(), scope)) return {};
  return require_on_object({"s3:GetObject", *bucket_, object_key()}, scope);
}

S3Result<void> Permit::check_source() {
  const CopySource& source = *request_.targets.source;
  ActionScope scope{&facts_.source};
  if (!source.version_id.empty()) scope.version = source.version_id;
  const auto readable = require_on_object({"s3:GetObject", *source_bucket_, source.key}, scope);
  if (!readable) return about_source(readable.error(), source);
  if (request_.is_rename()) {
    if (bucket_->has_acls()) facts_.source.use();  // a rename reads no record to confirm
    return require({"s3:DeleteObject", *source_bucket_, source.key});
  }
  const access::StoredHeaders* stored = facts_.source.peek();
  if (!request_.copies_tags() || stored == nullptr || !stored->contains(kTaggingHeader)) return {};
  PREDA_CHECK(require({"s3:GetObjectTagging", *source_bucket_, source.key}, scope));
  return require({"s3:PutObjectTagging", *bucket_, object_key(), nullptr, true});
}

S3Result<void> Permit::check_new_object() {
  const http::Headers& headers = request_.headers();
  if (!request_.copies_tags() && !headers.get(kTaggingHeader).empty()) {
    PREDA_CHECK(require({"s3:PutObjectTagging", *bucket_, object_key(), nullptr, true}));
  }
  if (headers.find(kLockModeHeader) != nullptr) {
    PREDA_CHECK(require({"s3:PutObjectRetention", *bucket_, object_key()}));
  }
  if (headers.find(kLegalHoldHeader) != nullptr) {
    PREDA_CHECK(require({"s3:PutObjectLegalHold", *bucket_, object_key()}));
  }
  ownership_.clear();
  if (request_.operation.selector == "uploads") {
    for (const http::Header& header : headers.entries()) {
      if (is_acl_header(header.name))
        ownership_[access::kUploadAclPrefix + http::to_lower(header.name)] = header.value;
    }
  }
  if (bucket_->has_acls()) return check_new_acl();
  S3Result<void> checked = check_without_acls(headers);
  if (!checked && has_minio_profile() && has_only_public_canned_acl(headers)) return {};
  return checked;
}

S3Result<void> Permit::check_new_acl() {
  const bool is_handed_over = bucket_->ownership == access::Ownership::bucket_owner_preferred &&
                              request_.headers().get("x-amz-acl") == "bucket-owner-full-control";
  AclOwners accounts{identity_->account.id, bucket_account()};
  if (is_handed_over || request_.authenticated.signer().is_anonymous())
    accounts.resource = accounts.bucket;
  if (accounts.resource != accounts.bucket)
    ownership_[access::kObjectOwnerHeader] = accounts.resource;
  PREDA_TRY(const auto acl, parse_acl_headers(request_.headers(), accounts, *state_));
  if (!acl || *acl == access::Acl::private_to(accounts.resource)) return {};
  if (acl->is_public() && bucket_->effective_block(*state_).blocks_acls)
    return public_acl_blocked();
  ownership_[access::kObjectAclHeader] = acl->encode();
  if (acl->grants_only_to(accounts.resource, accounts.bucket)) return {};
  return require({"s3:PutObjectAcl", *bucket_, object_key(), nullptr, true});
}

S3Result<void> Permit::check_new_bucket() {
  const bool ignores_acl = has_minio_profile() && !state_->options().are_new_buckets_open &&
                           request_.headers().find("x-amz-object-ownership") == nullptr &&
                           has_only_public_canned_acl(request_.headers());
  if (!ignores_acl && !check_without_acls(request_.headers())) {
    PREDA_CHECK(require({"s3:PutBucketAcl", *bucket_}));
  }
  if (request_.headers().find("x-amz-object-ownership") != nullptr) {
    PREDA_CHECK(require({"s3:PutBucketOwnershipControls", *bucket_}));
  }
  PREDA_TRY(const bool has_object_lock, parse_bucket_lock_header(request_.headers()));
  if (has_object_lock) {
    PREDA_CHECK(require({"s3:PutBucketObjectLockConfiguration", *bucket_}));
    PREDA_CHECK(require({"s3:PutBucketVersioning", *bucket_}));
  }
  const Buffer* body = facts_.document.use();
  if (body == nullptr) return {};
  PREDA_TRY(const CreateBucketDocument parsed, parse_create_bucket(body->text()));
  if (parsed.tags.empty()) return {};
  return require({"s3:TagResource", *bucket_});
}

// Most requests are allowed without the object's record. Otherwise its ACL may allow the action,
// and a caller who may list the bucket learns that the key does not exist.
S3Result<void> Permit::require_on_object(BucketAction action, const ActionScope& scope) {
  S3Result<void> outcome = require(action, scope);
  if (outcome) return outcome;
  if (action.uses_object_acl()) scope.object->use();
  if (action.action != "s3:GetObject" || !may_list(action.bucket, action.key) ||
      decide(action, scope).reason == Decision::Reason::explicit_deny)
    return outcome;
  scope.object->use();
  if (scope.object->is_missing) return scope.version ? S3Code::NoSuchVersion : S3Code::NoSuchKey;
  return outcome;
}

Decision Permit::decide(BucketAction action, const ActionScope& scope) {
  action.action = action_in(scope, action.action);
  if (scope.object != nullptr) action.object = scope.object->peek();
  const ConditionKeys keys{endpoint_, request_, facts_, scope, action.bucket.versioning};
  const Decision decision = access::decide(*state_, *identity_, action, keys);
  return facts_.is_pending() ? Decision{} : decision;
}

S3Result<void> Permit::require(const BucketAction& action, const ActionScope& scope) {
  const Decision decision = decide(action, scope);
  const std::string_view name = action_in(scope, action.action);
  if (request_.checks != nullptr) {
    request_.checks->push_back({std::string{name}, redact_credentials(action.resource()),
                                decision.is_allowed(), decision.explain(),
                                std::string{scope.version.value_or("")}});
  }
  if (decision.is_allowed()) return {};
  if (access::is_withheld_read(decision))
    return S3Error{S3Code::ServiceUnavailable,
                   "This standby withholds bucket " + action.bucket.name +
                       " until its objects match its grants. Retry later."};
  S3Error denied = access_denied(denial_of(name, action.resource(), decision));
  denied.log_detail = fmt::format("{}: {}", name, decision.explain());
  // Other accounts learn nothing about the policies.
  if (identity_->account.id == action.bucket.account(*state_)) {
    denied.message =
        fmt::format("User: {} is not authorized to perform: {} on resource: \"{}\": {}",
                    identity_->arn, name, action.resource(), decision.explain());
  }
  return denied;
}

S3Result<void> Permit::require_delete(std::string_view key, std::string_view version,
                                      std::string_view etag) {
  ActionScope scope;
  if (!version.empty()) scope.version = version;
  PREDA_CHECK(require({"s3:DeleteObject", *bucket_, key}, scope));
  if (!compares_etag(etag) || may_list_etag(key, scope)) return {};
  return require({"s3:GetObject", *bucket_, key}, scope);
}

// A condition on a named version tells nothing new to a caller who may list the key's versions.
bool Permit::may_list_etag(std::string_view key, const ActionScope& scope) {
  return scope.version && decide({"s3:ListBucketVersions", *bucket_}, {.prefix = key}).is_allowed();
}

S3Result<void> Permit::require_target(std::string_view name) {
  const char* const action = access::policy::kUseTargetAction;
  const std::string arn = events::target_arn(endpoint_.region, bucket_account(), name);
  const ActionScope scope;
  const ConditionKeys keys{endpoint_, request_, facts_, scope, bucket_->versioning};
  const Decision decision = events::decide_target_use(*state_, *identity_, *bucket_, arn, keys);
  const std::string reason = is_in_bucket_account()
                                 ? decision.explain()
                                 : "only the account that owns the bucket can use its targets";
  if (request_.checks != nullptr)
    request_.checks->push_back({action, arn, decision.is_allowed(), reason});
  if (decision.is_allowed()) return {};
  S3Error denied =
      access_denied(is_in_bucket_account() ? denial_of(action, arn, decision) : Denial{reason});
  denied.log_detail = fmt::format("{}: {}", action, reason);
  if (is_in_bucket_account()) {
    denied.message =
        fmt::format("User: {} is not authorized to perform: {} on resource: \"{}\": {}",
                    identity_->arn, action, arn, reason);
  }
  return denied;
}

S3Result<void> Permit::require_replication(std::string_view target, const std::string& prefix) {
  const auto check = [this](const char* action, const std::string& arn, bool is_allowed,
                            const std::string& reason) -> S3Result<void> {
    if (request_.checks != nullptr) request_.checks->push_back({action, arn, is_allowed, reason});
    if (is_allowed) return {};
    S3Error denied = access_denied({fmt::format("{} is denied", action), action, arn, reason});
    denied.message =
        fmt::format("User: {} is not authorized to perform: {} on resource: \"{}\": {}",
                    identity_->arn, action, arn, reason);
    return denied;
  };
  if (!is_in_bucket_account())
    return access_denied({"only the account that owns the bucket can replicate it"});
  const ActionScope scope;
  const ConditionKeys keys{endpoint_, request_, facts_, scope, bucket_->versioning};
  const char* const use = access::policy::kUseTargetAction;
  const std::string arn = events::target_arn(endpoint_.region, bucket_account(), target);
  const Decision decision = access::decide(*identity_, use, {arn, bucket_account()}, keys);
  PREDA_CHECK(check(use, arn, decision.is_allowed(), decision.explain()));
  for (const char* read : {"s3:GetObject", "s3:GetObjectVersion", "s3:GetObjectTagging"}) {
    PREDA_CHECK(
        check(read, BucketAction{read, *bucket_, prefix + "*"}.resource(),
              replication::may_access_all(*state_, *identity_, *bucket_, read, prefix, keys),
              "a replication rule requires it for every object that it can select"));
  }
  // Other accounts may own objects, which the caller could read only after disabling ACLs.
  if (bucket_->has_acls()) return require({"s3:PutBucketOwnershipControls", *bucket_});
  return {};
}

// In an upgraded cluster, the keys of existing targets may lack s3:ReplicateObject. Reading and
// listing suffice there, because no sender works without them.
S3Result<void> Permit::require_sender(bool is_strict) {
  const BucketAction replicate{"s3:ReplicateObject", *bucket_, object_key()};
  if (is_strict) return require(replicate);
  const Decision::Reason reason = decide(replicate, {}).reason;
  const bool may_be_denied =
      reason == Decision::Reason::explicit_deny || reason == Decision::Reason::too_complex;
  if (!may_be_denied && may_list(*bucket_, object_key()) &&
      decide({"s3:GetObject", *bucket_, object_key()}, {}).is_allowed())
    return {};
  return require(replicate);
}

bool Permit::may_list(const access::BucketAccess& listed, std::string_view prefix) {
  return decide({"s3:ListBucket", listed}, {.prefix = prefix}).is_allowed();
}

// A key for one prefix, or only for uploads, cannot list the top level of its bucket, but may
// locate it. A grant on all buckets, such as s3:Get*, does not reveal their names.
bool Permit::may_see(const access::BucketAccess& listed) {
  const Decision listing = decide({"s3:ListBucket", listed}, {.prefix = ""});
  if (listing.is_allowed()) return true;
  if (listing.reason == Decision::Reason::explicit_deny) return false;
  return state_->lists_own_buckets() && decide({"s3:GetBucketLocation", listed}, {}).is_allowed() &&
         !decide({"s3:GetBucketLocation", *bucket_}, {}).is_allowed();
}

S3Result<void> Permit::check_empty_bucket_list() {
  if (!filters_buckets_ || state_->options().serves_minio_clients()) return {};
  return require({request_.operation.action.name, *bucket_, object_key()});
}

bool Permit::may_read(std::string_view action) {
  return decide({action, *bucket_, object_key()}, object_scope()).is_allowed();
}

bool Permit::may_read_listed(std::string_view action, std::string_view key,
                             const ObjectRecord& record, std::string_view version) {
  // The listing's s3:prefix must not satisfy a condition that a read would fail.
  const Query no_query;
  const AccessRequest read{request_.operation, request_.targets,       no_query,
                           request_.exchange,  request_.authenticated, request_.received};
  RequestFacts facts;
  facts.object.value = record.headers;
  ActionScope scope{&facts.object};
  if (!version.empty()) scope.version = version;
  const ConditionKeys keys{endpoint_, read, facts, scope, bucket_->versioning};
  const BucketAction wanted{action_in(scope, action), *bucket_, key, &record.headers};
  return access::decide(*state_, *identity_, wanted, keys).is_allowed() && !facts.is_pending();
}

// Without the permission the header has no effect: some clients send it with every delete.
bool Permit::bypasses_governance(std::string_view key, std::string_view version) {
  if (!requests_governance_bypass(request_.headers())) return false;
  ActionScope scope;
  if (!version.empty()) scope.version = version;
  return require({"s3:BypassGovernanceRetention", *bucket_, key}, scope).has_value();
}

ActionScope Permit::object_scope() {
  ActionScope scope{&facts_.object};
  if (!request_.targets.version_id.empty()) scope.version = request_.targets.version_id;
  return scope;
}

S3Result<void> Permit::confirm(Incarnation incarnation) {
  if (incarnation != bucket_->incarnation) return S3Code::NoSuchBucket;
  is_confirmed_ = true;
  return {};
}

S3Result<void> Permit::confirm(const ObjectRecord& object) {
  PREDA_CHECK(confirm(object.incarnation));
  return reevaluate(facts_.object, object);
}

S3Result<void> Permit::confirm_source(const ObjectRecord& source) {
  if (source.incarnation != source_bucket_->incarnation)
    return about_source(S3Code::NoSuchBucket, *request_.targets.source);
  return reevaluate(facts_.source, source);
}

S3Result<void> Permit::reevaluate(ObjectFact& fact, const ObjectRecord& record) {
  if (!fact.value && !record.headers.contains(access::kObjectOwnerHeader) &&
      !record.headers.contains(kTaggingHeader) && record.lock == ObjectLock{})
    return {};
  fact.value = record.headers;
  fact.is_missing = false;
  return evaluate();
}

// Each operation of a client counts separately, so that its stalled bodies do not block its
// listings.
DocumentLease::Requester Permit::requester() const {
  const std::string ip = client().ip;
  return {.account = identity_->account.id,
          .client = fmt::format("{} {} {}", identity_->access_key_id, ip, request_.operation.name),
          .user = identity_->unique_id.empty() ? ip : identity_->unique_id};
}

Owners Permit::owners() const {
  return {Owner::of_account(*state_, bucket_account()),
          bucket_->has_acls() ? state_.get() : nullptr};
}

void Permit::set_ownership(access::StoredHeaders& headers) const {
  std::erase_if(headers,
                [](const auto& header) { return access::is_private_header(header.first); });
  headers.insert(ownership_.begin(), ownership_.end());
}

S3Error Permit::conceal(S3Error error) {
  const std::optional<CopySource>& source = request_.targets.source;
  const bool is_missing = error.code == S3Code::NoSuchKey || error.code == S3Code::NoSuchVersion;
  if (!is_missing || !(source || request_.operation.is_read())) return error;
  const BucketAction list{"s3:ListBucket", *source_bucket_};
  const ActionScope scope{.prefix = source ? std::string_view{source->key} : object_key()};
  // The caller may read this key. For MinIO that is sufficient, but a Deny keeps its effect.
  if (has_minio_profile()) {
    const Decision::Reason reason = decide(list, scope).reason;
    if (reason != Decision::Reason::explicit_deny && reason != Decision::Reason::too_complex)
      return error;
  }
  const auto listable = require(list, scope);
  if (!listable) return listable.error();
  return error;
}

}  // namespace predastore::s3
