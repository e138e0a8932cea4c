#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/import/import_arguments.h"
#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"

namespace predastore::cli {

// The members of the JSON output that follow "differences".
struct ComparedImports {
  std::vector<api::BucketImport> imports{};
};
BOOST_DESCRIBE_STRUCT(ComparedImports, (), (imports))

namespace {

// Without names: the running imports. If there are none, an earlier `finish` was interrupted or is
// being repeated, and its results are wanted.
CommandResult<std::vector<std::string>> buckets_to_finish(ImportClient& client,
                                                          const ImportArguments& arguments) {
  const std::vector<std::string>& named = arguments.buckets;
  PREDA_TRY(api::ImportList list, client.call(api::kListImports));
  PREDA_TRY(list, select_imports(std::move(list), named));
  const bool wants_active =
      arguments.finish.dry_run || std::ranges::any_of(list.imports, &api::BucketImport::active);
  std::vector<std::string> buckets;
  for (const api::BucketImport& import : list.imports) {
    if (!named.empty() && import.phase == "cancelled")
      return CommandError{kExitFailed,
                          fmt::format("the import of bucket {} was cancelled", import.bucket)};
    if (!named.empty() || (wants_active ? import.active : import.phase == "finished"))
      buckets.push_back(import.bucket);
  }
  if (buckets.empty()) return CommandError{kExitNotFound, "no bucket is being imported"};
  return buckets;
}

CommandResult<api::ImportList> compare_imports(ImportClient& client,
                                               const std::vector<std::string>& buckets,
                                               const api::FinishImport& options) {
  std::map<std::string, std::uint64_t> request_ids;
  std::vector<std::string> pending;
  for (const std::string& bucket : buckets) {
    PREDA_TRY(const api::BucketImport import, client.call(api::kFinishImport, {bucket}, options));
    request_ids[bucket] = import.pending_finish_id;
    if (import.active) {
      pending.push_back(bucket);
      continue;
    }
    const std::string text = fmt::format(
        "the import of bucket {} has already finished, and cannot be compared again", bucket);
    if (options.dry_run) return CommandError{kExitFailed, text};
    fmt::print(stderr, "note: {}. Its result from that time follows.\n", printable(text));
  }
  if (!pending.empty())
    fmt::print(stderr,
               "Comparing {} with the source. If you interrupt this, the cluster continues.\n",
               buckets_text(pending));
  const auto is_pending = [&](const api::BucketImport& import) {
    return import.active && import.finish_id < request_ids.at(import.bucket);
  };
  const Instant since = client.now();
  ImportJobWatch job;
  for (ProgressLine progress;; client.pause_polling(since)) {
    PREDA_TRY(api::ImportList list, client.call(api::kListImports));
    PREDA_TRY(list, select_imports(std::move(list), buckets));
    if (std::ranges::none_of(list.imports, is_pending)) return list;
    PREDA_CHECK(job.observe(list, client.now()));
    progress.show(import_progress_text(list), client.now());
  }
}

CommandResult<void> print_difference_pages(ImportClient& client, const api::BucketImport& import,
                                           DifferencePrinter& printer) {
  for (std::uint32_t number = 0; number < import.difference_pages; ++number) {
    PREDA_TRY(const api::ImportDifferences page,
              client.call(api::kGetImportDifferences, {import.bucket, std::to_string(number)}));
    for (const api::ImportDifference& difference : page.differences) printer.add(difference);
  }
  return {};
}

// The JSON output is complete even after an error.
CommandResult<void> print_import_differences(ImportClient& client,
                                             const std::vector<api::BucketImport>& imports) {
  DifferencePrinter printer{client.is_json(), "differences"};
  CommandResult<void> printed;
  for (const api::BucketImport& import : imports) {
    if (printed && import.finish_error.empty())
      printed = print_difference_pages(client, import, printer);
  }
  printer.close(encode_json(ComparedImports{imports}));
  if (!client.is_json() && printer.count() > 0) fmt::print("\n");
  return printed;
}

std::string finish_result_text(const api::BucketImport& import) {
  if (import.phase == "cancelled") return "cancelled";
  if (!import.finish_error.empty()) return "still importing: not compared";
  const std::string differences = import.difference_count == 0
                                      ? "no differences"
                                      : counted(import.difference_count, "difference");
  return fmt::format("{}: {} compared, {}", import.active ? "still importing" : "finished",
                     counted(import.source_versions.value_or(0), "version"), differences);
}

std::string differences_advice(const std::vector<std::string>& buckets, bool is_dry_run) {
  return fmt::format(
      "found differences in {}. {}", buckets_text(buckets),
      is_dry_run ? "Resolve them before the cutover. Only those of the kind `changed` are expected "
                   "while clients write"
                 : "Fix their causes and repeat this command while no client writes to the source, "
                   "or accept them with --force. Until then, clients cannot write here");
}

CommandResult<void> conclude_finish(const std::vector<api::BucketImport>& imports,
                                    const ImportArguments& arguments) {
  const bool is_json = arguments.cluster.is_json();
  const bool is_dry_run = arguments.finish.dry_run;
  std::vector<std::string> opened;
  std::vector<std::string> different;
  std::uint64_t accepted = 0;
  std::vector<std::string> errors;
  for (const api::BucketImport& import : imports) {
    if (!is_json) fmt::print("{}\n", printable(import.bucket + ": " + finish_result_text(import)));
    if (std::string held = held_removals_text(import); !held.empty())
      errors.push_back(std::move(held));
    if (import.phase == "finished") {
      opened.push_back(import.bucket);
      accepted += import.difference_count;
    } else if (!import.active) {
      errors.push_back(fmt::format("the import of bucket {} was cancelled", import.bucket));
    } else if (!import.finish_error.empty()) {
      errors.push_back(
          fmt::format("cannot compare bucket {}: {}. Then repeat this command. If the source is "
                      "lost, `predastore import cancel` opens the bucket as it is",
                      import.bucket, import.finish_error));
    } else if (import.difference_count > 0) {
      different.push_back(import.bucket);
    } else if (!is_dry_run) {
      errors.push_back(fmt::format(
          "a dry run has replaced the request for bucket {}. Repeat this command", import.bucket));
    }
  }
  if (!is_json && !opened.empty())
    fmt::print("Clients can now write to {}. Point them at this cluster.\n", buckets_text(opened));
  if (!is_json && is_dry_run && opened.size() < imports.size())
    fmt::print("This dry run opened no bucket.\n");
  if (accepted > 0)
    errors.push_back(
        fmt::format("--force accepted {}. Keep the source until you have reviewed the list",
                    counted(accepted, "difference")));
  if (!different.empty()) errors.push_back(differences_advice(different, is_dry_run));
  if (errors.empty()) return {};
  return errors_of_buckets("the import is not complete", errors);
}

}  // namespace

CommandResult<void> import_finish(const ImportArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const std::vector<std::string> buckets, buckets_to_finish(client, arguments));
  PREDA_TRY(const api::ImportList list, compare_imports(client, buckets, arguments.finish));
  PREDA_CHECK(print_import_differences(client, list.imports));
  return conclude_finish(list.imports, arguments);
}

CommandResult<void> import_differences(const ImportArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(api::ImportList list, client.call(api::kListImports));
  PREDA_TRY(list, select_imports(std::move(list), arguments.buckets));
  PREDA_CHECK(print_import_differences(client, list.imports));
  if (client.is_json()) return {};
  const api::BucketImport& import = list.imports.front();
  if (import.phase == "comparing")
    fmt::print("The comparison is still running, so this list is incomplete.\n");
  else if (import.finish_id == 0)
    fmt::print("The bucket has not been compared. `predastore import finish` compares it.\n");
  else if (!import.finish_error.empty())
    fmt::print("The last comparison failed: {}\n", printable(import.finish_error));
  else
    fmt::print("The last comparison found {}.\n", counted(import.difference_count, "difference"));
  return {};
}

}  // namespace predastore::cli
