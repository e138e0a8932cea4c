#include "access/identity/record.h"

#include <fmt/format.h>

#include <utility>

#include "access/policy/denials.h"
#include "base/reason.h"

namespace predastore::access {
namespace {

constexpr std::string_view kDenyAll =
    R"({"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}})";

// An unreadable policy must neither grant access nor make the other identities unavailable.
policy::PolicyPtr compile_or_deny(Record& record, std::string_view text,
                                  const policy::ParseOptions& options) {
  auto compiled = compile_policy(text, options);
  if (!compiled) {
    record.policy_error = std::move(compiled).error();
    return *compile_policy(kDenyAll, {.name = options.name + " (unreadable)"});
  }
  const auto problem = policy::find_ineffective_denial(**compiled);
  if (problem && !record.ineffective_denial)
    record.ineffective_denial = fmt::format("{}, {}", options.name, *problem);
  return *std::move(compiled);
}

void compile_entity(Record& record) {
  const Entity& entity = record.entity();
  record.arn = arn_of(entity);
  const std::string owner = fmt::format("{}/{}", records::kind_name(entity.kind()), entity.name());
  for (const pb::NamedText& each : entity.inline_policies())
    record.inline_policies.push_back(
        compile_or_deny(record, each.text(), {.name = owner + "/" + each.name()}));
  if (entity.kind() == Entity::POLICY) {
    std::string_view text;
    for (const pb::PolicyVersion& version : entity.versions()) {
      if (version.number() == entity.default_version()) text = version.document();
    }
    record.document = compile_or_deny(record, text, {.name = entity.name()});
  } else if (entity.kind() == Entity::ROLE) {
    policy::ParseOptions options{.kind = policy::PolicyKind::trust, .name = owner + " (trust)"};
    options.bind_principal = [&](const std::string& arn) -> std::optional<std::string> {
      for (const pb::NamedText& trusted : entity.trusted_ids()) {
        if (trusted.name() == arn) return trusted.text();
      }
      return std::nullopt;
    };
    record.document = compile_or_deny(record, entity.trust_policy(), options);
  }
}

RecordPtr aws_policy(const char* name, std::string_view actions) {
  pb::AccessRecord stored;
  Entity& entity = *stored.mutable_entity();
  entity.set_kind(Entity::POLICY);
  entity.set_id(records::aws_policy_id(name));
  entity.set_account(std::string{kAwsAccount});
  entity.set_name(name);
  entity.set_path("/");
  entity.set_default_version(1);
  pb::PolicyVersion& version = *entity.add_versions();
  version.set_number(1);
  version.set_document(fmt::format(R"({{"Version": "2012-10-17", "Statement": )"
                                   R"([{{"Effect": "Allow", "Action": [{}], "Resource": "*"}}]}})",
                                   actions));
  return compile_record(std::move(stored));
}

}  // namespace

RecordPtr compile_record(pb::AccessRecord stored) {
  auto record = std::make_shared<Record>();
  record->name = records::name_of(stored);
  record->stored = std::move(stored);
  if (record->stored.has_entity()) {
    compile_entity(*record);
  } else if (record->stored.has_account()) {
    const pb::Account& account = record->stored.account();
    record->account = {account.id(),           account.name(),
                       account.canonical_id(), account.public_access_block(),
                       account.is_disabled(),  account.quota_bytes()};
  } else if (!record->key().policy().empty()) {
    record->document = compile_or_deny(*record, record->key().policy(), {.name = record->name});
  }
  return record;
}

std::string arn_of(const Entity& entity) {
  return fmt::format("arn:aws:iam::{}:{}{}{}", entity.account(), records::kind_name(entity.kind()),
                     entity.path(), entity.name());
}

std::string root_arn(std::string_view account) {
  return fmt::format("arn:aws:iam::{}:root", account);
}

std::string_view account_of_arn(std::string_view arn) {
  constexpr std::string_view kStart = "arn:aws:iam::";
  if (!arn.starts_with(kStart)) return {};
  arn.remove_prefix(kStart.size());
  return arn.substr(0, arn.find(':'));
}

Result<policy::PolicyPtr> compile_policy(std::string_view text,
                                         const policy::ParseOptions& options) {
  auto compiled = policy::parse_policy(text, options);
  if (!compiled && compiled.error().code == ErrorCode::InvalidArgument)
    return make_error(Reason::malformed_policy, compiled.error().detail);
  return compiled;
}

const std::vector<RecordPtr>& aws_policies() {
  static const std::vector<RecordPtr> policies = {
      aws_policy("AdministratorAccess", R"("*")"),
      aws_policy("AmazonS3FullAccess", R"("s3:*")"),
      aws_policy("AmazonS3ReadOnlyAccess", R"("s3:Get*", "s3:List*")"),
      aws_policy("IAMFullAccess", R"("iam:*")"),
      aws_policy("IAMReadOnlyAccess", R"("iam:Get*", "iam:List*")"),
      aws_policy("ReadOnlyAccess", R"("iam:Get*", "iam:List*", "s3:Get*", "s3:List*")"),
  };
  return policies;
}

}  // namespace predastore::access
