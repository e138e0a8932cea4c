#include <utility>

#include "access/policy/json_tree.h"
#include "access/policy/parse.h"
#include "s3/authorization/authorizer.h"
#include "s3/operations/operations.h"
#include "s3wire/xml_writer.h"

namespace predastore::s3 {
namespace {

// MinIO's "ID" is stored as AWS's "Id", which every release can parse.
std::string with_standard_policy_id(const std::string& text) {
  auto root = access::policy::parse_json_tree(text);
  if (!root || root->find("ID") == nullptr) return text;
  for (access::policy::JsonNode& member : root->children) {
    if (member.name == "ID") member.name.back() = 'd';
  }
  return access::policy::json_text(*root);
}

}  // namespace

Task<S3Result<Reply>> get_bucket_policy(Call& call) {
  PREDA_CO_CHECK(co_await find_bucket(call));
  if (call.permit.bucket().bucket_policy == nullptr) co_return unset_setting(call);
  // An older state would show a user that was just created as deleted.
  PREDA_CO_TRY(const auto state,
               as_s3(co_await call.authorizer.identities().latest(call.deadline())));
  Reply reply;
  reply.headers.add("Content-Type", "application/json");
  reply.body = call.permit.bucket().current_policy_text(*state);
  co_return reply;
}

Task<S3Result<Reply>> get_bucket_policy_status(Call& call) {
  PREDA_CO_CHECK(co_await find_bucket(call));
  const access::BucketAccess& bucket = call.permit.bucket();
  if (bucket.bucket_policy == nullptr && !bucket.has_acls()) co_return unset_setting(call);
  const bool is_acl_public = bucket.has_acls() && bucket.acl && bucket.acl->is_public() &&
                             !bucket.effective_block(call.permit.state()).ignores_acls;
  XmlWriter xml;
  xml.open_root("PolicyStatus")
      .element("IsPublic", bucket.is_policy_public || is_acl_public)
      .close();
  co_return xml_reply(std::move(xml).take());
}

Task<S3Result<Reply>> put_bucket_policy(Call& call) {
  const auto document = co_await read_document(call, access::policy::kDocumentMaxBytes);
  if (!document && document.error().code == S3Code::MaxMessageLengthExceeded)
    co_return S3Error{S3Code::MalformedPolicy, "The policy exceeds the maximum size of 20 KiB."};
  if (!document) co_return document.error();
  // The policy may name a user that was just created through another node.
  PREDA_CO_TRY(const auto state,
               as_s3(co_await call.authorizer.identities().latest(call.deadline())));
  std::string text{document->text()};
  if (call.permit.has_minio_profile()) text = with_standard_policy_id(text);
  auto encoded = access::encode_bucket_policy(text, call.permit.bucket(), *state);
  if (!encoded) {
    const bool is_blocked = encoded.error().code == ErrorCode::Unauthorized;
    co_return S3Error{is_blocked ? S3Code::AccessDenied : S3Code::MalformedPolicy,
                      encoded.error().detail};
  }
  std::optional<std::string> stored = *std::move(encoded);
  co_return co_await store_setting(call, std::move(stored), 204);
}

}  // namespace predastore::s3
