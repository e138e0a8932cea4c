#include "cli/import/import_commands.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/cluster/cluster_options.h"
#include "cli/import/iam_command.h"
#include "cli/import/import_output.h"
#include "cli/import/source_options.h"

namespace predastore::cli {
namespace {

constexpr const char* kImportBucketHelp =
    "Source buckets, as BUCKET or BUCKET=LOCAL_NAME (default: all)";

auto change_action(const char* verb, const char* confirmation) {
  return [=](const ImportArguments& arguments) -> CommandResult<void> {
    ImportClient client{arguments.cluster};
    PREDA_TRY(const api::ImportList list, client.call(api::kChangeImports, {verb}));
    print_result(client.is_json(), list, confirmation);
    return {};
  };
}

CommandResult<void> import_limit(const ImportArguments& arguments) {
  PREDA_TRY(const api::ImportLimits limits, parse_import_limits(arguments));
  ImportClient client{arguments.cluster};
  const bool changes = limits.bytes_per_second || limits.requests_per_node;
  PREDA_TRY(const api::ImportList list, changes ? client.call(api::kSetImportLimits, {}, limits)
                                                : client.call(api::kListImports));
  print_result(client.is_json(), list,
               fmt::format("Limits of all imports: {}.\n", import_limits_text(list)));
  return {};
}

CommandResult<void> import_cancel(const ImportArguments& arguments) {
  ImportClient client{arguments.cluster};
  PREDA_TRY(const api::ImportList list, client.list_imports(arguments.buckets));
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
  PREDA_TRY(const api::ImportList after, client.list_imports(arguments.buckets));
  print_as_json(after);
  return {};
}

class ImportCommandTree {
 public:
  ImportCommandTree(CLI::App& group, std::function<int()>* command)
      : group_(group), parsed_(make_arguments<ImportArguments>(command)) {}

  void add_plan() {
    CLI::App* app =
        add("plan", "Report the size of an import, and what it cannot keep", import_plan);
    add_source_options(*app, *parsed_, kImportBucketHelp);
    app->add_flag("--quick", parsed_->is_quick,
                  "Read only the listings, and not the headers of every version");
    app->footer("Changes nothing. Exits with 1 if the import could not start or does not fit.");
  }

  void add_start() {
    CLI::App* app =
        add("start", "Copy buckets with all versions, and keep catching up", import_start);
    add_source_options(*app, *parsed_, kImportBucketHelp);
    add_limit_options(*app);
    app->add_option("--keys", parsed_->keys_file,
                    "Also import the keys in this file, which the source does not list. Each line "
                    "is BUCKET/KEY");
    app->add_flag("--no-etag-check", parsed_->ignores_etags,
                  "Accept data whose MD5 digest differs from the source's ETag");
    app->add_flag("--follow-emptied", parsed_->follows_emptied,
                  "Let `import finish` remove any number of versions that the source has deleted");
    add_wait_flag(*app);
    app->footer(
        "Creates missing buckets; existing ones must be empty. Until `import finish`, clients can\n"
        "read them but cannot write. Repeat the command to replace the credentials or options.");
  }

  void add_finish() {
    CLI::App* app = add("finish", "Copy the last changes, compare both sides, and open the buckets",
                        import_finish);
    app->add_option("BUCKET", parsed_->buckets, "Local buckets (default: all running imports)");
    app->add_option("--verify", parsed_->finish.verify,
                    "Compare the listings; also headers, tags and locks; or also the data. "
                    "`listing` misses tags and locks that changed after a version was copied or "
                    "last compared")
        ->check(CLI::IsMember({"listing", "metadata", "bytes"}))
        ->capture_default_str();
    app->add_flag("--force", parsed_->finish.force,
                  "Open the buckets even if they have differences");
    app->add_flag("--dry-run", parsed_->finish.dry_run,
                  "Catch up and compare, but keep the buckets closed")
        ->excludes("--force");
    add_finish_flag(*app, "--accept-deletes", parsed_->finish.accept_deletes,
                    "Remove all versions that the source has deleted");
    add_finish_flag(*app, "--keep-deleted", parsed_->finish.keep_deleted,
                    "Keep all versions that the source has deleted")
        ->excludes("--accept-deletes");
    add_finish_flag(*app, "--accept-lost-settings", parsed_->finish.accept_lost_settings,
                    "Accept differences of the kind `setting`, but no failed or skipped object");
    app->add_flag("--ignore-new-buckets", parsed_->ignores_new_buckets,
                  "Do not check the source for buckets that have no import");
    app->footer(
        "Stop writes to the source first. Prints every difference, and exits with 1 if there is\n"
        "one. Without --force, a bucket with differences stays closed and keeps catching up.\n"
        "Versions that the source has deleted are removed if they are at most 1% of a bucket's\n"
        "versions and bytes. Above that, choose --accept-deletes or --keep-deleted.");
    add_one_bucket(*add("differences", "List the differences that the last `import finish` found",
                        import_differences));
  }

  void add_deletes() {
    add_one_bucket(
        *add("deletes", "List the imported versions that the source has deleted", import_deletes));
    CLI::App* app = add("accept-deletes",
                        "Remove the versions that the source has deleted so far, to free space",
                        import_accept_deletes);
    add_one_bucket(*app);
    app->add_option("--max-versions", parsed_->versions_max,
                    "Remove nothing if the source has deleted more versions than this");
    app->add_flag("--yes", parsed_->is_confirmed, "Confirm the removal, which cannot be undone");
  }

  void add_controls() {
    CLI::App* app = add("status", "Show the progress of imports", import_status);
    app->add_option("BUCKET", parsed_->buckets, "Local buckets (default: all imports)");
    add_wait_flag(*app);
    add("pause", "Pause all imports",
        change_action("pause",
                      "Paused all imports. Their buckets still reject clients' writes.\n"));
    add("resume", "Resume all imports", change_action("resume", "All imports are running.\n"));
    add_limit_options(*add("limit", "Show or change the limits of all imports", import_limit));
    add("cancel", "End imports and open their buckets, without deleting anything", import_cancel)
        ->add_option("BUCKET", parsed_->buckets, "Local buckets")
        ->required();
  }

 private:
  CLI::App* add(const char* name, const char* help,
                const std::function<CommandResult<void>(const ImportArguments&)>& run) {
    return add_asking_command(group_, parsed_, name, help, [run](const ImportArguments& arguments) {
      return exit_code_for(run(arguments));
    });
  }

  void add_one_bucket(CLI::App& app) {
    app.add_option("BUCKET", parsed_->buckets, "Local bucket")
        ->required()
        ->expected(1)
        ->allow_extra_args(false);
  }

  // Older servers reject unknown fields, so the request omits an option that is not set.
  static CLI::Option* add_finish_flag(CLI::App& app, const char* name, std::optional<bool>& field,
                                      const char* help) {
    return app.add_flag_callback(name, [&field] { field = true; }, help);
  }

  void add_limit_options(CLI::App& app) {
    app.add_option("--rate", parsed_->rate,
                   "Limit all imports to this many bytes per second, such as 100MiB; 0 removes "
                   "the limit");
    app.add_option("--requests", parsed_->requests,
                   "Limit each node to this many concurrent requests (initially 16)")
        ->check(CLI::Range(1, 256));
  }

  void add_wait_flag(CLI::App& app) {
    app.add_flag("--wait", parsed_->waits,
                 "Show the progress until each bucket has completed a new pass. Exit with 1 if "
                 "versions failed, or the source keeps failing");
  }

  CLI::App& group_;
  std::shared_ptr<ImportArguments> parsed_;
};

}  // namespace

void add_source_options(CLI::App& app, ImportArguments& arguments, const char* bucket_help) {
  app.add_option("URL", arguments.url, "S3 endpoint of the source, which all nodes must reach")
      ->required();
  app.add_option("BUCKET", arguments.buckets, bucket_help);
  app.add_option("--access-key", arguments.access_key,
                 "Use this access key id (default: PREDASTORE_SOURCE_ACCESS_KEY)");
  app.add_option("--secret-key-file", arguments.secret_key_file,
                 "Read the secret key from this file, or - for standard input (default: "
                 "PREDASTORE_SOURCE_SECRET_KEY)");
  app.add_option("--region", arguments.region, "Sign requests for this region (default: detect)");
  app.add_flag("--virtual-hosted", arguments.is_virtual_hosted,
               "Address buckets as BUCKET.HOST instead of HOST/BUCKET");
  app.add_option("--source-ca", arguments.ca_file,
                 "Trust the CAs in this PEM file (default: those of the nodes' system)");
}

void add_import_commands(CLI::App& root, std::function<int()>* command) {
  CLI::App* group =
      add_family(root, "import", "Import buckets and identities from MinIO or another S3 store");
  ImportCommandTree tree{*group, command};
  tree.add_plan();
  tree.add_start();
  tree.add_controls();
  tree.add_finish();
  tree.add_deletes();
  add_import_iam_command(*group, command);
  group->footer(
      "An import only reads the source. Temporary credentials also need\n"
      "PREDASTORE_SOURCE_SESSION_TOKEN.\n\n"
      "EXAMPLES\n"
      "  With PREDASTORE_SOURCE_ACCESS_KEY and PREDASTORE_SOURCE_SECRET_KEY set:\n"
      "    predastore import plan https://minio.example.org:9000\n"
      "    predastore import start https://minio.example.org:9000 --rate 200MiB\n"
      "    predastore import start https://minio.example.org:9000 photos logs=old-logs --wait\n"
      "    predastore import status --wait\n"
      "    predastore import limit --rate 50MiB --requests 8\n"
      "    predastore import pause\n"
      "    predastore import resume\n"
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
