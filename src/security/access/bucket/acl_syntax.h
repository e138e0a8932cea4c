#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/bucket/acl.h"
#include "access/identity/access_state.h"
#include "http/message.h"
#include "s3wire/error_table.h"
#include "s3wire/xml_writer.h"

// ACLs in requests and responses. Clients name accounts by their canonical ids.
namespace predastore::s3 {

// Who owns buckets and objects, as listings say it.
struct Owner {
  std::string id;  // 64 hexadecimal digits, as AWS's canonical user ids
  std::string display_name;

  static Owner of_account(const access::AccessState& state, const std::string& account);
};
void write_owner(XmlWriter& xml, std::string_view element, const Owner& owner);

// Account ids. They are equal for the ACL of a bucket.
struct AclOwners {
  std::string resource;
  std::string bucket;
};

// x-amz-acl or x-amz-grant-*.
bool is_acl_header(std::string_view name);
// Where ACLs are disabled, only canned ACLs that grant nothing to others are accepted.
S3Result<void> check_without_acls(const http::Headers& headers);
// Under the MinIO profile, such a bucket ignores these ACLs.
bool has_only_public_canned_acl(const http::Headers& headers);
// The response to a public ACL under BlockPublicAcls.
S3Error public_acl_blocked();

// nullopt if the request has no ACL header.
S3Result<std::optional<access::Acl>> parse_acl_headers(const http::Headers& headers,
                                                       const AclOwners& owners,
                                                       const access::AccessState& state);
S3Result<access::Acl> parse_acl_document(std::string_view document, const std::string& owner,
                                         const access::AccessState& state);
std::string acl_xml(const access::Acl& acl, const std::string& owner,
                    const access::AccessState& state);

}  // namespace predastore::s3
