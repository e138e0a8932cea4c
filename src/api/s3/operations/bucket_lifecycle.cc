#include <utility>

#include "lifecycle/lifecycle_xml.h"
#include "lifecycle/rules_cache.h"
#include "s3/operations/operations.h"

namespace predastore::s3 {
namespace {

constexpr const char* kMinimumSizeHeader = "x-amz-transition-default-minimum-object-size";

S3Result<std::string> minimum_size_mode(const http::Headers& headers) {
  const std::string* mode = headers.find(kMinimumSizeHeader);
  if (mode == nullptr) return std::string{kDefaultMinimumSize};
  if (*mode == kDefaultMinimumSize || *mode == "varies_by_storage_class") return *mode;
  return S3Error{S3Code::InvalidRequest,
                 "Invalid TransitionDefaultMinimumObjectSize found: " + *mode};
}

}  // namespace

Task<S3Result<Reply>> get_bucket_lifecycle(Call& call) {
  PREDA_CO_TRY(
      const lifecycle::StoredRules rules,
      as_s3(co_await lifecycle::fetch_rules(call.buckets(), call.bucket(), call.deadline())));
  PREDA_CO_CHECK(call.permit.confirm(rules.incarnation));
  if (!rules.configuration) co_return unset_setting(call);
  Reply reply = xml_reply(lifecycle_xml(*rules.configuration));
  reply.headers.add(kMinimumSizeHeader, rules.configuration->minimum_size_mode);
  co_return reply;
}

Task<S3Result<Reply>> put_bucket_lifecycle(Call& call) {
  if (!call.request.has_integrity_header()) {
    co_return S3Error{S3Code::InvalidRequest,
                      "Missing required header for this request: Content-MD5 OR x-amz-checksum-*"};
  }
  PREDA_CO_TRY(const std::string mode, minimum_size_mode(call.headers()));
  PREDA_CO_TRY(const Buffer document, co_await read_document(call, kLifecycleXmlMaxBytes));
  const auto missing =
      call.permit.has_minio_profile() ? MissingFilter::matches_all : MissingFilter::rejected;
  PREDA_CO_TRY(lifecycle::Configuration configuration, parse_lifecycle(document.text(), missing));
  configuration.minimum_size_mode = mode;
  meta::LifecycleRulesChange change = lifecycle::rules_change(call.bucket(), configuration);
  if (change.document.size() > meta::kLifecycleDocumentMaxBytes)
    co_return S3Code::MaxMessageLengthExceeded;
  meta::LifecycleClient client{call.buckets()};
  PREDA_CO_CHECK(as_s3(co_await client.set_rules(std::move(change), call.write_deadline())));
  Reply reply;
  reply.headers.add(kMinimumSizeHeader, mode);
  co_return reply;
}

Task<S3Result<Reply>> delete_bucket_lifecycle(Call& call) {
  meta::LifecycleClient client{call.buckets()};
  meta::LifecycleRulesChange change{call.bucket()};
  PREDA_CO_CHECK(as_s3(co_await client.set_rules(std::move(change), call.write_deadline())));
  Reply reply;
  reply.status = 204;
  co_return reply;
}

}  // namespace predastore::s3
