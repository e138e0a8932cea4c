#include "minio_admin/routes/admin_calls.h"

#include "admin/session_access.h"

namespace predastore::minio_admin {
namespace {

admin::Caller admin_caller(const Call& call) {
  return {.address = call.request.context.source_ip,
          .identity = call.request.identity,
          .context = std::make_shared<access::RequestContext>(call.request.context)};
}

}  // namespace

Task<Result<void>> authorize_admin(const ClusterCall& context, const admin::RouteMatch& match) {
  PREDA_CO_TRY(const std::string owner,
               co_await context.cluster.dispatcher.fetch_bucket_account(match, context.state));
  const Result<std::string> decision = admin::authorize_session(
      *match.route, match.parameters, owner, admin_caller(context.call), *context.state);
  s3::AccessCheck& check = context.call.response.checks.emplace_back();
  check.action = match.route->action;
  check.resource =
      admin::is_bucket_route(*match.route) ? "arn:aws:s3:::" + match.parameters[0] : "*";
  check.is_allowed = decision.has_value();
  check.reason = decision ? *decision : decision.error().detail;
  if (!decision) co_return decision.error();
  co_return Result<void>{};
}

Task<Result<std::string>> dispatch_admin(const ClusterCall& context, const admin::RouteMatch& match,
                                         std::string_view request) {
  PREDA_CO_CHECK(co_await authorize_admin(context, match));
  auto dispatching =
      context.cluster.dispatcher.dispatch(match, admin_caller(context.call), std::string{request});
  Result<admin::Response> response = co_await std::move(dispatching);
  if (response) co_return std::move(response->body);
  if (response.error().code == ErrorCode::NotFound && admin::is_bucket_route(*match.route))
    co_return context.call.fail("NoSuchBucket",
                                make_error(ErrorCode::NotFound, "the bucket does not exist"));
  co_return response.error();
}

}  // namespace predastore::minio_admin
