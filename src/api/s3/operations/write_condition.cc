#include "s3/operations/write_condition.h"

#include <optional>
#include <utility>

#include "s3/conditions.h"

namespace predastore::s3 {

Task<S3Result<WriteCondition>> WriteCondition::resolve(Call& call) {
  WriteCondition condition;
  const std::string_view excluded = call.headers().get("if-none-match");
  condition.is_derived_ = names_etags(excluded);
  if (!condition.is_derived_) {
    PREDA_CO_TRY(condition.precondition_, write_precondition(call.headers()));
    co_return condition;
  }
  http::Headers others = call.headers();
  others.remove("if-none-match");
  PREDA_CO_TRY(const meta::Precondition stated, write_precondition(others));

  auto found = as_s3(co_await call.objects().head_without_parts(call.bucket(), call.key()));
  if (!found && found.error().code != S3Code::NoSuchKey) co_return std::move(found).error();
  std::optional<ObjectRecord> current;
  if (found) {
    PREDA_CO_CHECK(call.permit.confirm(*found));
    current = *std::move(found);
  }
  PREDA_CO_CHECK(as_s3(meta::check_precondition(current, stated)));
  if (current && matches_etag(excluded, current->etag))
    co_return S3Error{S3Code::PreconditionFailed}.with("Condition", "If-None-Match");
  if (current) condition.precondition_.if_match = current->etag;
  condition.precondition_.if_none_match_any = !current;
  co_return condition;
}

// The client's own condition may hold for the object that arrived meanwhile, so it should retry.
S3Error WriteCondition::explain(S3Error error) const {
  if (is_derived_ && (error.code == S3Code::PreconditionFailed || error.code == S3Code::NoSuchKey))
    return S3Code::ConditionalRequestConflict;
  return error;
}

}  // namespace predastore::s3
