#include <utility>

#include "s3/call.h"
#include "standby/origin/answers.h"

namespace predastore::s3 {

Task<S3Result<Reply>> read_for_standby(Call& call) {
  origin::Parameters query;
  for (const Query::Parameter& parameter : call.query.parameters())
    query[parameter.name] = parameter.value;
  const bool is_secure = call.permit.client().is_secure;
  Result<std::string> body =
      co_await origin::answer(&call.buckets(), std::move(query), is_secure, call.deadline());
  if (!body && body.error().code == ErrorCode::InvalidArgument)
    co_return S3Error{S3Code::InvalidArgument, body.error().detail};
  if (!body && body.error().code == ErrorCode::Unauthorized)
    co_return S3Error{S3Code::AccessDenied, body.error().detail};
  Reply reply;
  PREDA_CO_TRY(reply.body, as_s3(std::move(body)));
  reply.headers.add("Content-Type", "application/json");
  reply.headers.add("Cache-Control", "no-store");
  co_return reply;
}

}  // namespace predastore::s3
