#include <algorithm>
#include <array>
#include <utility>

#include "admin/http_messages.h"
#include "cluster/health/drive_space.h"
#include "cluster/health/pool_report.h"
#include "features/import/routes.h"
#include "importer/control/import_control.h"
#include "importer/control/import_start.h"
#include "importer/control/space.h"

// The routes that connect to a source.
namespace predastore::features {
namespace {

// With 503, clients would retry on other nodes and blame the cluster for a failure of the source.
Result<Response> import_failure(Error error) {
  if (error.code == ErrorCode::Io) return admin::error_response(502, std::move(error.detail));
  return error;
}

template <class Body>
Result<Response> import_response(Body body) {
  return admin::to_response(Result<Body>{std::move(body)});
}

importer::ImportSpec import_spec(const api::ImportRequest& request) {
  return {.source = import_source_spec(request.source),
          .source_bucket = request.source_bucket,
          .checks_etags = request.check_etags,
          .follows_emptied = request.follow_emptied,
          .unlisted_keys = request.unlisted_keys,
          .wants_all_buckets = request.all_buckets.value_or(false)};
}

const char* import_destination_name(importer::Destination destination) {
  switch (destination) {
    case importer::Destination::missing: return "new";
    case importer::Destination::empty: return "empty";
    case importer::Destination::importing: return "importing";
    case importer::Destination::unusable: break;
  }
  return "unusable";
}

Task<Result<Response>> list_importable_buckets(const ImportCall& call, api::ImportSource source) {
  copy::SourceSpec spec = import_source_spec(source);
  auto buckets = co_await importer::list_source_buckets(import_context(call), std::move(spec));
  if (!buckets) co_return import_failure(std::move(buckets).error());
  co_return import_response(api::SourceBucketList{*std::move(buckets)});
}

Task<Result<Response>> inspect_directories(const ImportCall& call, api::ImportDirectories named) {
  copy::SourceSpec spec{.directories = copy::DirectorySpec{named.paths, named.node}};
  auto found = co_await importer::query_directories(import_context(call), &spec,
                                                    copy::DirectoryQuery::overview);
  if (!found) co_return import_failure(std::move(found).error());
  co_return import_response(
      api::DirectorySummary{spec.directories->node, spec.endpoint, found->notes, found->omitted});
}

Task<Result<Response>> list_import_source_buckets(const ImportCall& call) {
  PREDA_CO_TRY(const auto import,
               co_await importer::require_running_import(import_context(call), call.parameters[0]));
  auto buckets = co_await importer::list_source_buckets(import_context(call), import.spec->source);
  if (!buckets) co_return import_failure(std::move(buckets).error());
  co_return import_response(api::SourceBucketList{*std::move(buckets)});
}

Task<Result<Response>> list_import_deletes(const ImportCall& call,
                                           api::ImportDeletesCursor cursor) {
  auto page =
      co_await list_deleted_versions(import_context(call), call.parameters[0], std::move(cursor));
  if (!page) co_return import_failure(std::move(page).error());
  co_return import_response(*std::move(page));
}

Task<Result<Response>> check_bucket_import(const ImportCall& call, api::ImportRequest request) {
  importer::ImportSpec spec = import_spec(request);
  auto check =
      co_await importer::check_start(import_context(call), request.bucket, std::move(spec));
  if (!check) co_return import_failure(std::move(check).error());
  api::ImportCheck body{.destination = import_destination_name(check->destination),
                        .errors = std::move(check->errors),
                        .source_readable = check->is_source_readable,
                        .minio = check->is_minio,
                        .imported_bytes = check->imported_bytes};
  PREDA_CO_TRY(const auto identities, co_await call.feature.identities->latest(call.deadline()));
  body.minio_profile = identities->options().has_minio_profile;
  if (check->quota_bytes != 0) body.quota_bytes = check->quota_bytes;
  if (check->source_quota_bytes != 0) body.source_quota_bytes = check->source_quota_bytes;
  for (const copy::SettingNote& note : check->notes)
    body.settings.push_back({note.setting, note.detail, note.is_lost});
  co_return import_response(std::move(body));
}

Task<Result<Response>> scan_bucket_import(const ImportCall& call, api::ImportScanRequest request) {
  auto page = co_await scan_source(import_context(call), std::move(request));
  if (!page) co_return import_failure(std::move(page).error());
  co_return import_response(*std::move(page));
}

Task<Result<api::ImportSpace>> get_import_space(const ImportCall& call) {
  cluster::ClusterReport report = co_await call.poll_nodes();
  if (report.state) report = pool_report(report, report.state->pools.of_new_buckets);
  api::ImportSpace body;
  std::vector<std::uint64_t> free_by_node;
  for (const cluster::NodeReport& node : report.nodes) {
    if (!node.may_hold_data) continue;
    if (node.is_up)
      free_by_node.push_back(cluster::writable_bytes(node, report.full_share));
    else
      body.nodes_down.push_back(node.name);
  }
  if (free_by_node.empty())
    co_return make_error(ErrorCode::Unavailable, "no storage node reported its free space");
  free_by_node.insert(free_by_node.end(), body.nodes_down.size(), std::ranges::min(free_by_node));
  const double node_share = static_cast<double>(report.shards_on_one_node) / report.rs.width();
  body.free_bytes = importer::usable_free_bytes(std::move(free_by_node), node_share);
  co_return body;
}

Task<Result<Response>> start_bucket_import(const ImportCall& call, api::ImportRequest request) {
  importer::ImportSpec spec = import_spec(request);
  auto import = co_await importer::start_import(import_context(call), request.bucket,
                                                std::move(spec), call.region);
  if (!import) co_return import_failure(std::move(import).error());
  co_return import_response(import_body(*import));
}

}  // namespace

copy::SourceSpec import_source_spec(const api::ImportSource& source) {
  if (const auto& named = source.directories)
    return {.directories = copy::DirectorySpec{named->paths, named->node}};
  return {source.endpoint,
          source.region,
          source.access_key_id,
          source.secret_access_key,
          source.session_token,
          source.ca_pem,
          source.virtual_hosted.value_or(false)};
}

ImportRoutes import_source_routes() {
  // They make the nodes connect to any address or read any directory, and an import copies the
  // source's bucket policy.
  constexpr RouteOptions kStart{.body_bytes_max = std::size_t{4} << 20,
                                .sessions = Sessions::never};
  constexpr RouteOptions kPlan{
      .body_bytes_max = kStart.body_bytes_max, .sessions = kStart.sessions, .is_read_only = true};
  static constexpr std::array kRoutes{
      route<list_importable_buckets>(api::kListSourceBuckets, Audience::operators,
                                     "predastore:PlanImport", "List the buckets of a source.",
                                     kPlan),
      route<inspect_directories>(api::kInspectDirectories, Audience::operators,
                                 "predastore:PlanImport",
                                 "Check the directories of an import on their node.", kPlan),
      route<check_bucket_import>(api::kCheckImport, Audience::operators, "predastore:PlanImport",
                                 "Check whether the import of a bucket can start.", kPlan),
      route<scan_bucket_import>(api::kScanImport, Audience::operators, "predastore:PlanImport",
                                "Examine one page of a source bucket's versions.", kPlan),
      route<get_import_space>(api::kGetImportSpace, Audience::operators, "predastore:PlanImport",
                              "Show the space that an import can use.", kPlan),
      route<list_import_source_buckets>(
          api::kListImportSourceBuckets, Audience::operators, "predastore:FinishImport",
          "List the buckets at the source of a running import.", kPlan),
      route<list_import_deletes>(
          api::kListImportDeletes, Audience::operators, "predastore:GetImport",
          "List one page of the imported versions that the source has deleted.", kPlan),
      route<start_bucket_import>(
          api::kStartImport, Audience::operators, "predastore:StartImport",
          "Start the import of a bucket. Repeating the request replaces the credentials and "
          "options.",
          kStart),
  };
  return kRoutes;
}

}  // namespace predastore::features
