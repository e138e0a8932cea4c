#pragma once

#include "admin/dispatcher.h"
#include "minio_admin/route.h"

// Calls of our admin API, which are decided as for a console session of the same identity.
namespace predastore::minio_admin {

namespace api = admin::api;

// `name` is the route's bucket or target.
admin::RouteMatch match_of(const ClusterCall& context, const auto& endpoint,
                           const std::string& name = {}) {
  admin::RouteMatch match = context.cluster.dispatcher.find_route(endpoint.method, endpoint.path);
  PREDA_ASSERT(match.route != nullptr);
  if (!name.empty()) match.parameters.at(0) = name;
  return match;
}

Task<Result<void>> authorize_admin(const ClusterCall& context, const admin::RouteMatch& match);
// Authorizes and runs the route. Returns the body of its response.
Task<Result<std::string>> dispatch_admin(const ClusterCall& context, const admin::RouteMatch& match,
                                         std::string_view request);

template <class Body>
Task<Result<Body>> call_admin(const ClusterCall& context, const admin::RouteMatch& match,
                              std::string_view request) {
  PREDA_CO_TRY(const std::string response, co_await dispatch_admin(context, match, request));
  Body body;
  PREDA_CO_CHECK(decode_json(response, body));
  co_return body;
}

}  // namespace predastore::minio_admin
