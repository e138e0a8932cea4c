#include "admin/apply_file/routes.h"

#include <algorithm>
#include <array>
#include <utility>

#include "admin/access/requests.h"
#include "admin/apply_file/drift.h"
#include "admin/apply_file/edits.h"

namespace predastore::admin {
namespace {

constexpr std::size_t kWarningMaxBytes = 2000;

ApplyTarget first_account_target(const Call& call) {
  ApplyTarget target{call.env, call.meta, call.identities, call.bucket_rs(), call.region};
  target.view = &call.view;
  return target;
}

// Empty if the route changes nothing that a file can declare.
std::optional<api::CompareApplyFile> declared_scope(const Route& route, const Call& call) {
  if (route.method == "GET" || route.options.is_read_only) return std::nullopt;
  if (route.path == api::kApply.path) return api::CompareApplyFile{};
  api::CompareApplyFile scope{std::vector<std::string>{}};
  if (route.path.starts_with("/v1/buckets/"))
    return api::CompareApplyFile{std::vector{call.parameters.front()}};
  for (const char* prefix : {"/v1/accounts", "/v1/keys", "/v1/revocations", "/v1/sso",
                             "/v1/targets", "/v1/classes", "/v1/pools"}) {
    if (route.path.starts_with(prefix)) return scope;
  }
  return std::nullopt;
}

Task<Result<api::FileDifferences>> compare_apply_file(const Call& call,
                                                      api::CompareApplyFile request) {
  api::FileDifferences found;
  if (!call.load_apply_file) co_return found;
  const NodeFile file = co_await call.load_apply_file();
  PREDA_CO_TRY(found.differences,
               co_await compare_with_file(first_account_target(call), file, std::move(request)));
  co_return found;
}

Task<Result<api::AppliedChanges>> preview_apply_file(const Call& call, api::Manifest manifest) {
  if (!call.load_apply_file)
    co_return make_error(ErrorCode::Conflict,
                         "node " + call.node_name +
                             " has no apply file. To preview `predastore apply`, use --dry-run");
  NodeFile file = co_await call.load_apply_file();
  manifest.dry_run = false;
  file.is_empty = encode_json(manifest) == encode_json(api::Manifest{});
  file.manifest = std::make_shared<const api::Manifest>(std::move(manifest));
  auto planned = co_await preview_edits(first_account_target(call), std::move(file));
  co_return with_admin_error(std::move(planned));
}

}  // namespace

// A comparison that fails must not fail the request. The status reports the difference later.
Task<Result<Response>> warn_about_declared_settings(const Route& route, const Call& call,
                                                    Task<Result<Response>> handling) {
  const std::optional<api::CompareApplyFile> scope = declared_scope(route, call);
  if (!scope) co_return co_await std::move(handling);
  const NodeFile file = co_await call.load_apply_file();
  const ApplyTarget target = first_account_target(call);
  (void)co_await refresh_history(target, file);
  const auto before = co_await compare_with_file(target, file, *scope);
  auto response = co_await std::move(handling);
  if (!before || !response) co_return response;
  auto after = co_await compare_with_file(target, file, *scope);
  if (!after) co_return response;
  std::string warning =
      describe_new_differences(*before, *std::move(after)).substr(0, kWarningMaxBytes);
  std::ranges::replace_if(
      warning, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  if (!warning.empty()) response->headers.add(api::kWarningHeader, warning);
  co_return response;
}

std::span<const Route> apply_file_routes() {
  static constexpr std::array kRoutes{
      route<compare_apply_file>(
          api::kCompareApplyFile, Audience::operators, "predastore:CompareApplyFile",
          "List the declared resources that differ from the apply file of the responding node.",
          {.is_read_only = true}),
      route<preview_apply_file>(
          api::kPreviewApplyFile, Audience::operators, "predastore:PreviewApplyFile",
          "Report what the responding node would do if this manifest replaced its apply file.",
          {.body_bytes_max = api::kManifestMaxBytes,
           .sessions = Sessions::never,
           .is_read_only = true}),
  };
  return kRoutes;
}

}  // namespace predastore::admin
