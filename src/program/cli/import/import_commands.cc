#include "cli/import/import_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"
#include "cli/import/source_options.h"
#include "cli/server/minio_removal.h"

namespace predastore::cli {
namespace {

CommandResult<void> import_status(ImportClient& client, const std::vector<std::string>& buckets,
                                  bool waits) {
  PREDA_TRY(const api::ImportList list, client.list_imports(buckets));
  std::vector<std::string> awaited = buckets;
  for (const api::BucketImport& import : list.imports) {
    if (import.active) awaited.push_back(import.bucket);
  }
  if (waits && !awaited.empty()) return wait_for_import_pass(client, list, awaited);
  print_result(client.is_json(), list, import_list_text(list));
  return {};
}

CommandResult<void> change_imports(ImportClient& client, const std::string& verb) {
  PREDA_TRY(const api::ImportList list, client.call(api::kChangeImports, {verb}));
  print_result(client.is_json(), list,
               verb == "pause" ? "Paused all imports. Their buckets still reject clients' writes.\n"
                               : "All imports are running.\n");
  return {};
}

CommandResult<void> import_limit(ImportClient& client, const api::ImportLimits& limits) {
  const bool changes = limits.bytes_per_second || limits.requests_per_node;
  PREDA_TRY(const api::ImportList list, changes ? client.call(api::kSetImportLimits, {}, limits)
                                                : client.call(api::kListImports));
  print_result(client.is_json(), list,
               fmt::format("Limits of all imports: {}.\n", import_limits_text(list)));
  return {};
}

CommandResult<void> import_cancel(ImportClient& client, const std::vector<std::string>& buckets) {
  PREDA_TRY(const api::ImportList list, client.list_imports(buckets));
  for (const api::BucketImport& selected : list.imports) {
    if (selected.phase == "finished")
      return CommandError{kExitFailed, fmt::format("the import of bucket {} has already finished",
                                                   selected.bucket)};
  }
  for (const api::BucketImport& selected : list.imports) {
    PREDA_CHECK(client.call(api::kCancelImport, {selected.bucket}));
    if (!client.is_json())
      fmt::print(
          "Cancelled the import of bucket {}. It keeps what was copied, and accepts writes.\n"
          "The source's lifecycle rules, default retention and quota were not applied.\n",
          printable(selected.bucket));
  }
  if (!client.is_json()) return {};
  PREDA_TRY(const api::ImportList after, client.list_imports(buckets));
  print_as_json(after);
  return {};
}

void add_import_controls(Command& group) {
  ImportCommand status{group, "status", "Show the progress of imports"};
  auto& waits = status.state<bool>();
  status.runs(import_status, status.buckets("Local buckets (default: all imports)"), waits);
  add_import_wait(status, waits);
  ImportCommand{group, "pause", "Pause all imports"}.runs(change_imports, "pause");
  ImportCommand{group, "resume", "Resume all imports"}.runs(change_imports, "resume");

  ImportCommand limit{group, "set", "Change the limits of all imports"};
  auto& limits = limit.state<api::ImportLimits>();
  limit.runs(import_limit, limits);
  add_import_limits(limit, limits);

  ImportCommand cancel{group, "cancel",
                       "Cancel imports and open their buckets, without deleting anything"};
  cancel.runs(import_cancel, cancel.buckets("Local buckets"));
  cancel["BUCKET"].required();
}

}  // namespace

void add_import_limits(Command& command, api::ImportLimits& limits) {
  command.parsed("--rate", limits.bytes_per_second, parse_source_rate,
                 "Limit all imports to this many bytes per second, such as 100MiB; 0 removes "
                 "the limit");
  command
      .option("--requests", limits.requests_per_node,
              "Limit each node to this many concurrent requests (initially 16)")
      .range(1, 256);
}

void add_import_wait(Command& command, bool& waits) {
  command.flag("--wait", waits,
               "Wait until each bucket has completed a new pass. Exit with 1 if "
               "versions failed, or the source keeps failing");
}

CommandResult<void> wait_for_import_pass(ImportClient& client, const api::ImportList& before,
                                         const std::vector<std::string>& buckets) {
  (void)client.call(api::kChangeImports, {"wake"});  // only shortens the wait
  const Instant since = client.now();
  PassWatch watch{before};
  for (ProgressLine progress;; client.pause_polling(since)) {
    PREDA_TRY(const api::ImportList list, client.list_imports(buckets));
    const std::optional<CommandResult<void>> outcome = watch.observe(list, client.now());
    if (!outcome) {
      progress.show(import_progress_text(list), client.now());
      continue;
    }
    progress.clear();
    print_result(client.is_json(), list, import_list_text(list));
    if (*outcome && !client.is_json() &&
        std::ranges::any_of(list.imports, &api::BucketImport::active))
      fmt::print("Next, stop writes to the source, and run `predastore import finish`.\n");
    return *outcome;
  }
}

void add_import_commands(Command& root) {
  Command group =
      root.group("import", "Import buckets and identities from MinIO or another S3 store");
  add_import_plan(group);
  add_import_start(group);
  add_import_controls(group);
  add_import_finish(group);
  add_import_deletes(group);
  add_import_iam(group);
  add_minio_removal(group);
  group.footer(
      "An import only reads the source. Temporary credentials also need\n"
      "PREDASTORE_SOURCE_SESSION_TOKEN.\n\n"
      "EXAMPLES\n"
      "  With PREDASTORE_SOURCE_ACCESS_KEY and PREDASTORE_SOURCE_SECRET_KEY set:\n"
      "    predastore import plan https://minio.example.org:9000\n"
      "    predastore import start https://minio.example.org:9000 --rate 200MiB\n"
      "    predastore import start https://minio.example.org:9000 photos logs=old-logs --wait\n"
      "    predastore import status --wait\n"
      "    predastore import set --rate 50MiB --requests 8\n"
      "    predastore import pause\n"
      "    predastore import resume\n"
      "  From the drives of a stopped MinIO, and from the files in /srv/photos:\n"
      "    predastore import start /mnt/minio1 /mnt/minio2 --node n2\n"
      "    predastore import start /srv photos\n"
      "  Review what the source has deleted, and remove it here before the cutover:\n"
      "    predastore import deletes photos\n"
      "    predastore import accept-deletes photos --yes\n"
      "  Verify the data while clients still use the source:\n"
      "    predastore import finish --dry-run --verify bytes\n"
      "  After you have stopped writes to the source:\n"
      "    predastore import finish\n"
      "    predastore import differences photos\n"
      "  Give up an import:\n"
      "    predastore import cancel old-logs\n\n"
      "SEE ALSO\n"
      "  predastore job, predastore bucket show");
}

}  // namespace predastore::cli
