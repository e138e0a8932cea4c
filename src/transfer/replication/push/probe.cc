#include "replication/push/probe.h"

#include "replication/push/destination.h"

namespace predastore::push {
namespace {

// A key that is limited to some buckets is denied, but only after its signature was accepted.
Task<Result<void>> probe_keys(const RemoteBucket& remote) {
  s3client::Client& client = *remote.service().client;
  const s3client::Request list_buckets;
  s3client::RetryBudget budget = client.new_budget();
  budget.failures = 1;  // no second attempt after a timeout
  const Result<s3client::Response> response = co_await client.send(list_buckets, budget);
  if (!response) co_return client.failure(list_buckets, response.error());
  if (response->error.code == "AccessDenied" ||
      response->body.text().find("<ListAllMyBucketsResult") != std::string_view::npos)
    co_return Result<void>{};
  co_return client.failure(
      list_buckets, make_error(ErrorCode::Unavailable,
                               status_text(*response) + " (check the target's URL and keys)"));
}

Task<Result<void>> probe_bucket(const RemoteBucket& remote) {
  PREDA_CO_CHECK(co_await remote.ping());
  s3client::Request request = remote.request("POST", "predastore-probe");
  request.query["uploads"];
  PREDA_CO_TRY(const s3client::Response created, co_await remote.call(request));
  request.method = "DELETE";
  request.query.clear();
  PREDA_CO_TRY(request.query["uploadId"], s3client::parse_upload_id(created.body.text()));
  PREDA_CO_CHECK(co_await remote.call(request));
  co_return Result<void>{};
}

}  // namespace

Task<Result<void>> probe_target(Environment env, events::Target target) {
  PREDA_CO_TRY(const events::S3Address address, events::parse_s3_address(target.url));
  ServicePool services{env, kOperatorIdleTimeout};
  PREDA_CO_TRY(const RemoteBucket remote,
               services.open(service_of(target, address), address.bucket));
  if (address.is_prefix) co_return co_await probe_keys(remote);
  co_return co_await probe_bucket(remote);
}

}  // namespace predastore::push
