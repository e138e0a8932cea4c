#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

#include "admin/api/import_iam.h"
#include "base/text.h"
#include "cli/cluster/cluster_command.h"
#include "cli/import/import_commands.h"
#include "cli/import/source_options.h"
#include "cli/table.h"
#include "importer/iam/zip_archive.h"
#include "procedures/ranges.h"

namespace predastore::cli {
namespace {

Result<std::string> load_iam_archive(const std::string& path) {
  const auto unreadable = [&](std::string_view reason) {
    return make_error(ErrorCode::InvalidArgument, fmt::format("cannot read {}: {}", path, reason));
  };
  std::string bytes(importer::kArchiveMaxBytes + 1, '\0');
  std::ifstream file{path, std::ios::binary};
  file.read(bytes.data(), std::ssize(bytes));
  if (file.good())
    return unreadable(
        fmt::format("the archive is larger than {} MiB", importer::kArchiveMaxBytes >> 20));
  if (file.bad() || !file.eof()) return unreadable(std::generic_category().message(errno));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  return bytes;
}

// decode_response() has escaped the line breaks, and a policy has no others.
void print_iam_document(std::string_view document) {
  const std::string line_break = printable("\n");
  while (!document.empty()) {
    const std::size_t end = std::min(document.find(line_break), document.size());
    fmt::print("    {}\n", document.substr(0, end));
    document.remove_prefix(std::min(end + line_break.size(), document.size()));
  }
}

void print_iam_title(const api::IamImportItem& item) {
  fmt::print("{} {}: {}{}{}{}{}\n", item.kind, item.name, item.outcome,
             item.local_name.empty() ? "" : " as " + item.local_name,
             item.incomplete ? ", incomplete" : "", item.reason.empty() ? "" : ": ", item.reason);
}

void print_iam_counts(const api::IamImportReport& report) {
  Table table{"KIND",
              numeric("CREATED"),
              numeric("UNCHANGED"),
              numeric("OMITTED"),
              numeric("CONFLICT"),
              numeric("SKIPPED")};
  for (const char* kind :
       {"policy", "group", "user", "access-key", "service-account", "mapping", "file"}) {
    if (std::ranges::count(report.items, kind, &api::IamImportItem::kind) == 0) continue;
    const auto count = [&](const char* outcome) {
      return std::ranges::count_if(report.items, [&](const api::IamImportItem& item) {
        return item.kind == kind && item.outcome == outcome;
      });
    };
    table.add(kind, count("created"), count("unchanged"), count("omitted"), count("conflict"),
              count("skipped"));
  }
  table.print();
}

void print_iam_report(const api::IamImportReport& report) {
  for (const api::IamImportItem& item : report.items) {
    if (item.changes.empty() && item.document.empty() && item.local_name.empty()) continue;
    print_iam_title(item);
    for (const api::IamImportChange& change : item.changes)
      fmt::print("  {}{}\n", change.detail, change.grants_less ? " (grants less)" : "");
    print_iam_document(item.document);
    fmt::print("\n");
  }
  print_iam_counts(report);
  if (!report.complete) fmt::print("\nNot imported, or not completely:\n");
  for (const api::IamImportItem& item : report.items) {
    if (!item.incomplete && item.reason.empty()) continue;
    fmt::print("  ");
    print_iam_title(item);
  }
  for (const std::string& note : report.notes) fmt::print("\n{}\n", note);
  if (report.dry_run) fmt::print("\nThis was a dry run: nothing was changed.\n");
}

int run_iam_import(const ClusterChoice& cluster, const api::ImportDirectories& given,
                   api::ImportIam request) {
  std::error_code ignored;
  const bool is_range = !procedures::expand_ranges(given.paths.front(), 1) &&
                        !std::filesystem::exists(given.paths.front(), ignored);
  if (given.paths.size() > 1 || !given.node.empty() || is_range ||
      std::filesystem::is_directory(given.paths.front(), ignored)) {
    ImportClient client{cluster};
    const auto located = locate_directories(client, given.paths, given.node);
    if (!located) return exit_code_for(located.error());
    request.directories = *located;
  } else {
    PREDA_TRY_EXIT(kExitUsage, const auto archive, load_iam_archive(given.paths.front()));
    request.archive = to_base64(as_bytes(archive));
  }
  const auto reply = call_cluster(cluster, api::kImportIam, {}, request);
  const int code = reply.print(cluster, print_iam_report);
  return code == kExitOk && !reply.body.complete ? kExitFailed : code;
}

}  // namespace

void add_import_iam(Command& group) {
  ClusterCommand iam{group, "iam", "Import MinIO's users, groups, service accounts and policies"};
  auto& request = iam.state<api::ImportIam>();
  auto& given = iam.state<api::ImportDirectories>();
  iam.runs(run_iam_import, given, request);
  iam.option("FILE", given.paths,
             "ZIP archive from `mc admin cluster iam export`, or the directories of MinIO's drives")
      .required();
  add_directory_node(iam, given.node);
  iam.option("--root-user", request.root_user,
             "Import the service accounts of MinIO's root user, which has this name");
  iam.option("--restore", request.restore,
             "Import this user or key although it was removed from the cluster; repeatable")
      .one_per_use();
  iam.flag("--dry-run", request.dry_run, "Print the result without changing anything");
  iam.footer(
      "Access keys keep their ids and secrets. Policies are translated; docs/reference/minio.md\n"
      "lists the cases in which one grants more than in MinIO.\n"
      "Existing identities are not changed, and removed users and keys are skipped.\n"
      "The exit code is 1 if an entry is skipped, incomplete or in conflict.\n\n"
      "EXAMPLES\n"
      "    predastore import iam old-iam-info.zip --dry-run\n"
      "    predastore import iam /mnt/minio1 /mnt/minio2\n"
      "    predastore import iam old-iam-info.zip --root-user minioadmin");
}

}  // namespace predastore::cli
