#include "cli/import/iam_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>

#include "admin/api/import_iam.h"
#include "base/text.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/cluster_options.h"
#include "cli/commands.h"
#include "cli/import/import_commands.h"
#include "importer/iam/zip_archive.h"

namespace predastore::cli {
namespace {

struct IamArguments : AskingArguments {
  std::string file;
  std::string root_user;
  bool is_dry_run = false;
};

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
  constexpr std::array kOutcomes{"created", "unchanged", "omitted", "conflict", "skipped"};
  constexpr std::array kTitles{"CREATED", "UNCHANGED", "OMITTED", "CONFLICT", "SKIPPED"};
  fmt::print("{:<17}{:>11}\n", "KIND", fmt::join(kTitles, ""));
  for (const char* kind :
       {"policy", "group", "user", "access-key", "service-account", "mapping", "file"}) {
    if (std::ranges::count(report.items, kind, &api::IamImportItem::kind) == 0) continue;
    fmt::print("{:<17}", kind);
    for (const char* outcome : kOutcomes) {
      const auto is_counted = [&](const api::IamImportItem& item) {
        return item.kind == kind && item.outcome == outcome;
      };
      fmt::print("{:>11}", std::ranges::count_if(report.items, is_counted));
    }
    fmt::print("\n");
  }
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

int run_iam_import(const IamArguments& given) {
  PREDA_TRY_EXIT(kExitUsage, const auto archive, load_iam_archive(given.file));
  const api::ImportIam request{to_base64(as_bytes(archive)), given.root_user, given.is_dry_run};
  const auto reply = call_cluster(given.cluster, api::kImportIam, {}, request);
  const int code = reply.print(given.cluster, print_iam_report);
  return code == kExitOk && !reply.body.complete ? kExitFailed : code;
}

}  // namespace

void add_import_iam_command(CLI::App& group, std::function<int()>* command) {
  auto given = make_arguments<IamArguments>(command);
  CLI::App* app = add_asking_command(group, given, "iam",
                                     "Import MinIO's users, groups, service accounts and policies",
                                     run_iam_import);
  app->add_option("FILE", given->file, "ZIP archive from `mc admin cluster iam export`")
      ->required();
  app->add_option("--root-user", given->root_user,
                  "Import the service accounts of MinIO's root user, which has this name");
  app->add_flag("--dry-run", given->is_dry_run, "Print the result without changing anything");
  app->footer(
      "Access keys keep their ids and secrets. Policies are translated, and never grant more than\n"
      "in MinIO. Existing identities are not changed. The exit code is 1 if an entry is skipped,\n"
      "incomplete or in conflict.\n\n"
      "EXAMPLES\n"
      "    predastore import iam old-iam-info.zip --dry-run\n"
      "    predastore import iam old-iam-info.zip --root-user minioadmin");
}

}  // namespace predastore::cli
