#include <fmt/format.h>

#include "base/text.h"
#include "digest/hash.h"
#include "meta/client/requests.h"
#include "meta/settings.h"
#include "s3/operations/operations.h"
#include "s3wire/lineage.h"

namespace predastore::s3 {
namespace {

Task<S3Result<void>> add_timeline_headers(Call& call, http::Headers& headers) {
  meta::pb::ListOrigins query;
  query.set_after("~");  // lists no bucket
  query.set_known_position(std::string{call.headers().get(kTimelineHeader)});
  PREDA_CO_TRY(const meta::pb::OriginPage page,
               as_s3(co_await call.buckets().fetch(std::move(query), call.deadline())));
  // The position counts the writes of all tenants, so only a caller that can send replicas gets it.
  const bool may_send = call.permit.may_read_listed("s3:PutObject", "*", ObjectRecord{}, "");
  if (may_send && !page.position().empty()) headers.add(kTimelineHeader, page.position());
  if (page.contains_known()) headers.add(kTimelineContinuesHeader, "true");
  co_return S3Result<void>{};
}

}  // namespace

Task<S3Result<Reply>> head_bucket(Call& call) {
  PREDA_CO_TRY(BucketRecord bucket, co_await find_bucket(call));
  Reply reply;
  reply.headers.add("x-amz-bucket-region", bucket.region);
  reply.headers.add("x-amz-access-point-alias", "false");
  if (!call.headers().get(kLineageHeader).empty()) {
    meta::pb::GetSetting query;
    query.set_name(std::string{meta::settings::kRecoveredMs.name});
    PREDA_CO_TRY(const auto restored_ms,
                 as_s3(co_await call.buckets().fetch(std::move(query), call.deadline())));
    const std::string lineage =
        digest::sha256(fmt::format("{}/{}", bucket.incarnation.value(), restored_ms.value()));
    reply.headers.add(kLineageHeader, to_hex(as_bytes(lineage)).substr(0, kLineageChars));
    PREDA_CO_CHECK(co_await add_timeline_headers(call, reply.headers));
  }
  co_return reply;
}

}  // namespace predastore::s3
