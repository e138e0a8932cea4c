#include <algorithm>
#include <utility>

#include "access/identity/credentials.h"
#include "access/identity/session_token.h"
#include "access/rules/entities.h"
#include "iam/action.h"
#include "iam/actions/handlers.h"
#include "iam/actions/responses.h"
#include "iam/oidc/web_identity.h"
#include "s3wire/dates.h"

namespace predastore::iam {
namespace {

constexpr std::uint32_t kHourS = 3600;
constexpr std::uint32_t kSessionMinS = 900;
constexpr std::size_t kSessionPolicyMaxBytes = 2048;
constexpr std::size_t kSubjectMaxBytes = 255;
// Before encryption and Base64. Claims that no policy of the session tests must fit into this.
constexpr std::size_t kSessionWithAllClaimsBytes = 2048;
constexpr access::NameRule kSessionName{2, 64};

// A session depends on the key or provider at the start of its chain. It keeps the session policies
// and claims of its parent, so that it cannot escape a restriction.
pb::SessionToken session_from(const access::Identity& caller) {
  pb::SessionToken session = access::chain_of(caller);
  if (caller.session == nullptr) return session;
  const pb::SessionToken& parent = *caller.session;
  session.set_subject(parent.subject());
  session.set_source_identity(parent.source_identity());
  session.set_policy(parent.policy());
  *session.mutable_managed_policies() = parent.managed_policies();
  *session.mutable_inherited() = parent.inherited();
  *session.mutable_claims() = parent.claims();
  *session.mutable_omitted_claims() = parent.omitted_claims();
  *session.mutable_transitive_tags() = parent.transitive_tags();
  for (const pb::NamedText& tag : parent.tags()) {
    if (access::contains(parent.transitive_tags(), tag.name())) *session.add_tags() = tag;
  }
  return session;
}

Result<void> add_session_tags(Call& call, pb::SessionToken& session, const access::NamedTexts& tags,
                              const std::vector<std::string>& transitive_keys) {
  for (const pb::NamedText& tag : tags) {
    if (access::find_named(session.tags(), tag.name()) != nullptr)
      return invalid("cannot override the transitive session tag " + tag.name());
    access::set_named(*session.mutable_tags(), tag.name(), tag.text());
  }
  for (const std::string& key : transitive_keys) {
    const pb::NamedText* tag = access::find_named(tags, key);
    if (tag == nullptr) return invalid("the transitive tag key " + key + " is not a session tag");
    access::add_unique(*session.mutable_transitive_tags(), tag->name());
    call.context.add("sts:TransitiveTagKeys", key);
  }
  call.add_request_tags(session.tags());
  return access::check_tags(session.tags());
}

Result<void> add_session_policies(const Call& call, pb::SessionToken& session,
                                  const std::string& account) {
  const std::string* document = call.parameters.find("Policy");
  const std::vector<std::string> arns = call.parameters.list("PolicyArns", ".arn");
  if (!call.caller.session_policies.empty() && (document != nullptr || !arns.empty())) {
    pb::SessionPolicies& parent = *session.add_inherited();
    parent.mutable_policy()->swap(*session.mutable_policy());
    parent.mutable_managed_policies()->Swap(session.mutable_managed_policies());
  }
  if (document != nullptr) {
    if (document->size() > kSessionPolicyMaxBytes)
      return invalid("the session policy exceeds 2048 bytes. Use PolicyArns for larger policies");
    PREDA_CHECK(access::compile_policy(*document));
    session.set_policy(*document);
  }
  if (arns.size() > 10) return invalid("a session can have at most 10 managed policies");
  for (const std::string& arn : arns) {
    const auto managed = access::get_entity_by_arn(call.state, Entity::POLICY, account, arn);
    if (!managed) return call.fail("MalformedPolicyDocument", managed.error().detail);
    session.add_managed_policies((*managed)->entity().id());
  }
  return {};
}

Result<void> write_credentials(Call& call, pb::SessionToken& session, std::uint32_t duration_s) {
  session.set_issued_ms(call.now_ms);
  session.set_expires_ms((call.now_ms / 1000 + duration_s) * 1000);
  if (call.caller.expires_ms != 0)
    session.set_expires_ms(std::min(session.expires_ms(), call.caller.expires_ms));
  const auto issued = access::issue_token(call.state, session);
  if (!issued && issued.error().code == ErrorCode::NoSpace)
    return call.fail("PackedPolicyTooLarge", issued.error().detail);
  if (!issued) return issued.error();
  call.outcome.result = {{"access_key_id", issued->key_id},
                         {"expiration", s3::iso8601(session.expires_ms())}};
  call.xml()
      .open("Credentials")
      .element("AccessKeyId", issued->key_id)
      .element("SecretAccessKey", issued->secret.reveal())
      .element("SessionToken", issued->token)
      .element("Expiration", s3::iso8601(session.expires_ms()))
      .close();
  return {};
}

// A session with the caller's own permissions. It cannot be renewed with itself.
Result<void> open_user_session(Call& call, std::uint32_t default_s) {
  if (call.caller.session != nullptr)
    return make_error(ErrorCode::Unauthorized,
                      "this request needs a long-term access key, not temporary credentials");
  const auto max_s = static_cast<std::uint32_t>(access::longest_session(call.state).count());
  PREDA_TRY(const auto duration_s,
            call.parameters.number("DurationSeconds", default_s, {kSessionMinS, max_s}));
  pb::SessionToken session = session_from(call.caller);
  PREDA_CHECK(add_session_policies(call, session, call.account()));
  return write_credentials(call, session, duration_s);
}

// As in MinIO, a longer duration is accepted. The response has the real expiry.
Result<void> open_person_session(Call& call, pb::SessionToken& session) {
  const auto max_s = static_cast<std::uint32_t>(access::longest_session(call.state).count());
  PREDA_TRY(const auto duration_s,
            call.parameters.number("DurationSeconds", kHourS, {kSessionMinS, 365 * 24 * kHourS}));
  session.set_user(call.web_identity->user_id);
  PREDA_CHECK(add_session_policies(call, session, call.state.first_account().id));
  return write_credentials(call, session, std::min(duration_s, max_s));
}

// A missing role is denied like a role that trusts nobody, so callers cannot probe for names.
Result<const Record*> authorize_role(Call& call, pb::SessionToken& session) {
  PREDA_TRY(const std::string arn, call.parameters.require("RoleArn"));
  session.set_name(call.parameters.get("RoleSessionName"));
  PREDA_CHECK(kSessionName.check("RoleSessionName", session.name()));
  call.context.add("sts:RoleSessionName", session.name());

  const std::string_view account = access::account_of_arn(arn);
  auto role = access::get_entity_by_arn(call.state, Entity::ROLE, account, arn);
  if (call.state.is_account_disabled(account)) role = access::not_found("role", arn);
  const policy::Policy trusts_nobody{.kind = policy::PolicyKind::trust};
  const access::Resource resource{
      .arn = arn, .account = account, .policy = role ? (*role)->document.get() : &trusts_nobody};
  if (role) call.add_resource_tags((*role)->entity());

  std::vector<std::string> needs{"sts:" + std::string{call.action.name}};
  if (!session.tags().empty()) needs.emplace_back("sts:TagSession");
  if (!session.source_identity().empty()) {
    needs.emplace_back("sts:SetSourceIdentity");
    call.context.add("sts:SourceIdentity", session.source_identity());
  }
  for (const std::string& need : needs) {
    PREDA_CHECK(call.authorize_on(need, resource));
  }
  return role;
}

Result<void> open_role_session(Call& call, const Record& role, pb::SessionToken& session) {
  const Entity& entity = role.entity();
  const bool is_chained = call.caller.type == access::Identity::Type::role_session;
  PREDA_TRY(const auto duration_s,
            call.parameters.number("DurationSeconds", kHourS,
                                   {kSessionMinS, is_chained ? kHourS : entity.session_max_s()}));
  session.set_role(entity.id());
  PREDA_CHECK(write_credentials(call, session, duration_s));
  const std::string arn = access::principal_identity(call.state, role, session).arn;
  call.outcome.result.emplace_back("arn", arn);
  call.xml()
      .open("AssumedRoleUser")
      .element("Arn", arn)
      .element("AssumedRoleId", entity.id() + ":" + session.name())
      .close();
  if (!session.source_identity().empty())
    call.xml().element("SourceIdentity", session.source_identity());
  return {};
}

void add_claim(const oidc::Claim& claim, pb::SessionToken& session) {
  for (const std::string& value : claim.values) {
    pb::NamedText& kept = *session.add_claims();
    kept.set_name(claim.key);
    kept.set_text(value);
  }
}

std::size_t claim_bytes(const oidc::Claim* claim) {
  constexpr std::size_t kFramingBytes = 8;
  std::size_t bytes = 0;
  for (const std::string& value : claim->values)
    bytes += kFramingBytes + claim->key.size() + value.size();
  return bytes;
}

// The token keeps the standard claims and those that the session's policies test. Bucket policies
// and later changes can test the others, so it keeps as many as fit and lists the rest as omitted.
void keep_claims(const Call& call, const Record& role, pb::SessionToken& session) {
  const access::Identity identity = access::principal_identity(call.state, role);
  std::vector<policy::PolicyPtr> policies = identity.identity_policies;
  if (identity.boundary != nullptr) policies.push_back(identity.boundary);
  if (auto compiled = access::compile_policy(session.policy())) policies.push_back(*compiled);
  for (const Record* managed : records_of(call.state, session.managed_policies()))
    policies.push_back(managed->document);
  std::vector<const oidc::Claim*> others;
  for (const oidc::Claim& claim : call.web_identity->claims) {
    const auto tests_it = [&](const policy::PolicyPtr& each) { return each->uses_key(claim.key); };
    if (claim.is_standard || std::ranges::any_of(policies, tests_it))
      add_claim(claim, session);
    else
      others.push_back(&claim);
  }
  std::ranges::stable_sort(others, {}, claim_bytes);
  std::size_t bytes = session.ByteSizeLong();
  for (const oidc::Claim* claim : others) {
    bytes += claim_bytes(claim);
    if (bytes <= kSessionWithAllClaimsBytes)
      add_claim(*claim, session);
    else
      session.add_omitted_claims(policy::key_digest(claim->key));
  }
}

// MinIO's clients send no role, or a made-up ARN such as arn:xxx:xxx:xxx:xxxx.
bool is_minio_request(const Call& call) {
  const std::string arn = call.parameters.get("RoleArn");
  return call.state.options().serves_minio_clients() &&
         call.state.find_account(access::account_of_arn(arn)) == nullptr;
}

}  // namespace

Result<void> get_caller_identity(Call& call) {
  call.xml()
      .element("Arn", call.caller.arn)
      .element("UserId", call.caller.context.find("aws:userid").at(0))
      .element("Account", call.account());
  return {};
}

Result<void> get_session_token(Call& call) {
  const bool is_root = call.caller.type == access::Identity::Type::root;
  return open_user_session(call, is_root ? kHourS : 12 * kHourS);
}

Result<void> assume_role(Call& call) {
  if (is_minio_request(call)) return open_user_session(call, kHourS);
  const Parameters& parameters = call.parameters;
  pb::SessionToken session = session_from(call.caller);
  PREDA_TRY(const access::NamedTexts tags, parameters.tags());
  PREDA_CHECK(add_session_tags(call, session, tags, parameters.list("TransitiveTagKeys")));
  if (const std::string* source = parameters.find("SourceIdentity")) {
    PREDA_CHECK(kSessionName.check("SourceIdentity", *source));
    if (!session.source_identity().empty() && session.source_identity() != *source)
      return invalid("cannot change the source identity of a session");
    session.set_source_identity(*source);
  }
  if (const std::string* id = parameters.find("ExternalId"))
    call.context.add("sts:ExternalId", *id);
  PREDA_TRY(const Record* role, authorize_role(call, session));
  PREDA_CHECK(add_session_policies(call, session, role->entity().account()));
  return open_role_session(call, *role, session);
}

Result<void> assume_role_with_web_identity(Call& call) {
  const oidc::WebIdentity& web = *call.web_identity;
  pb::SessionToken session;
  session.set_provider(web.provider_id);
  session.set_subject(web.subject.substr(0, kSubjectMaxBytes));
  call.xml()
      .element("SubjectFromWebIdentityToken", web.subject)
      .element("Audience", web.audience)
      .element("Provider", web.provider_arn);
  if (!web.user_id.empty()) return open_person_session(call, session);
  PREDA_CHECK(add_session_tags(call, session, web.tags, web.transitive_tags));
  for (const oidc::Claim& claim : web.claims) {
    for (const std::string& value : claim.values) call.context.add(claim.key, value);
  }
  PREDA_TRY(const Record* role, authorize_role(call, session));
  PREDA_CHECK(add_session_policies(call, session, role->entity().account()));
  keep_claims(call, *role, session);
  return open_role_session(call, *role, session);
}

}  // namespace predastore::iam
