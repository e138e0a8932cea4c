#include "features/import/routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "base/parse.h"
#include "importer/control/import_control.h"
#include "meta/settings.h"

namespace predastore::features {
namespace {

constexpr std::uint32_t kImportRequestsDefault = 16;
constexpr std::uint32_t kImportRequestsMax = 256;
// Keeps a list of thousands of failing imports within the size that clients accept.
constexpr std::size_t kListedImportProblemsMax = 200;

const char* import_state_name(importer::ImportJobState state) {
  switch (state) {
    case importer::ImportJobState::running: return "running";
    case importer::ImportJobState::paused: return "paused";
    case importer::ImportJobState::stopped: return "stopped";
    case importer::ImportJobState::idle: break;
  }
  return "idle";
}

api::ImportDifference import_difference_body(const std::string& bucket,
                                             const copy::Difference& difference) {
  return {bucket, outcome_name(difference.kind), difference.key, difference.version_id,
          difference.detail};
}

api::ImportPass import_pass_body(const copy::PassCounts& pass) {
  return {pass.versions, pass.bytes, pass.changes, pass.skipped, pass.failed, pass.held};
}

// Small versions take their time per request, and large ones per byte, so both shares count.
std::optional<double> import_percent(const importer::ImportProgress& progress) {
  if (progress.phase == importer::Phase::finished) return 100;
  if (!progress.source_versions || !progress.source_bytes) return std::nullopt;
  const auto share = [](std::uint64_t done, std::uint64_t total) {
    return done >= total ? 1.0 : static_cast<double>(done) / static_cast<double>(total);
  };
  const double versions = share(progress.pass.versions, *progress.source_versions);
  if (*progress.source_bytes == 0) return 100 * versions;
  std::uint64_t bytes = progress.pass.bytes;  // advances only when a version is complete
  if (progress.phase == importer::Phase::copying) bytes = std::max(bytes, progress.bytes_copied);
  return 50 * (versions + share(bytes, *progress.source_bytes));
}

Task<Result<void>> add_stored_counts(const ImportCall& call, api::ImportList* list) {
  if (list->imports.empty()) co_return Result<void>{};
  PREDA_CO_TRY(const auto uses, co_await call.meta.bucket_uses(0, call.deadline()));
  std::map<std::string_view, const meta::BucketUse*> by_bucket;
  for (const meta::BucketUse& use : uses) by_bucket.emplace(use.bucket, &use);
  for (api::BucketImport& import : list->imports) {
    const auto found = by_bucket.find(import.bucket);
    if (found == by_bucket.end()) continue;
    const meta::BucketUse& use = *found->second;
    import.stored_versions = use.objects + use.noncurrent_versions + use.delete_markers;
    import.stored_bytes = use.bytes();
  }
  co_return Result<void>{};
}

Task<Result<api::ImportList>> list_imports(const ImportCall& call) {
  api::ImportList list{.time_ms = call.env.clock.wall_now().time_since_epoch().count()};
  PREDA_CO_TRY(const auto overview, co_await importer::fetch_overview(import_context(call)));
  PREDA_CO_TRY(const auto rate,
               co_await meta::settings::kImportRate.get(call.meta, call.deadline()));
  PREDA_CO_TRY(const auto requests,
               co_await meta::settings::kImportRequests.get(call.meta, call.deadline()));
  list.supports_all_buckets = true;
  list.state = import_state_name(overview.state);
  list.limits = {rate.value_or(0), requests.value_or(kImportRequestsDefault)};
  std::size_t problems_left = kListedImportProblemsMax;
  for (const importer::BucketImport& import : overview.imports) {
    api::BucketImport& body = list.imports.emplace_back(import_body(import));
    if (overview.state != importer::ImportJobState::running) body.bytes_per_second = 0;
    body.problems.resize(std::min(body.problems.size(), problems_left));
    problems_left -= body.problems.size();
  }
  PREDA_CO_CHECK(co_await add_stored_counts(call, &list));
  co_return list;
}

Task<Result<api::ImportList>> change_imports(const ImportCall& call) {
  auto change = importer::wake_imports;
  if (call.parameters[0] == "pause") change = importer::pause_imports;
  if (call.parameters[0] == "resume") change = importer::resume_imports;
  PREDA_CO_CHECK(co_await change(import_context(call)));
  co_return co_await list_imports(call);
}

Task<Result<api::ImportList>> set_import_limits(const ImportCall& call, api::ImportLimits limits) {
  if (const auto count = limits.requests_per_node) {
    if (*count == 0 || *count > kImportRequestsMax)
      co_return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("\"requests_per_node\" must be from 1 to {}", kImportRequestsMax));
    PREDA_CO_CHECK(
        co_await meta::settings::kImportRequests.put(call.meta, *count, call.deadline()));
  }
  if (const auto rate = limits.bytes_per_second) {
    PREDA_CO_CHECK(co_await meta::settings::kImportRate.put(call.meta, *rate, call.deadline()));
  }
  co_return co_await list_imports(call);
}

Task<Result<api::BucketImport>> get_import(const ImportCall& call) {
  PREDA_CO_TRY(const auto import,
               co_await importer::require_import(import_context(call), call.parameters[0]));
  co_return import_body(import);
}

Task<Result<api::ImportDifferences>> get_import_differences(const ImportCall& call) {
  const std::string& bucket = call.parameters[0];
  const auto number = parse_integer<std::uint32_t>(call.parameters[1]);
  if (!number) co_return make_error(ErrorCode::InvalidArgument, "the page must be a number");
  PREDA_CO_TRY(const auto import, co_await importer::require_import(import_context(call), bucket));
  if (*number >= import.progress.difference_pages)
    co_return make_error(
        ErrorCode::NotFound,
        fmt::format("the last comparison of bucket {} has no page {}", bucket, *number));
  importer::ImportStore store{call.meta};
  PREDA_CO_TRY(const auto page, co_await store.differences(bucket, *number, call.deadline()));
  api::ImportDifferences body;
  for (const copy::Difference& difference : page.differences)
    body.differences.push_back(import_difference_body(bucket, difference));
  co_return body;
}

Task<Result<api::BucketImport>> finish_bucket_import(const ImportCall& call,
                                                     api::FinishImport options) {
  if (options.verify != "listing" && options.verify != "metadata" && options.verify != "bytes")
    co_return make_error(ErrorCode::InvalidArgument,
                         "\"verify\" must be listing, metadata or bytes");
  if (options.force && options.dry_run)
    co_return make_error(ErrorCode::InvalidArgument, "\"force\" excludes \"dry_run\"");
  const importer::FinishRequest request{
      .verifies_bytes = options.verify == "bytes",
      .accepts_differences = options.force,
      .checks_versions = options.verify != "listing",
      .is_dry_run = options.dry_run,
      .accepts_deletes = options.accept_deletes.value_or(false),
      .keeps_deleted = options.keep_deleted.value_or(false),
      .accepts_lost_settings = options.accept_lost_settings.value_or(false)};
  if (request.accepts_deletes && request.keeps_deleted)
    co_return make_error(ErrorCode::InvalidArgument,
                         "\"accept_deletes\" excludes \"keep_deleted\"");
  PREDA_CO_TRY(const auto import, co_await importer::request_finish(import_context(call),
                                                                    call.parameters[0], request));
  co_return import_body(import);
}

Task<Result<api::BucketImport>> accept_import_deletes(const ImportCall& call,
                                                      api::AcceptImportDeletes request) {
  const copy::Amount accepted{request.versions, request.bytes};
  PREDA_CO_TRY(const auto import, co_await importer::request_removal(import_context(call),
                                                                     call.parameters[0], accepted));
  co_return import_body(import);
}

Task<Result<api::BucketImport>> cancel_bucket_import(const ImportCall& call) {
  PREDA_CO_TRY(const auto import,
               co_await importer::cancel_import(import_context(call), call.parameters[0]));
  co_return import_body(import);
}

}  // namespace

copy::ControlContext import_context(const ImportCall& call) {
  copy::ControlContext context = call.feature;
  context.new_bucket_rs = call.bucket_rs();
  return context;
}

api::BucketImport import_body(const importer::BucketImport& import) {
  const importer::ImportProgress& progress = import.progress;
  api::BucketImport body{.bucket = import.bucket,
                         .endpoint = progress.endpoint,
                         .source_bucket = progress.source_bucket,
                         .phase = std::string{phase_name(progress.phase)},
                         .active = import.spec.has_value(),
                         .follow_emptied = import.spec && import.spec->follows_emptied,
                         .started_ms = progress.started_ms,
                         .updated_ms = progress.updated_ms,
                         .percent = import_percent(progress),
                         .pass_started_ms = progress.pass_started_ms,
                         .pass = import_pass_body(progress.pass),
                         .last_pass_started_ms = progress.last_pass_started_ms,
                         .caught_up_ms = progress.caught_up_ms,
                         .source_versions = progress.source_versions,
                         .source_bytes = progress.source_bytes,
                         .versions_copied = progress.versions_copied,
                         .versions_removed = progress.versions_removed,
                         .bytes_copied = progress.bytes_copied,
                         .bytes_per_second = import.spec ? progress.bytes_per_second : 0,
                         .error = progress.error,
                         .pending_finish_id = importer::pending_finish_id(import),
                         .finish_id = progress.finish_id,
                         .finish_error = progress.finish_error,
                         .difference_count = progress.difference_count,
                         .difference_pages = progress.difference_pages,
                         .accepted_settings = progress.accepted_settings,
                         .deleted_versions = progress.marked.versions,
                         .deleted_bytes = progress.marked.bytes,
                         .hidden_objects = progress.last_pass.value_or(progress.pass).hidden,
                         .bytes_removed = progress.bytes_removed,
                         .finish_lacked_consent = progress.lacks_consent,
                         .removal_error = progress.removal_error};
  if (import.spec) {
    body.deletes_need_consent = importer::action_for_marked(*import.spec, {}, progress) ==
                                importer::MarkedAction::undecided;
    body.removal_pending = import.spec->removal.id > progress.removal_id;
    body.all_buckets = import.spec->wants_all_buckets;
  }
  if (progress.last_pass) body.last_pass = import_pass_body(*progress.last_pass);
  for (const copy::Difference& problem : progress.problems)
    body.problems.push_back(import_difference_body(import.bucket, problem));
  return body;
}

ImportRoutes import_routes() {
  // These open the bucket, with the source's policy.
  constexpr RouteOptions kEnding{.sessions = Sessions::never};
  static constexpr std::array kRoutes{
      route<list_imports>(api::kListImports, Audience::nodes, "predastore:ListImports",
                          "List the imports of buckets. The list has at most 200 problems.",
                          {.is_shared = true}),
      route<set_import_limits>(api::kSetImportLimits, Audience::operators,
                               "predastore:SetImportLimits",
                               "Limit the rate and concurrency of all imports."),
      route<change_imports>(
          api::kChangeImports, Audience::operators, "predastore:ChangeImports",
          "Pause, resume or wake all imports. Resuming also restarts a stopped job. Waking ends "
          "the long pauses between the passes over an idle source."),
      route<get_import>(api::kGetImport, Audience::nodes, "predastore:GetImport",
                        "Show the import of a bucket."),
      route<get_import_differences>(
          api::kGetImportDifferences, Audience::nodes, "predastore:GetImport",
          "List the differences of the last comparison. Pages are numbered from 0."),
      route<finish_bucket_import>(
          api::kFinishImport, Audience::operators, "predastore:FinishImport",
          "Request the last pass and the comparison of an import. The request has ended when "
          "`finish_id` reaches the returned `pending_finish_id`.",
          kEnding),
      route<accept_import_deletes>(api::kAcceptImportDeletes, Audience::operators,
                                   "predastore:FinishImport",
                                   "Remove the versions that the source has deleted so far. The "
                                   "request has ended when `removal_pending` is false.",
                                   {.sessions = Sessions::never}),
      route<cancel_bucket_import>(
          api::kCancelImport, Audience::operators, "predastore:CancelImport",
          "Cancel an import. The bucket keeps its objects and accepts writes.", kEnding),
  };
  return kRoutes;
}

}  // namespace predastore::features
