#include "access/bucket/acl_syntax.h"

#include <algorithm>
#include <array>
#include <utility>

#include "s3wire/header_syntax.h"
#include "s3wire/settings/schema.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

using access::Acl;
using access::Permission;

constexpr std::size_t kAclGrantsMax = 100;
constexpr std::size_t kGrantHeadersMaxBytes = 8192;

struct AclGroup {
  std::string_view name;
  std::string_view uri;
};
constexpr auto kAclGroups = std::to_array<AclGroup>({
    {access::kAllUsers, "http://acs.amazonaws.com/groups/global/AllUsers"},
    {access::kAuthenticatedUsers, "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"},
    {access::kLogDelivery, "http://acs.amazonaws.com/groups/s3/LogDelivery"},
});

constexpr auto kGrantHeaders = std::to_array<std::pair<std::string_view, Permission>>({
    {"x-amz-grant-read", Permission::read},
    {"x-amz-grant-write", Permission::write},
    {"x-amz-grant-read-acp", Permission::read_acp},
    {"x-amz-grant-write-acp", Permission::write_acp},
    {"x-amz-grant-full-control", Permission::full_control},
});

constexpr auto kAclOwner = std::to_array<ElementRule>({{"ID"}, {"DisplayName"}});
constexpr auto kAclGrantee =
    std::to_array<ElementRule>({{"ID"}, {"DisplayName"}, {"URI"}, {"EmailAddress"}});
constexpr auto kAclGrant =
    std::to_array<ElementRule>({{"Grantee", 1, 1, kAclGrantee}, {"Permission", 1, 1}});
constexpr auto kAclGrants = std::to_array<ElementRule>({{"Grant", 0, kAclGrantsMax, kAclGrant}});
constexpr auto kAclParts = std::to_array<ElementRule>(
    {{"Owner", 0, 1, kAclOwner}, {"AccessControlList", 1, 1, kAclGrants}});
constexpr ElementRule kAclRoot{"AccessControlPolicy", 1, 1, kAclParts};

S3Result<std::string> resolve_grantee(std::string_view type, std::string_view value,
                                      const access::AccessState& state) {
  if (http::equal_ignoring_case(type, "id")) {
    if (const access::Account* account = state.find_account_by_canonical_id(value))
      return account->id;
    return invalid_argument("Invalid id", "CanonicalUser/ID", value);
  }
  if (http::equal_ignoring_case(type, "uri")) {
    const auto group = std::ranges::find(kAclGroups, value, &AclGroup::uri);
    if (group != kAclGroups.end()) return std::string{group->name};
    return invalid_argument("Invalid group uri", "Group/URI", value);
  }
  if (http::equal_ignoring_case(type, "emailAddress"))
    return S3Code::UnresolvableGrantByEmailAddress;
  return invalid_argument("A grantee must have the form id=ID or uri=URI.", "Grantee", type);
}

S3Result<Acl> canned_acl(std::string_view name, const AclOwners& owners) {
  Acl acl;
  if (name == "public-read" || name == "public-read-write") {
    acl.grants.push_back({access::kAllUsers, Permission::read});
    if (name == "public-read-write") acl.grants.push_back({access::kAllUsers, Permission::write});
  } else if (name == "authenticated-read") {
    acl.grants.push_back({access::kAuthenticatedUsers, Permission::read});
  } else if (name == "log-delivery-write") {
    acl.grants.push_back({access::kLogDelivery, Permission::write});
    acl.grants.push_back({access::kLogDelivery, Permission::read_acp});
  } else if (name == "bucket-owner-read" || name == "bucket-owner-full-control") {
    const auto permission =
        name == "bucket-owner-read" ? Permission::read : Permission::full_control;
    if (owners.bucket != owners.resource) acl.grants.push_back({owners.bucket, permission});
  } else if (name != "private" && name != "aws-exec-read") {
    return invalid_argument("The canned ACL is unknown.", "x-amz-acl", name);
  }
  acl.grants.push_back({owners.resource, Permission::full_control});
  return acl;
}

// Each header is a list such as: id="1234", uri=http://...
S3Result<Acl> granted_acl(const http::Headers& headers, const access::AccessState& state) {
  Acl acl;
  std::size_t size_bytes = 0;
  for (const auto& [name, permission] : kGrantHeaders) {
    std::string_view list = headers.get(name);
    size_bytes += list.size();
    while (!list.empty()) {
      if (acl.grants.size() == kAclGrantsMax || size_bytes > kGrantHeadersMaxBytes)
        return invalid_argument("An ACL is limited to 100 grants and 8 KiB of headers.", name, "");
      const std::string_view entry = take_list_element(list);
      const std::string_view type = entry.substr(0, entry.find('='));
      std::string_view value = entry.substr(std::min(type.size() + 1, entry.size()));
      if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
        value = value.substr(1, value.size() - 2);
      PREDA_TRY(std::string grantee, resolve_grantee(type, value, state));
      acl.grants.push_back({std::move(grantee), permission});
    }
  }
  return acl;
}

S3Result<Acl::Grant> parse_grant(const Element& grant, const access::AccessState& state) {
  const auto permission = access::permission_named(grant.text_of("Permission"));
  const auto& names = grant.find("Grantee")->children;
  const auto identifies = [](const Element& each) {
    return each.name != "DisplayName" && !each.text.empty();
  };
  if (!permission)
    return S3Error{S3Code::MalformedACLError,
                   "Permission must be FULL_CONTROL, READ, WRITE, READ_ACP or WRITE_ACP"};
  if (std::ranges::count_if(names, identifies) != 1)
    return S3Error{S3Code::MalformedACLError,
                   "Grantee must contain one of ID, URI and EmailAddress"};
  const auto name = std::ranges::find_if(names, identifies);
  PREDA_TRY(std::string grantee, resolve_grantee(name->name, name->text, state));
  return Acl::Grant{std::move(grantee), *permission};
}

}  // namespace

Owner Owner::of_account(const access::AccessState& state, const std::string& account) {
  const access::Account* found = state.find_account(account);
  if (found == nullptr) return {account, "deleted account"};
  return {found->canonical_id, found->name};
}

void write_owner(XmlWriter& xml, std::string_view element, const Owner& owner) {
  xml.open(element).element("ID", owner.id).element("DisplayName", owner.display_name).close();
}

bool is_acl_header(std::string_view name) {
  return http::equal_ignoring_case(name, "x-amz-acl") ||
         std::ranges::any_of(kGrantHeaders, [&](const auto& header) {
           return http::equal_ignoring_case(name, header.first);
         });
}

S3Result<void> check_without_acls(const http::Headers& headers) {
  for (const http::Header& header : headers.entries()) {
    if (http::starts_ignoring_case(header.name, "x-amz-grant-"))
      return S3Code::AccessControlListNotSupported;
  }
  const std::string* acl = headers.find("x-amz-acl");
  if (acl == nullptr || *acl == "private" || *acl == "bucket-owner-full-control" ||
      *acl == "bucket-owner-read")
    return {};
  return S3Code::AccessControlListNotSupported;
}

bool has_only_public_canned_acl(const http::Headers& headers) {
  const std::string_view acl = headers.get("x-amz-acl");
  return (acl == "public-read" || acl == "public-read-write" || acl == "authenticated-read") &&
         std::ranges::none_of(headers.entries(), [](const http::Header& header) {
           return http::starts_ignoring_case(header.name, "x-amz-grant-");
         });
}

S3Error public_acl_blocked() {
  return {S3Code::AccessDenied,
          "The ACL is public, and BlockPublicAcls is set for the bucket or its account. Change the "
          "public access block first."};
}

S3Result<std::optional<Acl>> parse_acl_headers(const http::Headers& headers,
                                               const AclOwners& owners,
                                               const access::AccessState& state) {
  PREDA_TRY(Acl acl, granted_acl(headers, state));
  if (const std::string* canned = headers.find("x-amz-acl")) {
    if (!acl.grants.empty()) {
      return S3Error{S3Code::InvalidRequest,
                     "Specifying both Canned ACLs and Header Grants is not allowed"};
    }
    PREDA_TRY(acl, canned_acl(*canned, owners));
  }
  if (acl.grants.empty()) return std::optional<Acl>{};
  return std::optional{std::move(acl)};
}

S3Result<Acl> parse_acl_document(std::string_view document, const std::string& owner,
                                 const access::AccessState& state) {
  const S3Result<Element> root = parse_by(kAclRoot, document);
  if (!root) return S3Error{S3Code::MalformedACLError, root.error().message};
  const Element* named = root->find("Owner");
  if (named != nullptr && named->text_of("ID") != Owner::of_account(state, owner).id)
    return S3Error{S3Code::AccessDenied, "An ACL cannot change the owner."};
  Acl acl;
  for (const Element& element : root->find("AccessControlList")->children) {
    PREDA_TRY(Acl::Grant grant, parse_grant(element, state));
    acl.grants.push_back(std::move(grant));
  }
  // The order has no meaning. Public grants come first, as in canned ACLs.
  std::ranges::stable_partition(acl.grants, &Acl::Grant::is_public);
  return acl;
}

std::string acl_xml(const Acl& acl, const std::string& owner, const access::AccessState& state) {
  const std::string type = R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type=)";
  XmlWriter xml;
  xml.open_root("AccessControlPolicy");
  write_owner(xml, "Owner", Owner::of_account(state, owner));
  xml.open("AccessControlList");
  for (const Acl::Grant& grant : acl.grants) {
    xml.open("Grant");
    const auto group = std::ranges::find(kAclGroups, grant.grantee, &AclGroup::name);
    if (group != kAclGroups.end()) {
      xml.open("Grantee", type + "\"Group\"").element("URI", group->uri);
    } else {
      const Owner grantee = Owner::of_account(state, grant.grantee);
      xml.open("Grantee", type + "\"CanonicalUser\"");
      xml.element("ID", grantee.id).element("DisplayName", grantee.display_name);
    }
    xml.close().element("Permission", access::permission_name(grant.permission)).close();
  }
  xml.close().close();
  return std::move(xml).take();
}

}  // namespace predastore::s3
