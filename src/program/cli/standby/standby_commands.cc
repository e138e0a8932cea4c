#include "cli/standby/standby_commands.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <string>

#include "cli/cluster/cluster_options.h"
#include "cli/import/import_commands.h"
#include "cli/standby/retention_commands.h"
#include "cli/standby/standby_actions.h"

namespace predastore::cli {
namespace {

class StandbyCommandTree {
 public:
  StandbyCommandTree(CLI::App& group, std::function<int()>* command)
      : group_(group), parsed_(make_arguments<StandbyArguments>(command)) {}

  void add_start() {
    CLI::App* app = add("start", "Copy another cluster, and follow its changes", standby_start);
    add_source_options(*app, *parsed_, "Source buckets (default: all, including future ones)");
    app->add_flag("--all-buckets", parsed_->wants_all_buckets,
                  "Extend a standby of named buckets to all buckets")
        ->excludes("BUCKET");
    app->add_flag_callback(
        "--no-identities", [parsed = parsed_] { parsed->follows_identities = false; },
        "Do not copy users, keys, roles and policies");
    app->add_flag_callback(
           "--identities", [parsed = parsed_] { parsed->follows_identities = true; },
           "Extend a standby that was started with --no-identities")
        ->excludes("--no-identities");
    add_settings(*app);
    add_wait_flag(*app);
    app->footer(
        "Creates missing buckets; existing ones must be empty. Until `standby promote`, clients\n"
        "can read them but cannot write. Repeat the command to replace the URL, the CA and the\n"
        "credentials, or to add buckets.");
  }

  void add_reports() {
    add_wait_flag(*add("status", "Show the time up to which the copy is complete", standby_status));
    add("problems", "List the objects, settings and identities that were not copied",
        standby_problems)
        ->add_option("BUCKET", parsed_->buckets, "Buckets (default: all)");
    CLI::App* app =
        add("verify", "Let the copy catch up, and compare it with the source", standby_verify);
    app->add_option("BUCKET", parsed_->buckets, "Buckets (default: all)");
    app->add_option("--level", parsed_->verify_level,
                    "Compare the listings; also headers, tags and locks; or also the data")
        ->check(CLI::IsMember({"listing", "metadata", "bytes"}))
        ->capture_default_str();
    app->footer(
        "Changes nothing, and works while clients write to the source. Prints the differences,\n"
        "and exits with 1 if there is one.");
  }

  void add_controls() {
    CLI::App* app = add("set", "Change the limits, or how long deleted versions stay", standby_set);
    add_settings(*app);
    app->add_flag("--yes", parsed_->is_confirmed, "Confirm a shorter --keep-deleted");
    add("pause", "Stop applying the source's changes", standby_pause);
    add("resume", "Follow the source again after a pause or a rewind", standby_resume)
        ->add_flag("--compare", parsed_->compares_listings,
                   "Also compare all listings, tags and locks, and copy what differs");
    app = add("rewind", "Pause, and return the copy to an earlier time", standby_rewind);
    add_time_option(*app)->required();
    app->footer(
        "Needs no source, and deletes nothing: you can repeat it with an earlier or a later time.\n"
        "Tags and locks of objects are not rewound.");
  }

  void add_endings() {
    CLI::App* app = add("promote", "Take over from the source, and accept writes", standby_promote);
    add_time_option(*app);
    app->add_flag("--no-undelete", parsed_->promotion.no_undelete,
                  "Do not undo the deletions after the complete time. A moved object may then "
                  "exist only as a retained version");
    app->add_flag("--yes", parsed_->is_confirmed, "Confirm the promotion, which cannot be undone");
    app->footer(
        "Needs no source. Applies the source's lifecycle rules, default retention and quota, and\n"
        "erases its credentials. The cluster continues if the command is interrupted.\n"
        "Objects that the source deleted after the complete time return, except in buckets whose\n"
        "grants or identities have changed since.");
    add("stop", "End the standby without taking over, and keep the copied objects", standby_stop)
        ->add_flag("--yes", parsed_->is_confirmed, "Confirm the end, which cannot be undone");
  }

 private:
  CLI::App* add(const char* name, const char* help,
                CommandResult<void> (*run)(const StandbyArguments&)) {
    return add_asking_command(
        group_, parsed_, name, help,
        [run](const StandbyArguments& arguments) { return exit_code_for(run(arguments)); });
  }

  void add_settings(CLI::App& app) {
    app.add_option("--keep-deleted", parsed_->keep_deleted,
                   "Keep versions that the source deletes or replaces for this duration (initially "
                   "30d)");
    app.add_option("--rate", parsed_->rate,
                   "Limit reads from the source to this many bytes per second, such as 100MiB; 0 "
                   "removes the limit");
    app.add_option("--requests", parsed_->requests,
                   "Limit each node to this many concurrent requests")
        ->check(CLI::Range(1, 256));
  }

  CLI::Option* add_time_option(CLI::App& app) {
    app.add_flag("--force", parsed_->promotion.force,
                 "Accept an incomplete copy, or grants that are newer than its objects");
    // An empty value must be an error, and not a promotion without a rewind.
    return app.add_option_function<std::string>(
        "--to", [parsed = parsed_](const std::string& time) { parsed->promotion.to = time; },
        "Return to the source's state at this time: ISO 8601 with a time zone");
  }

  void add_wait_flag(CLI::App& app) {
    app.add_flag("--wait", parsed_->waits,
                 "Wait until the copy is complete up to the start of this command. Exit with 1 if "
                 "the standby is paused or keeps failing");
  }

  CLI::App& group_;
  std::shared_ptr<StandbyArguments> parsed_;
};

}  // namespace

void add_standby_commands(CLI::App& root, std::function<int()>* command) {
  CLI::App* group = add_family(root, "standby", "Keep a copy of another site, and fail over to it");
  StandbyCommandTree tree{*group, command};
  tree.add_start();
  tree.add_reports();
  tree.add_controls();
  tree.add_endings();
  add_retention_commands(*group, command);
  group->footer(
      "Run these commands on the cluster that holds the copy. It only reads the source.\n\n"
      "EXAMPLES\n"
      "  With PREDASTORE_SOURCE_ACCESS_KEY and PREDASTORE_SOURCE_SECRET_KEY set:\n"
      "    predastore standby start https://s3.example.org:9000 --keep-deleted 14d\n"
      "    predastore standby status --wait\n"
      "    predastore standby problems\n"
      "    predastore standby verify photos --level bytes\n"
      "    predastore standby set --rate 50MiB\n"
      "  Inspect the state before an attack or a mistake:\n"
      "    predastore standby pause\n"
      "    predastore standby rewind --to 2026-01-31T12:00:00Z\n"
      "    predastore standby resume\n"
      "  After the loss of the source:\n"
      "    predastore standby promote --yes\n"
      "  End a standby that you no longer need:\n"
      "    predastore standby stop --yes\n\n"
      "SEE ALSO\n"
      "  predastore import, predastore status");
}

}  // namespace predastore::cli
