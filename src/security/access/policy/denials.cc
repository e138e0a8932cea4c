#include "access/policy/denials.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "access/policy/admin_actions.h"
#include "access/policy/s3_actions.h"
#include "base/parse.h"

namespace predastore::access::policy {
namespace {

// A set of request types. They differ in their resources or their condition keys.
using Requests = std::uint32_t;
constexpr Requests kS3Account = 1U << 0;
constexpr Requests kS3Listing = 1U << 1;
constexpr Requests kS3OtherBucket = 1U << 2;
constexpr Requests kS3Replacement = 1U << 3;  // ignores the tags of the existing object
constexpr Requests kS3OtherObject = 1U << 4;
constexpr Requests kIam = 1U << 5;
constexpr Requests kSts = 1U << 6;
constexpr Requests kAdminBucket = 1U << 7;
constexpr Requests kAdminCluster = 1U << 8;
constexpr Requests kTargetUse = 1U << 9;
constexpr Requests kS3Bucket = kS3Listing | kS3OtherBucket;
constexpr Requests kS3Object = kS3Replacement | kS3OtherObject;
constexpr Requests kS3 = kS3Account | kS3Bucket | kS3Object;
constexpr Requests kAllRequests = kS3 | kIam | kSts | kAdminBucket | kAdminCluster | kTargetUse;

// The condition keys that requests can have, in lower case. "*" stands for any suffix.
struct KnownKeys {
  Requests requests;
  std::string_view names;  // separated by spaces
};
constexpr auto kKnownKeys = std::to_array<KnownKeys>({
    {kAllRequests,
     "aws:currenttime aws:epochtime aws:federatedprovider aws:multifactorauthpresent "
     "aws:principalaccount aws:principalarn aws:principalisawsservice aws:principaltag/* "
     "aws:principaltype aws:referer aws:requestedregion aws:resourceaccount aws:securetransport "
     "aws:sourceidentity aws:sourceip aws:tokenissuetime aws:useragent aws:userid aws:username "
     "aws:viaawsservice s3:resourceaccount"},
    {kS3OtherBucket | kIam | kSts, "aws:requesttag/* aws:tagkeys"},
    {kIam | kSts, "aws:resourcetag/* iam:resourcetag/*"},
    {kIam, "iam:permissionsboundary iam:policyarn"},
    {kSts, "sts:externalid sts:rolesessionname sts:sourceidentity sts:transitivetagkeys"},
    {kS3Listing | kS3Account, "s3:delimiter s3:max-keys s3:prefix"},
    {kS3OtherBucket, "s3:locationconstraint"},
    {kS3OtherObject, "s3:existingobjecttag/*"},
    {kS3Object,
     "s3:object-lock-legal-hold s3:object-lock-mode s3:object-lock-remaining-retention-days "
     "s3:object-lock-retain-until-date s3:objectcreationoperation s3:requestobjecttag/* "
     "s3:requestobjecttagkeys s3:versionid"},
    {kS3,
     "predastore:bucketversioning s3:authtype s3:if-match s3:if-none-match s3:signatureage "
     "s3:signatureversion s3:tlsversion s3:x-amz-acl s3:x-amz-bucket-object-lock-enabled "
     "s3:x-amz-bypass-governance-retention s3:x-amz-checksum-* s3:x-amz-content-sha256 "
     "s3:x-amz-copy-source* s3:x-amz-expected-bucket-owner s3:x-amz-grant-full-control "
     "s3:x-amz-grant-read s3:x-amz-grant-read-acp s3:x-amz-grant-write s3:x-amz-grant-write-acp "
     "s3:x-amz-meta-* s3:x-amz-metadata-directive s3:x-amz-object-lock-* s3:x-amz-object-ownership "
     "s3:x-amz-server-side-encryption s3:x-amz-server-side-encryption-aws-kms-key-id "
     "s3:x-amz-server-side-encryption-bucket-key-enabled s3:x-amz-server-side-encryption-context "
     "s3:x-amz-server-side-encryption-customer-algorithm s3:x-amz-storage-class s3:x-amz-tagging "
     "s3:x-amz-tagging-directive s3:x-amz-website-redirect-location"},
    // Every x-amz- header is a key. AWS has no keys for these.
    {kS3,
     "s3:x-amz-bucket-object-lock-token s3:x-amz-client-token "
     "s3:x-amz-confirm-remove-self-bucket-access s3:x-amz-date s3:x-amz-decoded-content-length "
     "s3:x-amz-if-match-* s3:x-amz-max-parts s3:x-amz-mfa s3:x-amz-mp-object-size "
     "s3:x-amz-object-attributes s3:x-amz-optional-object-attributes s3:x-amz-part-number-marker "
     "s3:x-amz-request-payer s3:x-amz-sdk-checksum-algorithm s3:x-amz-security-token "
     "s3:x-amz-source-expected-bucket-owner s3:x-amz-trailer s3:x-amz-user-agent "
     "s3:x-amz-write-offset-bytes"},
});

struct KnownAction {
  std::string name;  // in lower case
  Requests request;
};

Requests s3_request_of(const std::string& action) {
  if (action == "s3:ListAllMyBuckets") return kS3Account;
  if (action.starts_with("s3:ListBucket") || action == "s3:ListenBucketNotification" ||
      action == "predastore:ListChanges")
    return kS3Listing;
  if (!applies_to_objects(action)) return kS3OtherBucket;
  const bool is_replacement = action == "s3:PutObject" || action == "s3:DeleteObject" ||
                              action == "s3:DeleteObjectVersion" ||
                              action == "s3:BypassGovernanceRetention";
  return is_replacement ? kS3Replacement : kS3OtherObject;
}

std::vector<KnownAction> list_known_actions() {
  std::vector<KnownAction> actions{{"s3:getaccountpublicaccessblock", kS3Account},
                                   {"s3:putaccountpublicaccessblock", kS3Account}};
  for (const std::string& name : s3_action_names())
    actions.push_back({fold_case(name), s3_request_of(name)});
  for (const std::string_view name : admin_actions_on_buckets())
    actions.push_back({std::string{kAdminService} + fold_case(name), kAdminBucket});
  for (const std::string_view name : admin_actions_on_cluster())
    actions.push_back({std::string{kAdminService} + fold_case(name), kAdminCluster});
  actions.push_back({fold_case(kUseTargetAction), kTargetUse});
  actions.push_back({fold_case(kStandbyAction), kS3Account});
  return actions;
}

bool matches_text(const Pattern& pattern, std::string_view text) {
  const MapContext no_keys;
  MatchState state{no_keys};
  return pattern.matches(text, state);
}

// MinIO's "admin" is no service of AWS, and its users expect it to cover cluster administration.
bool is_of_other_service(const Pattern& action) {
  constexpr auto kServices =
      std::to_array<std::string_view>({"s3:", "iam:", "sts:", "admin:", kAdminService});
  const std::string_view name = action.literal_prefix();
  return !name.empty() && std::ranges::none_of(kServices, [name](std::string_view service) {
    return name.starts_with(service);
  });
}

Requests requests_of_action(const Pattern& action) {
  static const std::vector<KnownAction> kActions = list_known_actions();
  if (action.matches_everything()) return kAllRequests;
  if (action.literal_prefix().starts_with("iam:")) return kIam;
  if (action.literal_prefix().starts_with("sts:")) return kSts;
  Requests requests = 0;
  for (const KnownAction& known : kActions) {
    if ((requests & known.request) == 0 && matches_text(action, known.name))
      requests |= known.request;
  }
  return requests;
}

Requests requests_of_resource(const Pattern& resource) {
  if (resource.matches_everything()) return kAllRequests;
  const std::string_view start = resource.literal_prefix();
  const auto can_start_with = [&](std::string_view text) {
    return start.starts_with(text) || (!resource.is_literal() && text.starts_with(start));
  };
  constexpr std::string_view kS3Prefix = "arn:aws:s3:::";
  Requests requests = 0;
  if (can_start_with("arn:aws:iam::")) requests |= kIam | kSts;
  if (can_start_with("arn:aws:sqs:")) requests |= kTargetUse;
  if (!can_start_with(kS3Prefix)) return requests;
  const std::string_view path = start.substr(std::min(start.size(), kS3Prefix.size()));
  const auto is_invalid = [](char c) { return c == ' ' || c == ':' || (c >= 'A' && c <= 'Z'); };
  if (std::ranges::any_of(path.substr(0, path.find('/')), is_invalid)) return requests;
  if (!resource.requires_character('/')) requests |= kS3Bucket | kAdminBucket;
  const bool has_key = start.find('/') < start.size() - 1;
  if (has_key || !resource.is_literal()) requests |= kS3Object;
  if (matches_text(resource, "arn:aws:s3:::*")) requests |= kS3Account;
  return requests;
}

// The claims of a provider are named HOST[:PORT][/PATH]:CLAIM.
bool is_claim_key(std::string_view key) {
  const std::size_t colon = key.find(':');
  const std::string_view service = key.substr(0, colon);
  constexpr auto kServices = std::to_array<std::string_view>(
      {"aws", "s3", "iam", "sts", "predastore", "jwt", "ldap", "saml"});
  // A host without a domain looks like a misspelled service, so only common claims count there.
  constexpr auto kClaims = std::to_array<std::string_view>(
      {"sub", "aud", "azp", "amr", "email", "groups", "roles", "name", "preferred_username"});
  if (colon == std::string_view::npos || std::ranges::count(kServices, service) > 0) return false;
  return service.find_first_of("./") != std::string_view::npos || key.rfind(':') != colon ||
         std::ranges::count(kClaims, key.substr(colon + 1)) > 0;
}

Requests requests_with_key(std::string_view key) {
  if (is_claim_key(key)) return kAllRequests;
  for (const KnownKeys& row : kKnownKeys) {
    for (std::string_view names = row.names; !names.empty();) {
      const std::string_view name = take_until(names, ' ');
      if (name.ends_with('*') ? key.starts_with(name.substr(0, name.size() - 1)) : key == name)
        return row.requests;
    }
  }
  return 0;
}

bool holds_without_its_key(const Condition& condition) {
  const MapContext no_keys;
  MatchState state{no_keys};
  return condition.holds(state);
}

bool compares_range_as_text(const Condition& condition) {
  const auto is_range = [](const Pattern& value) { return value.requires_character('/'); };
  return condition.key == "aws:sourceip" && !condition.patterns.empty() &&
         std::ranges::all_of(condition.patterns, is_range);
}

std::string action_text(const Pattern& action) {
  return fmt::format("{}{}", action.literal_prefix(), action.is_literal() ? "" : "*");
}

std::string resource_problem(const Pattern& action, Requests requests) {
  const std::string name = action_text(action);
  if (requests == 0)
    return fmt::format(
        "the action {} does not exist in Predastore{}", name,
        name.starts_with("admin:") ? ". Cluster administration is predastore:*" : "");
  const char* resource = "\"*\"";
  if ((requests & (kS3Bucket | kAdminBucket)) != 0) resource = "arn:aws:s3:::BUCKET";
  if ((requests & kS3Object) != 0) resource = "arn:aws:s3:::BUCKET/*";
  return fmt::format("{} applies to none of its resources. Add a resource such as {}{}", name,
                     resource,
                     (requests & (kS3Bucket | kS3Object)) != 0
                         ? ", with the bucket name in lower case and no region or account"
                         : "");
}

std::optional<std::string> principal_problem(const Statement& statement, PolicyKind kind,
                                             const PrincipalCheck& exists) {
  const Element<Principal>& principals = statement.principals;
  for (const Principal& principal : principals.values) {
    if (principals.is_negated && principal.type == Principal::Type::everyone)
      return "a principal, because NotPrincipal excludes everyone";
    if (principals.is_negated) continue;
    if (kind == PolicyKind::bucket && principal.type == Principal::Type::federated)
      return "a Federated principal, which S3 requests do not have. Name the role, or test "
             "aws:FederatedProvider";
    if (exists && !exists(principal))
      return fmt::format("the principal {:?}, whose account does not exist", principal.name);
  }
  return std::nullopt;
}

std::optional<std::string> statement_problem(const Statement& statement, PolicyKind kind) {
  Requests of_resources = statement.resources.is_negated ? kAllRequests : 0;
  std::string_view unknown_variable;
  for (const Pattern& resource : statement.resources.values) {
    const std::vector<std::string_view> keys = resource.required_keys();
    const auto unknown = std::ranges::find(keys, Requests{0}, requests_with_key);
    if (unknown == keys.end())
      of_resources |= requests_of_resource(resource);
    else
      unknown_variable = *unknown;
  }
  if (of_resources == 0 && !unknown_variable.empty())
    return fmt::format("no request has the variable {:?} of its resource", unknown_variable);
  if (kind == PolicyKind::trust) of_resources = kSts;
  if (kind == PolicyKind::bucket) of_resources &= kS3Bucket | kS3Object;
  for (const auto* element : {&statement.actions, &statement.resources}) {
    if (element->is_negated && std::ranges::any_of(element->values, &Pattern::matches_everything))
      return "NotAction or NotResource excludes everything";
  }

  Requests requests = statement.actions.is_negated ? of_resources : 0;
  std::optional<std::string> problem;
  for (const Pattern& action : statement.actions.values) {
    if (statement.actions.is_negated) break;
    if (is_of_other_service(action)) continue;
    const Requests of_action = requests_of_action(action);
    requests |= of_action & of_resources;
    if ((of_action & of_resources) == 0 && !problem) problem = resource_problem(action, of_action);
  }
  if (problem && (requests == 0 || kind == PolicyKind::bucket)) return problem;

  for (const Condition& condition : statement.conditions) {
    if (requests == 0 || holds_without_its_key(condition)) continue;
    if (compares_range_as_text(condition)) return "an address range needs the operator IpAddress";
    const Requests with_key = requests_with_key(condition.key);
    if (with_key == 0)
      return fmt::format("no request has the condition key {:?}. Correct or remove the statement",
                         condition.key);
    requests &= with_key;
    if (requests == 0)
      return fmt::format("the condition key {:?} applies to none of its actions", condition.key);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> find_ineffective_denial(const Policy& policy,
                                                   const PrincipalCheck& exists) {
  for (const Statement& statement : policy.statements) {
    if (!statement.is_deny) continue;
    if (const auto principal = principal_problem(statement, policy.kind, exists))
      return fmt::format("line {}: the Deny can never match {}", statement.line, *principal);
    if (const auto problem = statement_problem(statement, policy.kind))
      return fmt::format("line {}: the Deny can never match: {}", statement.line, *problem);
  }
  return std::nullopt;
}

}  // namespace predastore::access::policy
