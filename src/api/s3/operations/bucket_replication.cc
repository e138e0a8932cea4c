#include <utility>

#include "base/reason.h"
#include "meta/replication.h"
#include "replication/rules/rules.h"
#include "replication/rules/store.h"
#include "s3/operations/operations.h"

namespace predastore::s3 {
namespace {

// Precedes the lookup of the targets, so a caller without permission learns nothing about them.
S3Result<void> check_replication_rules(Permit& permit, std::string_view document) {
  PREDA_TRY(const auto configuration, replication::parse_configuration(document));
  for (const replication::Rule& rule : configuration.rules) {
    if (permit.bucket().strips_leading_slashes && rule.prefix.starts_with('/'))
      return invalid_argument("No key of this bucket starts with /. Remove it from the prefix",
                              "Prefix", rule.prefix);
    PREDA_CHECK(permit.require_replication(rule.target, rule.prefix));
  }
  return {};
}

Task<S3Result<void>> store_replication_rules(Call& call, std::string document) {
  Result<void> stored = co_await replication::install_rules(
      call.buckets(), call.bucket(), call.permit.bucket_account(), std::move(document),
      call.write_deadline());
  if (reason_of(stored) == Reason::bucket_state)
    co_return S3Error{S3Code::InvalidRequest,
                      "Versioning is suspended. Enable it to apply a replication configuration."};
  if (!stored && stored.error().code == ErrorCode::InvalidArgument &&
      reason_of(stored) == Reason::none)
    co_return S3Error{S3Code::InvalidRequest, "Invalid destination: " + stored.error().detail};
  co_return as_s3(std::move(stored));
}

}  // namespace

Task<S3Result<Reply>> get_bucket_replication(Call& call) {
  std::string name{meta::kReplicationDocument};
  PREDA_CO_TRY(meta::BucketDocument document,
               as_s3(co_await call.buckets().get_bucket_document(call.bucket(), std::move(name),
                                                                 call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(document.incarnation));
  if (!document.value) co_return unset_setting(call);
  co_return xml_reply(*std::move(document.value));
}

Task<S3Result<Reply>> put_bucket_replication(Call& call) {
  PREDA_CO_TRY(const Buffer body, co_await read_document(call, replication::kRulesXmlMaxBytes));
  std::string document{body.text()};
  PREDA_CO_CHECK(check_replication_rules(call.permit, document));
  PREDA_CO_CHECK(co_await store_replication_rules(call, std::move(document)));
  co_return Reply{};
}

Task<S3Result<Reply>> delete_bucket_replication(Call& call) {
  PREDA_CO_CHECK(co_await store_replication_rules(call, ""));
  Reply reply;
  // minio-go, and so mc, reports AWS's status as an error.
  if (call.headers().get("user-agent").find(" minio-go/") == std::string_view::npos)
    reply.status = 204;
  co_return reply;
}

}  // namespace predastore::s3
