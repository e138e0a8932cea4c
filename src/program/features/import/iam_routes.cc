#include <algorithm>
#include <array>
#include <utility>

#include "admin/access/requests.h"
#include "admin/api/import_iam.h"
#include "base/text.h"
#include "features/import/routes.h"
#include "importer/iam/iam_import.h"
#include "importer/iam/zip_archive.h"
#include "telemetry/log.h"

namespace predastore::features {
namespace {

const char* iam_outcome_name(importer::IamOutcome outcome) {
  switch (outcome) {
    case importer::IamOutcome::created: return "created";
    case importer::IamOutcome::unchanged: return "unchanged";
    case importer::IamOutcome::omitted: return "omitted";
    case importer::IamOutcome::conflict: return "conflict";
    case importer::IamOutcome::skipped: return "skipped";
  }
  return "";
}

api::IamImportReport iam_report_body(importer::IamReport report, bool is_dry_run) {
  api::IamImportReport body{is_dry_run, true, {}, std::move(report.notes)};
  for (importer::IamItem& item : report.items) {
    if (item.is_incomplete || !item.reason.empty()) body.complete = false;
    std::vector<api::IamImportChange> changes;
    changes.reserve(item.changes.size());
    for (copy::PolicyChange& change : item.changes)
      changes.push_back({std::move(change.detail), change.is_restriction});
    body.items.push_back({std::move(item.kind), std::move(item.name), std::move(item.local_name),
                          iam_outcome_name(item.outcome), std::move(item.reason),
                          item.is_incomplete, std::move(changes), std::move(item.document)});
  }
  return body;
}

Task<Result<api::IamImportReport>> import_iam_archive(const ImportCall& call,
                                                      api::ImportIam request) {
  std::optional<std::string> archive = from_base64(request.archive);
  if (!archive) co_return make_error(ErrorCode::InvalidArgument, "archive is not valid base64");
  importer::IamImportOptions options{request.root_user, request.dry_run};
  if (request.restore) options.restored = *request.restore;
  Result<importer::IamReport> report =
      make_error(ErrorCode::InvalidArgument, "\"archive\" excludes \"directories\"");
  if (!request.directories) {
    report =
        co_await importer::import_iam(call.env, &call.identities, *std::move(archive), options);
  } else if (archive->empty()) {
    const copy::DirectorySpec drives{request.directories->paths, request.directories->node};
    report = co_await importer::import_iam(import_context(call), &call.identities, drives, options);
    // With 503, clients would blame the cluster for a failure of the source.
    if (!report && report.error().code == ErrorCode::Io) report.error().code = ErrorCode::Conflict;
  }
  if (!report) co_return admin::with_admin_error(std::move(report)).error();
  const auto created =
      std::ranges::count(report->items, importer::IamOutcome::created, &importer::IamItem::outcome);
  if (!request.dry_run && created > 0)
    telemetry::log_info("imported identities", {{"by", call.caller.name()}, {"created", created}});
  co_return iam_report_body(*std::move(report), request.dry_run);
}

}  // namespace

ImportRoutes import_iam_routes() {
  static constexpr std::array kRoutes{
      route<import_iam_archive>(api::kImportIam, Audience::operators, "predastore:ImportIam",
                                "Import the users, groups, service accounts and policies of a "
                                "MinIO IAM export or of its drives. Existing "
                                "identities are never changed.",
                                {.body_bytes_max = importer::kArchiveMaxBytes / 3 * 4 + 4096,
                                 .sessions = Sessions::never}),
  };
  return kRoutes;
}

}  // namespace predastore::features
