#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/import/import_arguments.h"
#include "cli/import/import_output.h"
#include "cli/import/new_buckets.h"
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
  PREDA_TRY(const api::ImportList list, client.list_imports(named));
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
    PREDA_TRY(api::ImportList list, client.list_imports(buckets));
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
                   "while clients write. --accept-lost-settings accepts those of settings"
                 : "Fix their causes and repeat this command while no client writes to the source, "
                   "or accept them: settings with --accept-lost-settings, everything with --force. "
                   "Until then, clients cannot write here");
}

std::string consent_advice(const api::BucketImport& import) {
  return fmt::format(
      "bucket {0} may hold the only copy of {1} that the source has deleted. Review them with "
      "`predastore import deletes {0}`. Then run `import finish {0}` with --accept-deletes to "
      "remove them, or with --keep-deleted",
      import.bucket, versions_text(import.deleted_versions, import.deleted_bytes));
}

CommandResult<void> conclude_finish(const std::vector<api::BucketImport>& imports,
                                    const ImportArguments& arguments, NewBucketCheck check) {
  std::vector<std::string> errors = std::move(check.errors);
  const bool is_json = arguments.cluster.is_json();
  const bool is_dry_run = arguments.finish.dry_run;
  std::vector<std::string> opened;
  std::vector<std::string> different;
  std::uint64_t accepted = 0;
  for (const api::BucketImport& import : imports) {
    if (!is_json)
      fmt::print("{}{}\n", deletes_line(import),
                 printable(import.bucket + ": " + finish_result_text(import)));
    const std::uint64_t differences = import.difference_count - import.accepted_settings;
    if (std::string held = held_removals_text(import); !held.empty())
      errors.push_back(std::move(held));
    if (import.phase == "finished") {
      opened.push_back(import.bucket);
      accepted += differences;
      if (arguments.finish.force && !arguments.finish.keep_deleted && import.deleted_versions > 0)
        errors.push_back(fmt::format("--force kept {} in bucket {} that the source has deleted",
                                     versions_text(import.deleted_versions, import.deleted_bytes),
                                     import.bucket));
    } else if (!import.active) {
      errors.push_back(fmt::format("the import of bucket {} was cancelled", import.bucket));
    } else if (import.finish_lacked_consent) {
      const bool has_grown = arguments.finish.accept_deletes.value_or(false);
      errors.push_back((has_grown ? "there are further deletes: " : "") + consent_advice(import));
      if (import.finish_error.empty() && differences > 0) different.push_back(import.bucket);
    } else if (!import.finish_error.empty()) {
      errors.push_back(
          fmt::format("cannot compare bucket {}: {}. Then repeat this command. If the source is "
                      "lost, `predastore import cancel` opens the bucket as it is",
                      import.bucket, import.finish_error));
    } else if (differences > 0) {
      different.push_back(import.bucket);
    } else if (!is_dry_run) {
      errors.push_back(fmt::format(
          "a dry run has replaced the request for bucket {}. Repeat this command", import.bucket));
    }
  }
  if (!is_json && !opened.empty())
    fmt::print("Clients can now write to {}.{}\n", buckets_text(opened),
               check.is_complete ? " Point them at this cluster." : "");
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
  NewBucketCheck check;
  if (!arguments.ignores_new_buckets) {
    PREDA_TRY(check, check_new_buckets(client, buckets));
  }
  // Finishing deletes the source's credentials, so a repeated command could not check again.
  if (!check.errors.empty() && !arguments.finish.dry_run && !arguments.finish.force)
    return errors_of_buckets("no import was finished", check.errors);
  PREDA_TRY(const api::ImportList list, compare_imports(client, buckets, arguments.finish));
  PREDA_CHECK(print_import_differences(client, list.imports));
  return conclude_finish(list.imports, arguments, std::move(check));
}

CommandResult<void> import_differences(const ImportArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::ImportList list, client.list_imports(arguments.buckets));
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
