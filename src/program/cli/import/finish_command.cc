#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/import/pass_watch.h"

namespace predastore::cli {

// The members of the JSON output that follow "differences".
struct ComparedImports {
  std::vector<api::BucketImport> imports{};
};
BOOST_DESCRIBE_STRUCT(ComparedImports, (), (imports))

namespace {

struct NewBucketCheck {
  // About sources that are imported as a whole, and whose last imports are about to finish.
  std::vector<std::string> errors;
  bool is_complete = true;  // every bucket of the sources has an import
};

constexpr std::size_t kNamedNewBucketsMax = 20;

struct ImportedSource {
  std::set<std::string> known;  // buckets with an import, or already reported
  std::vector<const api::BucketImport*> finishing;
  bool continues = false;  // a later `finish` can still check it
};

std::string new_buckets_text(const std::string& endpoint, std::vector<std::string> names) {
  const std::string count = counted(names.size(), "bucket");
  if (names.size() > kNamedNewBucketsMax) {
    names.resize(kNamedNewBucketsMax);
    names.emplace_back("and more");
  }
  return fmt::format("{} has {} without an import: {}", endpoint, count, fmt::join(names, ", "));
}

// Imports from one endpoint can have different keys, each of which lists other buckets.
void check_imported_source(ImportClient& client, ImportedSource& source, NewBucketCheck& check) {
  std::ranges::stable_partition(source.finishing, &api::BucketImport::all_buckets);
  std::set<std::string> listed;
  for (const api::BucketImport* import : source.finishing) {
    if (listed.contains(import->source_bucket)) continue;
    const bool is_required = import->all_buckets && !source.continues;
    const auto report = [&](const std::string& text, const char* advice) {
      check.is_complete = false;
      if (is_required)
        check.errors.push_back(text + advice);
      else
        fmt::print(stderr, "warning: {}\n", printable(text));
    };
    const auto list = client.call(api::kListImportSourceBuckets, {import->bucket});
    if (!list) {
      report("cannot check the source for new buckets: " + list.error().message,
             ". Then repeat this command, or omit the check with --ignore-new-buckets");
      return;
    }
    std::vector<std::string> missing;
    for (const std::string& name : list->buckets) {
      listed.insert(name);
      if (source.known.insert(name).second) missing.push_back(name);
    }
    if (!missing.empty())
      report(new_buckets_text(import->endpoint, std::move(missing)),
             ". Repeat `predastore import start` to add new buckets, or leave them out with "
             "--ignore-new-buckets");
  }
}

// Searches the sources of `finishing` for buckets without an import. Prints a warning about those
// that the operator may have left out on purpose.
CommandResult<NewBucketCheck> check_new_buckets(ImportClient& client,
                                                const std::vector<std::string>& finishing) {
  PREDA_TRY(const api::ImportList list, client.call(api::kListImports));
  const std::set<std::string> selected{finishing.begin(), finishing.end()};
  std::map<std::string, ImportedSource> sources;
  for (const api::BucketImport& import : list.imports) {
    ImportedSource& source = sources[import.endpoint];
    source.known.insert(import.source_bucket);
    if (import.active && selected.contains(import.bucket))
      source.finishing.push_back(&import);
    else if (import.all_buckets)
      source.continues = true;
  }
  NewBucketCheck check;
  for (auto& [endpoint, source] : sources) check_imported_source(client, source, check);
  return check;
}

// Without names: the running imports. If there are none, an earlier `finish` was interrupted or is
// being repeated, and its results are wanted.
CommandResult<std::vector<std::string>> buckets_to_finish(ImportClient& client,
                                                          const std::vector<std::string>& named,
                                                          const api::FinishImport& request) {
  PREDA_TRY(const api::ImportList list, client.list_imports(named));
  const bool wants_active =
      request.dry_run || std::ranges::any_of(list.imports, &api::BucketImport::active);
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
      "remove them, or with --ignore-deletes",
      import.bucket, versions_text(import.deleted_versions, import.deleted_bytes));
}

CommandResult<void> conclude_finish(const std::vector<api::BucketImport>& imports,
                                    const api::FinishImport& request, NewBucketCheck check,
                                    bool is_json) {
  std::vector<std::string> errors = std::move(check.errors);
  const bool is_dry_run = request.dry_run;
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
      if (request.force && !request.keep_deleted && import.deleted_versions > 0)
        errors.push_back(fmt::format("--force kept {} in bucket {} that the source has deleted",
                                     versions_text(import.deleted_versions, import.deleted_bytes),
                                     import.bucket));
    } else if (!import.active) {
      errors.push_back(fmt::format("the import of bucket {} was cancelled", import.bucket));
    } else if (import.finish_lacked_consent) {
      const bool has_grown = request.accept_deletes.value_or(false);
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

CommandResult<void> import_finish(ImportClient& client, const std::vector<std::string>& named,
                                  const api::FinishImport& request, bool ignores_new_buckets) {
  PREDA_TRY(const std::vector<std::string> buckets, buckets_to_finish(client, named, request));
  NewBucketCheck check;
  if (!ignores_new_buckets) {
    PREDA_TRY(check, check_new_buckets(client, buckets));
  }
  // Finishing deletes the source's credentials, so a repeated command could not check again.
  if (!check.errors.empty() && !request.dry_run && !request.force)
    return errors_of_buckets("no import was finished", check.errors);
  PREDA_TRY(const api::ImportList list, compare_imports(client, buckets, request));
  PREDA_CHECK(print_import_differences(client, list.imports));
  return conclude_finish(list.imports, request, std::move(check), client.is_json());
}

CommandResult<void> import_differences(ImportClient& client, const std::string& bucket) {
  PREDA_TRY(const api::ImportList list, client.list_imports({bucket}));
  PREDA_CHECK(print_import_differences(client, list.imports));
  if (client.is_json()) return {};
  const api::BucketImport& import = list.imports.front();
  if (import.phase == "comparing")
    fmt::print("The comparison is still running, so this list is incomplete.\n");
  else if (import.finish_id == 0 && import.phase == "finished")
    fmt::print("The bucket was converted. Upload any listed objects again through S3.\n");
  else if (import.finish_id == 0)
    fmt::print("The bucket has not been compared. `predastore import finish` compares it.\n");
  else if (!import.finish_error.empty())
    fmt::print("The last comparison failed: {}\n", printable(import.finish_error));
  else
    fmt::print("The last comparison found {}.\n", counted(import.difference_count, "difference"));
  return {};
}

}  // namespace

void add_import_finish(Command& group) {
  ImportCommand finish{group, "finish",
                       "Copy the last changes, compare both sides, and open the buckets"};
  const auto& buckets = finish.buckets("Local buckets (default: all running imports)");
  auto& request = finish.state<api::FinishImport>();
  finish
      .option("--verify", request.verify,
              "Compare the listings; also headers, tags and locks; or also the data. "
              "`listing` misses tags and locks that changed after a version was copied or "
              "last compared")
      .one_of({"listing", "metadata", "bytes"})
      .shows_default();
  finish.flag("--force", request.force, "Open the buckets even if they have differences");
  finish.flag("--dry-run", request.dry_run, "Catch up and compare, but keep the buckets closed")
      .excludes("--force");
  finish.flag("--accept-deletes", request.accept_deletes,
              "Remove all versions that the source has deleted");
  finish
      .flag("--ignore-deletes,--keep-deleted", request.keep_deleted,
            "Keep all versions that the source has deleted")
      .excludes("--accept-deletes");
  finish.flag("--accept-lost-settings", request.accept_lost_settings,
              "Accept differences of the kind `setting`, but no failed or skipped object");
  finish.runs(import_finish, buckets, request,
              finish.flag("--ignore-new-buckets",
                          "Do not check the source for buckets that have no import"));
  finish.footer(
      "Stop writes to the source first. Prints every difference, and exits with 1 if there is\n"
      "one. Without --force, a bucket with differences stays closed and keeps catching up.\n"
      "Versions that the source has deleted are removed if they are at most 1% of a bucket's\n"
      "versions and bytes. Above that, choose --accept-deletes or --ignore-deletes.");

  ImportCommand list{group, "differences",
                     "List the differences that the last `import finish` found"};
  list.runs(import_differences, list.argument("BUCKET", "Local bucket"));
}

}  // namespace predastore::cli
