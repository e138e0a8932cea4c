#include <fmt/format.h>

#include <algorithm>

#include "cli/cluster/answer_fields.h"
#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"
#include "cli/table.h"

namespace predastore::cli {

// The members of the JSON output that follow "deleted".
struct DeletedTotal {
  std::uint64_t versions = 0;
  std::uint64_t bytes = 0;
  std::optional<std::string> error{};  // the list is incomplete
};
BOOST_DESCRIBE_STRUCT(DeletedTotal, (), (versions, bytes, error))

namespace {

std::string deleted_version_line(const api::ImportDeletedVersion& version) {
  std::string name = version.key;
  if (version.version_id != "null") name += fmt::format(" (version {})", version.version_id);
  Table table{numeric("", 13)};
  table.add(version.delete_marker ? "delete marker" : size_text(version.bytes), name);
  return table.text();
}

CommandResult<void> print_deleted_versions(ImportClient& client, const std::string& bucket,
                                           DifferencePrinter& printer, DeletedTotal& total) {
  for (api::ImportDeletesCursor cursor;;) {
    PREDA_TRY(const api::ImportDeletesPage page,
              client.call(api::kListImportDeletes, {bucket}, cursor));
    for (const api::ImportDeletedVersion& version : page.deleted) {
      printer.add(deleted_version_line(version), encode_json(version));
      total.versions += 1;
      total.bytes += version.bytes;
    }
    if (!page.next) return {};
    cursor = *page.next;
  }
}

CommandResult<api::BucketImport> wait_for_removal(ImportClient& client,
                                                  const api::BucketImport& before) {
  const Instant since = client.now();
  ImportJobWatch job;
  for (ProgressLine progress;; client.pause_polling(since)) {
    PREDA_TRY(const api::ImportList list, client.list_imports({before.bucket}));
    const api::BucketImport& import = list.imports.front();
    if (!import.removal_pending) return import;
    PREDA_CHECK(job.observe(list, client.now()));
    progress.show(fmt::format("removed {} of {}", import.versions_removed - before.versions_removed,
                              counted(before.deleted_versions, "version")),
                  client.now());
  }
}

CommandResult<void> import_deletes(ImportClient& client, const std::string& bucket) {
  DifferencePrinter printer{client.is_json(), "deleted"};
  DeletedTotal total;
  CommandResult<void> printed = print_deleted_versions(client, bucket, printer, total);
  if (!printed) total.error = printed.error().message;
  printer.close(encode_json(total));
  if (printed && !client.is_json())
    fmt::print("The bucket holds {} that the source has deleted.\n",
               versions_text(total.versions, total.bytes));
  return printed;
}

CommandResult<void> import_accept_deletes(ImportClient& client, const std::string& bucket,
                                          std::optional<std::uint64_t> versions_max,
                                          bool is_confirmed) {
  PREDA_TRY(const api::BucketImport before, client.call(api::kGetImport, {bucket}));
  if (before.active && !is_confirmed)
    return CommandError{
        kExitUsage,
        fmt::format("this permanently removes {} that the source has deleted. Review them with "
                    "`predastore import deletes {}`, and confirm with --yes --max-versions {}",
                    versions_text(before.deleted_versions, before.deleted_bytes), bucket,
                    before.deleted_versions)};
  const api::AcceptImportDeletes accepted{
      std::min(before.deleted_versions, versions_max.value_or(before.deleted_versions)),
      before.deleted_bytes};
  PREDA_CHECK(client.call(api::kAcceptImportDeletes, {bucket}, accepted));
  PREDA_TRY(const api::BucketImport after, wait_for_removal(client, before));
  print_result(
      client.is_json(), after,
      fmt::format("Removed {}.\n", versions_text(after.versions_removed - before.versions_removed,
                                                 after.bytes_removed - before.bytes_removed)));
  if (after.phase == "cancelled")
    return CommandError{kExitFailed, fmt::format("the import of bucket {} was cancelled", bucket)};
  if (after.removal_error.empty()) return {};
  return CommandError{kExitFailed,
                      fmt::format("cannot remove all deleted versions of bucket {0}: {1}. Review "
                                  "`predastore import deletes {0}`, and repeat this command",
                                  bucket, printable(after.removal_error))};
}

}  // namespace

void add_import_deletes(Command& group) {
  ImportCommand list{group, "deletes", "List the imported versions that the source has deleted"};
  list.runs(import_deletes, list.argument("BUCKET", "Local bucket"));

  ImportCommand accept{group, "accept-deletes",
                       "Remove the versions that the source has deleted so far, to free space"};
  const auto& bucket = accept.argument("BUCKET", "Local bucket");
  auto& versions_max = accept.state<std::optional<std::uint64_t>>();
  accept.option("--max-versions", versions_max,
                "Remove nothing if the source has deleted more versions than this");
  accept.runs(import_accept_deletes, bucket, versions_max,
              accept.flag("--yes", "Confirm the removal, which cannot be undone"));
}

}  // namespace predastore::cli
