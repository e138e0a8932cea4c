#include <optional>
#include <utility>

#include "access/bucket/acl_syntax.h"
#include "base/reason.h"
#include "meta/imports.h"
#include "s3/operations/operations.h"
#include "s3/xml_requests.h"
#include "s3wire/versioning.h"

namespace predastore::s3 {
namespace {

using access::Acl;

// The ACL in the headers or the body. nullopt: the default, which is not stored.
S3Result<std::optional<std::string>> acl_to_store(const Call& call, std::string_view document,
                                                  const std::string& owner) {
  const Permit& permit = call.permit;
  PREDA_TRY(auto acl,
            parse_acl_headers(call.headers(), {owner, permit.bucket_account()}, permit.state()));
  if (acl && !document.empty()) return S3Code::UnexpectedContent;
  if (!acl && document.empty())
    return S3Error{S3Code::MissingSecurityHeader}.with("MissingHeaderName", "x-amz-acl");
  if (!acl) {
    PREDA_TRY(acl, parse_acl_document(document, owner, permit.state()));
  }
  if (*acl == Acl::private_to(owner)) return std::optional<std::string>{};
  if (!permit.bucket().has_acls()) return S3Code::AccessControlListNotSupported;
  if (acl->is_public() && permit.bucket().effective_block(permit.state()).blocks_acls)
    return public_acl_blocked();
  return std::optional{acl->encode()};
}

}  // namespace

Task<S3Result<Reply>> get_bucket_acl(Call& call) {
  PREDA_CO_CHECK(co_await find_bucket(call));
  const access::BucketAccess& bucket = call.permit.bucket();
  const std::string& owner = call.permit.bucket_account();
  const Acl acl = bucket.has_acls() && bucket.acl ? *bucket.acl : Acl::private_to(owner);
  co_return xml_reply(acl_xml(acl, owner, call.permit.state()));
}

Task<S3Result<Reply>> put_bucket_acl(Call& call) {
  const bool has_acls = call.permit.bucket().has_acls();
  if (!has_acls && !call.permit.has_minio_profile())
    co_return S3Code::AccessControlListNotSupported;
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kSmallBodyMaxBytes));
  PREDA_CO_TRY(auto acl, acl_to_store(call, document.text(), call.permit.bucket_account()));
  if (!has_acls) co_return Reply{};  // the ACL is private, as the bucket is
  co_return co_await store_setting(call, std::move(acl), 200);
}

Task<S3Result<Reply>> get_object_acl(Call& call) {
  PREDA_CO_TRY(const ObjectRecord record, co_await find_object(call));
  const access::BucketAccess& bucket = call.permit.bucket();
  const std::string& owner = bucket.object_account(call.permit.state(), record.headers);
  Acl acl = Acl::private_to(owner);
  if (bucket.has_acls() && record.headers.contains(access::kObjectAclHeader))
    acl = Acl::decode(record.headers.at(access::kObjectAclHeader));
  Reply reply = xml_reply(acl_xml(acl, owner, call.permit.state()));
  add_version_header(reply.headers, record);
  co_return reply;
}

Task<S3Result<Reply>> put_object_acl(Call& call) {
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kSmallBodyMaxBytes));
  PREDA_CO_TRY(const ObjectRecord record, co_await find_object(call));
  const access::BucketAccess& bucket = call.permit.bucket();
  const std::string& owner = bucket.object_account(call.permit.state(), record.headers);
  PREDA_CO_TRY(const auto acl, acl_to_store(call, document.text(), owner));
  Reply reply;
  add_version_header(reply.headers, record);
  // s3cmd copies the private ACL after every copy, and fails if that is rejected.
  if (!bucket.has_acls()) co_return reply;
  // The decision was about this object, not about one that replaces it.
  meta::SetObjectAcl command{call.bucket(),           call.key(),
                             acl.value_or(""),        record.etag,
                             record.last_modified_ms, record.version_id};
  const Result<void> stored =
      co_await call.objects().metadata().set_acl(std::move(command), call.event_deadline());
  if (!stored && stored.error().code == ErrorCode::Conflict &&
      reason_of(stored) != Reason::bucket_importing && reason_of(stored) != Reason::bucket_standby)
    co_return S3Code::OperationAborted;
  PREDA_CO_CHECK(as_s3(stored));
  co_return reply;
}

}  // namespace predastore::s3
