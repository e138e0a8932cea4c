#include "admin/access/explain.h"

#include <algorithm>
#include <array>
#include <set>

#include "access/bucket/decide.h"
#include "access/identity/credentials.h"
#include "access/identity/session_token.h"
#include "access/policy/s3_actions.h"
#include "access/rules/accounts.h"
#include "access/rules/entities.h"
#include "access/rules/keys.h"
#include "admin/access/permissions.h"

namespace predastore::admin {
namespace {

// The condition keys of the simulated request. Records those that a policy tests in vain.
class SimulatedKeys final : public access::policy::Context {
 public:
  Result<void> add(const std::string& assignment) {
    const std::size_t equals = assignment.find('=');
    if (equals == std::string::npos)
      return make_error(ErrorCode::InvalidArgument,
                        "invalid condition key \"" + assignment + "\": use KEY=VALUE");
    values_.add(assignment.substr(0, equals), assignment.substr(equals + 1));
    return {};
  }
  void add_default(std::string_view key, std::string value) {
    if (values_.find(key).empty()) values_.add(key, std::move(value));
  }
  void add_bucket(const access::BucketAccess& bucket) { add_versioning_key(values_, bucket); }
  Values find(std::string_view key) const override {
    Values found = values_.find(key);
    if (found.empty()) missing_.emplace(key);
    return found;
  }
  std::vector<std::string> missing() const { return {missing_.begin(), missing_.end()}; }

 private:
  access::policy::MapContext values_;
  mutable std::set<std::string> missing_;
};

constexpr const char* kDraftName = "draft";

access::Identity user_without_policies(const access::AccessState& state,
                                       const std::string& account) {
  access::pb::AccessRecord stored;
  access::Entity& user = *stored.mutable_entity();
  user.set_kind(access::Entity::USER);
  user.set_account(account);
  user.set_id("AIDAEXAMPLE");
  user.set_name("example");
  user.set_path("/");
  return access::principal_identity(state, *access::compile_record(std::move(stored)));
}

// Null if the key has expired, or it, its user or its account is disabled.
Result<access::IdentityPtr> simulated_caller(const access::AccessStatePtr& state,
                                             const std::string& account,
                                             const api::Explain& request, std::int64_t now_ms) {
  const std::array selected{!request.user.empty(), !request.role.empty(), !request.key.empty(),
                            request.anonymous};
  if (request.draft_policy && std::ranges::count(selected, true) == 0) {
    PREDA_TRY(const access::Record* owner, access::get_account(*state, account));
    return std::make_shared<const access::Identity>(
        user_without_policies(*state, owner->account.id));
  }
  if (std::ranges::count(selected, true) != 1)
    return make_error(ErrorCode::InvalidArgument,
                      "specify one caller: a user, a role, a key, or anonymous");
  if (request.anonymous) return std::make_shared<const access::Identity>();
  if (!request.key.empty()) {
    PREDA_CHECK(access::get_key(*state, request.key));
    return access::resolve_credential(state, request.key, {}, now_ms).identity;
  }
  PREDA_TRY(const access::Record* owner, access::get_account(*state, account));
  const bool is_user = request.role.empty();
  PREDA_TRY(const access::Record* principal,
            access::get_entity(*state, is_user ? access::Entity::USER : access::Entity::ROLE,
                               owner->account.id, is_user ? request.user : request.role));
  if (principal->entity().is_disabled()) return access::IdentityPtr{};
  return std::make_shared<const access::Identity>(access::principal_identity(*state, *principal));
}

// A draft that is too large or blocked as public is a fault of the request.
template <class T>
Result<T> with_request_error(Result<T> result) {
  if (!result) result.error().code = ErrorCode::InvalidArgument;
  return result;
}

// The caller and the bucket, as they would be after the drafts were saved.
struct Drafted {
  access::Identity identity;
  access::BucketAccess bucket;
  std::vector<const access::policy::Policy*> drafts{};
};

Result<Drafted> with_drafts(Drafted drafted, const api::Explain& request,
                            const access::AccessState& state) {
  if (request.draft_policy) {
    PREDA_TRY(const auto draft, with_request_error(access::compile_policy(*request.draft_policy,
                                                                          {.name = kDraftName})));
    // An inline policy is named KIND/HOLDER/NAME.
    const std::string& replaced = request.draft_replaces;
    const std::string own_inline =
        (request.role.empty() ? "user/" : "role/") + drafted.identity.name + "/" + replaced;
    std::erase_if(drafted.identity.identity_policies, [&](const access::policy::PolicyPtr& each) {
      return !replaced.empty() && (each->name == replaced || each->name == own_inline);
    });
    drafted.identity.identity_policies.insert(drafted.identity.identity_policies.begin(), draft);
    drafted.drafts.push_back(draft.get());
  }
  if (request.draft_bucket_policy) {
    PREDA_TRY(const std::string document,
              with_request_error(access::encode_bucket_policy(*request.draft_bucket_policy,
                                                              drafted.bucket, state)));
    drafted.bucket.set_document(access::kPolicyDocument, document);
    drafted.drafts.push_back(drafted.bucket.bucket_policy.get());
  }
  return drafted;
}

// Actions that need no existing bucket are decided in the caller's own account.
Task<Result<access::BucketAccessPtr>> simulated_bucket(const Call& call, std::string name,
                                                       std::string action, std::string account) {
  const bool is_on_account = action == "s3:ListAllMyBuckets" ||
                             action == "s3:GetAccountPublicAccessBlock" ||
                             action == "s3:PutAccountPublicAccessBlock";
  if (is_on_account || action == "s3:CreateBucket") {
    const access::BucketAccess bucket{.name = is_on_account ? "" : name, .owner = account};
    co_return std::make_shared<const access::BucketAccess>(bucket);
  }
  if (action.find_first_of("*?") != std::string::npos || !access::policy::matches_s3_action(action))
    co_return make_error(
        ErrorCode::InvalidArgument,
        "unknown action \"" + action + "\": use an S3 action such as s3:GetObject");
  auto bucket = co_await access::load_bucket_access(call.meta, name, call.deadline(), nullptr);
  if (!bucket && bucket.error().code == ErrorCode::NotFound)
    co_return access::not_found("bucket", name);
  co_return bucket;
}

}  // namespace

Task<Result<api::Explanation>> explain_access(const Call& call, api::Explain request) {
  const std::int64_t now_ms = call.env.clock.wall_now().time_since_epoch().count();
  SimulatedKeys keys;
  for (const std::string& assignment : request.context) {
    PREDA_CO_CHECK(keys.add(assignment));
  }
  keys.add_default("aws:currenttime", access::policy_date(now_ms));
  keys.add_default("aws:epochtime", std::to_string(now_ms / 1000));
  keys.add_default("aws:requestedregion", call.region);
  keys.add_default("aws:viaawsservice", "false");
  if (!request.role.empty()) keys.add_default("aws:tokenissuetime", access::policy_date(now_ms));

  PREDA_CO_TRY(const auto state, co_await call.identities.latest(call.deadline()));
  PREDA_CO_TRY(const auto identity, simulated_caller(state, call.parameters[0], request, now_ms));
  api::Explanation explanation{.reason = "the user is disabled"};
  if (identity == nullptr) {
    if (request.key.empty()) co_return explanation;
    PREDA_CO_TRY(const access::Record* rejected, access::get_key(*state, request.key));
    if (state->is_account_disabled(rejected->key().account()))
      explanation.reason = "the account is disabled";
    else if (!access::user_of(*state, rejected->key()).is_disabled())
      explanation.reason = "the access key is disabled or has expired";
    co_return explanation;
  }

  std::string_view path = request.resource;
  if (const std::string_view arn = "arn:aws:s3:::"; path.starts_with(arn))
    path.remove_prefix(arn.size());
  if (const std::string_view url = "s3://"; path.starts_with(url)) path.remove_prefix(url.size());
  const std::string name{path.substr(0, path.find('/'))};
  const std::string key{path.substr(std::min(name.size() + 1, path.size()))};
  PREDA_CO_TRY(const auto bucket,
               co_await simulated_bucket(call, name, request.action, identity->account.id));
  const bool is_on_object = request.action.starts_with("s3:GetObject") ||
                            request.action.starts_with("s3:PutObject") ||
                            request.action.starts_with("s3:DeleteObject");
  if (is_on_object && key.empty())
    co_return make_error(ErrorCode::InvalidArgument,
                         request.action + " applies to an object: specify " + name + "/KEY");
  PREDA_CO_TRY(const Drafted drafted, with_drafts({*identity, *bucket}, request, *state));
  keys.add_bucket(*bucket);
  access::BucketAction action{request.action, drafted.bucket, key};
  if (request.action.starts_with("s3:ListBucket")) {
    keys.add_default("s3:prefix", key);
    action.key = {};
  }
  access::StoredHeaders headers;
  if (action.uses_object_acl() && !key.empty()) {
    auto found = co_await call.meta.get_some_parts(name, key, 1, 0, call.deadline());
    if (!found && found.error().code != ErrorCode::NotFound) co_return found.error();
    if (found) headers = std::move(found->record.headers);
    action.object = &headers;
  }
  const access::policy::Decision decision = access::decide(*state, drafted.identity, action, keys);
  explanation = {decision.is_allowed(), decision.explain(), keys.missing()};
  if (decision.statement != nullptr && std::ranges::count(drafted.drafts, decision.policy) > 0)
    explanation.draft_line = decision.statement->line;
  co_return explanation;
}

}  // namespace predastore::admin
