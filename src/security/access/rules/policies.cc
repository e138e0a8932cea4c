#include "access/rules/policies.h"

#include <fmt/format.h>

#include "access/identity/session_token.h"
#include "access/policy/evaluate.h"
#include "access/rules/lists.h"
#include "access/rules/validation.h"

namespace predastore::access {
namespace {

constexpr const char* kRevocationName = "AWSRevokeOlderSessions";  // as in AWS's console
constexpr std::size_t kRevocationMaxBytes = 512;

}  // namespace

Result<std::uint32_t> add_policy_version(Entity& managed, const std::string& document,
                                         std::int64_t now_ms) {
  PREDA_CHECK(compile_policy(document));
  const std::uint32_t number = managed.last_version() + 1;
  managed.set_last_version(number);
  if (managed.versions().empty()) managed.set_default_version(number);
  pb::PolicyVersion& version = *managed.add_versions();
  version.set_number(number);
  version.set_document(document);
  version.set_created_ms(now_ms);
  return number;
}

Result<const pb::PolicyVersion*> get_policy_version(const Entity& managed, std::uint32_t number) {
  for (const pb::PolicyVersion& version : managed.versions()) {
    if (version.number() == number) return &version;
  }
  return not_found("version", fmt::format("v{} of policy {}", number, managed.name()));
}

Result<void> delete_policy_version(Entity& managed, std::uint32_t number) {
  PREDA_CHECK(get_policy_version(managed, number));
  if (number == managed.default_version())
    return make_error(ErrorCode::Conflict,
                      "cannot delete the default version of policy " + managed.name() +
                          ". Set another default version, or delete the policy");
  auto& versions = *managed.mutable_versions();
  versions.erase(std::find_if(versions.begin(), versions.end(),
                              [&](const auto& version) { return version.number() == number; }));
  return {};
}

Result<void> set_trust_policy(const AccessState& state, Entity& role, const std::string& document) {
  role.set_trust_policy(document);
  role.clear_trusted_ids();
  policy::ParseOptions options{.kind = policy::PolicyKind::trust};
  options.bind_principal = [&](const std::string& arn) {
    std::optional<std::string> id = state.principal_id(arn);
    if (id) set_named(*role.mutable_trusted_ids(), arn, *id);
    return id;
  };
  PREDA_CHECK(compile_policy(document, options));
  return {};
}

bool is_session_revocation(const pb::NamedText& inline_policy) {
  return policy::fold_case(inline_policy.name()) == policy::fold_case(kRevocationName) &&
         inline_policy.text().size() <= kRevocationMaxBytes;
}

void revoke_sessions(Entity& role, std::int64_t now_ms) {
  set_named(*role.mutable_inline_policies(), kRevocationName,
            R"({"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "*", )"
            R"("Resource": "*", "Condition": {"DateLessThanEquals": {"aws:TokenIssueTime": ")" +
                policy_date(now_ms) + R"("}}}]})");
}

bool has_revoked_session(const Record& role, std::int64_t issued_ms) {
  const NamedTexts& texts = role.entity().inline_policies();
  const auto found = std::find_if(texts.begin(), texts.end(), is_session_revocation);
  if (found == texts.end()) return false;
  const auto index = static_cast<std::size_t>(found - texts.begin());
  policy::MapContext context;
  context.add("aws:TokenIssueTime", policy_date(issued_ms));
  const std::string& account = role.entity().account();
  const policy::Request request{
      {policy::Caller::Type::role_session, account}, "sts:AssumeRole", "*", account, context};
  const policy::Policies revocation{std::span{role.inline_policies}.subspan(index, 1)};
  return policy::evaluate(request, revocation).reason == policy::Decision::Reason::explicit_deny;
}

}  // namespace predastore::access
