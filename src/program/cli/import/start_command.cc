#include <fmt/format.h>

#include <algorithm>

#include "cli/access/inputs.h"
#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/import/source_options.h"

namespace predastore::cli {
namespace {

struct ImportArguments : SourceOptions {
  api::ImportLimits limits;
  std::string keys_file;
  bool ignores_etags = false;
  bool follows_emptied = false;
  bool accepts_losses = false;
  bool waits = false;
};

CommandResult<UnlistedKeys> load_unlisted_keys(const ImportArguments& arguments) {
  if (arguments.keys_file.empty()) return UnlistedKeys{};
  const auto text = load_input(arguments.keys_file);
  if (!text) return CommandError{kExitUsage, text.error().detail};
  return parse_unlisted_keys(*text);
}

// The file may cover buckets that are imported later, but a mistyped name would omit objects.
CommandResult<void> check_buckets_of_keys(ImportClient& client, const api::ImportSource& source,
                                          const std::vector<BucketMapping>& mappings,
                                          const UnlistedKeys& keys) {
  std::vector<std::string> others;
  for (const auto& [bucket, ignored] : keys) {
    if (std::ranges::count(mappings, bucket, &BucketMapping::source_bucket) == 0)
      others.push_back(bucket);
  }
  if (others.empty()) return {};
  const auto listed = client.call(api::kListSourceBuckets, {}, source);  // may be denied
  for (const std::string& bucket : others) {
    if (listed && std::ranges::count(listed->buckets, bucket) == 0)
      return CommandError{kExitUsage,
                          fmt::format("--keys names bucket {}, which the source does not list. "
                                      "Each line must be BUCKET/KEY",
                                      bucket)};
    fmt::print(stderr, "warning: ignoring the keys of {}, which this command does not import\n",
               printable(bucket));
  }
  return {};
}

std::vector<api::ImportRequest> import_requests(const ImportArguments& arguments,
                                                const api::ImportSource& source,
                                                const std::vector<BucketMapping>& mappings,
                                                const UnlistedKeys& keys) {
  std::vector<api::ImportRequest> requests;
  for (const auto& [source_bucket, bucket] : mappings) {
    requests.push_back(
        {source, source_bucket, bucket, !arguments.ignores_etags, arguments.follows_emptied});
    if (keys.contains(source_bucket)) requests.back().unlisted_keys = keys.at(source_bucket);
  }
  return requests;
}

CommandResult<void> check_import_requests(ImportClient& client,
                                          const std::vector<api::ImportRequest>& requests,
                                          bool has_keys_file) {
  ProgressLine progress;
  std::vector<std::string> errors;
  bool is_minio = false;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    progress.show(fmt::format("checking bucket {} of {}", i + 1, requests.size()), client.now());
    PREDA_TRY(const api::ImportCheck check, client.call(api::kCheckImport, {}, requests[i]));
    is_minio = is_minio || check.minio;
    errors.insert(errors.end(), check.errors.begin(), check.errors.end());
    for (const api::ImportSettingNote& note : check.settings) {
      if (!note.lost) continue;
      progress.clear();
      fmt::print(stderr, "warning: {}\n",
                 printable(fmt::format("bucket {}: {} is not kept: {}", requests[i].bucket,
                                       note.setting, note.detail)));
    }
  }
  if (!errors.empty()) return errors_of_buckets("no import was started", errors);
  progress.clear();
  if (is_minio && !has_keys_file) fmt::print(stderr, "note: {}\n", kUnlistedKeysNote);
  return {};
}

CommandResult<std::vector<std::string>> start_imports(
    ImportClient& client, const std::vector<api::ImportRequest>& requests) {
  ProgressLine progress;
  std::vector<std::string> started;
  for (const api::ImportRequest& request : requests) {
    progress.show(fmt::format("starting bucket {} of {}", started.size() + 1, requests.size()),
                  client.now());
    auto import = client.call(api::kStartImport, {}, request);
    if (!import && !started.empty())
      import.error().message +=
          fmt::format("\nThe import of {} has started. Repeat the command to start the others",
                      buckets_text(started));
    if (!import) return import.error();
    started.push_back(request.bucket);
  }
  return started;
}

CommandResult<void> import_start(ImportClient& client, const ImportArguments& arguments) {
  const api::ImportLimits& limits = arguments.limits;
  if (arguments.keys_file == "-" && arguments.secret_key_file == "-")
    return CommandError{kExitUsage, "--keys and --secret-key-file cannot both be standard input"};
  PREDA_TRY(const NamedSource named, load_named_source(client, arguments));
  const api::ImportSource& source = named.source;
  PREDA_TRY(const UnlistedKeys keys, load_unlisted_keys(arguments));

  PREDA_TRY(api::ImportList before, client.call(api::kListImports));
  PREDA_TRY(const BucketSelection selection,
            select_source_buckets(client, named.buckets, source, before));
  if (!selection.finished.empty())
    fmt::print(stderr, "Passing over {}, whose import has finished.\n",
               buckets_text(selection.finished));
  if (selection.mappings.empty()) {
    before.imports.clear();
    if (client.is_json()) print_as_json(before);
    return {};
  }
  PREDA_CHECK(check_buckets_of_keys(client, source, selection.mappings, keys));
  auto requests = import_requests(arguments, source, selection.mappings, keys);
  if (named.buckets.empty()) {
    for (api::ImportRequest& request : requests) request.all_buckets = true;
  }
  PREDA_CHECK(source.directories
                  ? check_directory_import(client, named, arguments.accepts_losses)
                  : check_import_requests(client, requests, !arguments.keys_file.empty()));
  if (limits.bytes_per_second || limits.requests_per_node) {
    PREDA_TRY(const api::ImportList changed, client.call(api::kSetImportLimits, {}, limits));
    before.limits = changed.limits;
  }
  PREDA_TRY(const std::vector<std::string> started, start_imports(client, requests));
  if (!client.is_json())
    fmt::print(
        "Importing {} from {}. Clients can read here, but cannot write until `import finish`.\n",
        buckets_text(started), printable(source.endpoint));
  if (!client.is_json() && before.limits.bytes_per_second > 0U)
    fmt::print("Limits of all imports: {}. Change them with `predastore import set`.\n",
               import_limits_text(before));
  if (arguments.waits) return wait_for_import_pass(client, before, started);
  PREDA_TRY(const api::ImportList list, client.list_imports(started));
  if (client.is_json())
    print_as_json(list);
  else if (list.state == "paused")
    fmt::print("All imports are paused. To continue them, run `predastore import resume`.\n");
  else
    fmt::print("Follow the progress with `predastore import status --wait`.\n");
  return {};
}

}  // namespace

void add_import_start(Command& group) {
  ImportCommand start{group, "start", "Copy buckets with all versions, and keep catching up"};
  auto& given = start.state<ImportArguments>();
  start.runs(import_start, given);
  add_import_source_options(start, given);
  add_import_limits(start, given.limits);
  start.option("--keys", given.keys_file,
               "Also import the keys in this file, which the source does not list. Each line "
               "is BUCKET/KEY");
  start.flag("--no-etag-check", given.ignores_etags,
             "Accept data whose MD5 digest differs from the source's ETag");
  start.flag("--follow-emptied", given.follows_emptied,
             "Let `import finish` remove any number of versions that the source has deleted");
  start.flag("--accept-losses", given.accepts_losses,
             "Import directories even if some versions or settings cannot be kept");
  add_import_wait(start, given.waits);
  start.footer(
      "Creates missing buckets; existing ones must be empty. Until `import finish`, clients can\n"
      "read them but cannot write. Repeat the command to replace the credentials or options.");
}

}  // namespace predastore::cli
