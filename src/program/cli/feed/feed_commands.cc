#include "cli/feed/feed_commands.h"

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/commands.h"
#include "cli/feed/watch.h"

namespace predastore::cli {

void add_watch_command(CLI::App& root, std::function<int()>* command) {
  auto options = std::make_shared<WatchOptions>();
  CLI::App* app = root.add_subcommand("watch", "Follow the changes to the objects of a bucket");
  app->add_option("BUCKET", options->bucket, "Bucket name")->required();
  app->add_option("--prefix", options->prefix, "Show only keys with this prefix");
  app->add_option("--token-file", options->token_file,
                  "Save the position in this file, and resume from it if it exists");
  app->add_option("--count", options->count, "Exit after this number of changes")
      ->check(CLI::PositiveNumber);
  app->add_option("--output", options->output, "Print a table, or one JSON object per line")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  app->add_option("--endpoint", options->endpoints,
                  "Send requests to this URL; repeat to fail over between nodes")
      ->delimiter(',')
      ->allow_extra_args(false);
  app->add_option("--ca-file", options->ca_file, "Trust the CA in this PEM file for HTTPS");
  app->add_option("--dir", options->directory,
                  "Use the endpoints and root key of this server or demo directory");
  app->add_option("--config", options->config_file,
                  "Use the endpoint and root key of the node with this configuration file");
  app->footer(
      "Without --dir and --config, uses AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID,\n"
      "AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN and AWS_CA_BUNDLE, or else the local cluster.\n"
      "Reconnects and resumes after a failure. Exits with 1 if changes are no longer available.\n\n"
      "EXAMPLES\n"
      "    predastore watch photos\n"
      "    predastore watch photos --prefix 2026/ --token-file photos.token --output json");
  app->callback([options, command] { *command = [options] { return watch_bucket(*options); }; });
}

void add_feed_options(CLI::App& set, OptionsCommand& options) {
  set.add_option("--keep-changes", options.keep_changes,
                 "Keep all changes for readers of the change feed, within the backlog limit: a "
                 "duration such as 12h or 7d, or off");
  set.add_option("--backlog-limit", options.backlog_limit,
                 "Limit the size of kept changes and undelivered events: a size such as 1GiB, or "
                 "default (256MiB)");
  set.add_option("--when-full", options.when_full,
                 "When undelivered events reach the backlog limit, drop the oldest (default), or "
                 "refuse writes that cause events")
      ->check(CLI::IsMember({"drop", "refuse"}));
}

}  // namespace predastore::cli
