#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "admin/api/shared_settings.h"
#include "base/parse.h"
#include "minio_admin/config_line.h"
#include "minio_admin/routes/admin_calls.h"

namespace predastore::minio_admin {
namespace {

Task<Result<void>> authorize_operator(const ClusterCall& context) {
  const admin::RouteMatch match = match_of(context, api::kSetTarget);
  co_return co_await authorize_admin(context, match);
}

// Without force, so that neither rules nor pending events are lost.
Task<Result<void>> remove_unused_target(const ClusterCall& context, const std::string& name) {
  const admin::RouteMatch match = match_of(context, api::kRemoveTarget, name);
  const Result<std::string> removed = co_await dispatch_admin(context, match, "{}");
  if (removed) co_return Result<void>{};
  co_return make_error(removed.error().code, fmt::format("`predastore target rm {}` failed: {}",
                                                         name, removed.error().detail));
}

Task<Result<void>> apply_config(const ClusterCall& context, const ConfigLine& line) {
  admin::RouteMatch listing = match_of(context, api::kListTargets);
  // The script's previous command may have gone to another node.
  admin::Route uncached = *listing.route;
  uncached.options.is_shared = false;
  listing.route = &uncached;
  PREDA_CO_TRY(const auto list, co_await call_admin<api::TargetList>(context, listing, ""));
  const auto type_of = [&list](const std::string& each) {
    const auto found = std::ranges::find(list.targets, each, &api::TargetDetails::name);
    return found == list.targets.end() ? std::string_view{} : std::string_view{found->type};
  };
  const std::string name = admin::stored_target_name(line.name, line.type->name, type_of);
  const bool exists = type_of(name) == line.type->name;
  context.call.audit("target", name);
  if (!line.is_enabled && !exists) co_return Result<void>{};
  if (!line.is_enabled) co_return co_await remove_unused_target(context, name);

  const auto settings = admin::translate_minio_target(*line.type, line.values);
  if (!settings) {
    const char* advice = exists ? ". To change a target, repeat all of its keys" : "";
    co_return make_error(settings.error().code, settings.error().detail + advice);
  }
  api::SetTarget change{*settings, exists};
  if (!exists) change.signing_secret.emplace();  // mc could not show a generated one
  const admin::RouteMatch match = match_of(context, api::kSetTarget, name);
  const std::string request = encode_json(change);
  PREDA_CO_CHECK(co_await dispatch_admin(context, match, request));
  co_return Result<void>{};
}

Task<Result<void>> set_config(const ClusterCall& context) {
  if (const auto origins = parse_cors_line(context.call.request.body)) {
    api::SetSharedSettings change;
    change.set.emplace_back("s3.default_cors_origins", *origins);
    admin::RouteMatch match = match_of(context, api::kSetSharedSettings);
    // Unlike proxies and audit targets, CORS needs no certificate: root sets it for buckets too.
    admin::Route for_root = *match.route;
    for_root.options.sessions = admin::Sessions::root;
    match.route = &for_root;
    const std::string request = encode_json(change);
    context.call.audit("settings", request);
    PREDA_CO_CHECK(co_await dispatch_admin(context, match, request));
    co_return Result<void>{};
  }
  PREDA_CO_TRY(const ConfigLine line, parse_config_line(context.call.request.body));
  co_return co_await apply_config(context, line);
}

Task<Result<void>> reset_config(const ClusterCall& context) {
  const std::string_view body = strip(context.call.request.body);
  PREDA_CO_TRY(ConfigLine line, parse_config_line(body.substr(0, body.find(' '))));
  if (body.find(' ') != body.npos)
    co_return make_error(ErrorCode::Unsupported,
                         "cannot reset single keys. Use `mc admin config set` with an empty value");
  line.is_enabled = false;
  co_return co_await apply_config(context, line);
}

// Scripts restart MinIO to activate a target. Here it is active already, so no node restarts.
Task<Result<void>> control_service(const ClusterCall& context) {
  PREDA_CO_CHECK(co_await authorize_operator(context));
  PREDA_CO_TRY(const std::string action, context.call.parameter("action"));
  if (action != "restart")
    co_return make_error(
        ErrorCode::Unsupported,
        "Predastore cannot be stopped or frozen through this API. Use the service manager");
  json::object result;
  result["action"] = action;
  result["dryRun"] = context.call.request.query.get("dry-run") == "true";
  context.call.respond(result);
  co_return Result<void>{};
}

}  // namespace

std::span<const ClusterRoute> config_routes() {
  static constexpr auto kRoutes = std::to_array<ClusterRoute>({
      {"PUT", "set-config-kv", "MinioSetConfig", set_config, authorize_operator, true},
      {"DELETE", "del-config-kv", "MinioResetConfig", reset_config, authorize_operator, true},
      {"POST", "service", "MinioControlService", control_service, authorize_operator},
  });
  return kRoutes;
}

}  // namespace predastore::minio_admin
