#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/parse.h"
#include "cli/access/inputs.h"
#include "cli/cluster/cluster_command.h"
#include "cli/targets/target_output.h"
#include "events/target_checks.h"

namespace predastore::cli {
namespace {

// A setting with the flag --NAME-file.
struct TargetFile {
  const char* name;
  std::optional<std::string> api::TargetSettings::* member;
  const char* help;
};
constexpr auto kTargetFiles = std::to_array<TargetFile>({
    {"url", &api::TargetSettings::url, "Read a URL that contains a secret from this file"},
    {"password", &api::TargetSettings::password,
     "Read the password or S3 secret key from this file"},
    {"token", &api::TargetSettings::token,
     "Read a webhook's Authorization header, a NATS token or an S3 session token from this file"},
    {"signing-secret", &api::TargetSettings::signing_secret,
     "Sign a webhook's requests with the whsec_ secret in this file (default: generate one)"},
    {"ca", &api::TargetSettings::ca, "Trust the CAs in this PEM file instead of the system's"},
    {"client-cert", &api::TargetSettings::client_cert, "Present the certificate in this PEM file"},
    {"client-key", &api::TargetSettings::client_key, "Read its private key from this PEM file"},
});

struct TargetArguments {
  api::SetTarget settings;
  std::array<std::optional<std::string>, kTargetFiles.size()> files;
  std::vector<std::string> unset;
  bool is_unsigned = false;
};

Result<api::SetTarget> load_target_request(const TargetArguments& given) {
  const auto invalid = [](std::string reason) {
    return make_error(ErrorCode::InvalidArgument, std::move(reason));
  };
  if (std::ranges::count_if(given.files, [](const auto& path) { return path == "-"; }) > 1)
    return invalid("only one file can be standard input");
  api::SetTarget request = given.settings;
  if (given.is_unsigned) request.signing_secret.emplace();
  const auto unset = [&](const std::string& name, auto& value) -> Result<void> {
    if (std::ranges::count(given.unset, name) == 0) return {};
    if (value) return invalid("either set or unset " + name);
    value.emplace();
    return {};
  };
  for (std::size_t i = 0; i < kTargetFiles.size(); ++i) {
    std::optional<std::string>& value = request.*kTargetFiles[i].member;
    if (const auto& path = given.files[i]) {
      PREDA_TRY(const std::string text, load_input(*path));
      if (text.empty()) return invalid(fmt::format("--{}-file is empty", kTargetFiles[i].name));
      value = strip(text);
    }
    PREDA_CHECK(unset(kTargetFiles[i].name, value));
  }
  PREDA_CHECK(unset("concurrency", request.concurrency));
  PREDA_CHECK(unset("timeout-seconds", request.timeout_seconds));
  PREDA_CHECK(unset("user", request.user));
  PREDA_CHECK(unset("skip-status", request.skip_statuses));
  if (!request.url && !request.replace) return invalid("specify the target's URL");
  return request;
}

int target_add(const ClusterChoice& cluster, const std::string& name,
               const TargetArguments& given) {
  PREDA_TRY_EXIT(kExitUsage, const auto request, load_target_request(given));
  return call_cluster(cluster, api::kSetTarget, {name}, request)
      .print(cluster, print_stored_target);
}

int reject_unknown_target(const std::string& name) {
  return fail(kExitNotFound,
              fmt::format("target {} does not exist; see `predastore target ls`", name));
}

int target_set(const ClusterChoice& cluster, const std::string& name, TargetArguments given) {
  const auto listed = call_cluster(cluster, api::kListTargets);
  if (listed.exit_code != kExitOk) return listed.exit_code;
  if (std::ranges::count(listed.body.targets, name, &api::TargetDetails::name) == 0)
    return reject_unknown_target(name);
  given.settings.replace = true;
  return target_add(cluster, name, given);
}

int target_show(const ClusterChoice& cluster, const std::string& name) {
  auto reply = call_cluster(cluster, api::kListTargets);
  if (reply.exit_code != kExitOk) return reply.exit_code;
  const std::vector<api::TargetDetails>& targets = reply.body.targets;
  const auto target = std::ranges::find(targets, name, &api::TargetDetails::name);
  if (target == targets.end()) return reject_unknown_target(name);
  reply.json = reply.item_json("targets", target - targets.begin());
  return reply.print(cluster, [&](const api::TargetList& list) { print_target(*target, list); });
}

// The other nodes return 503, so the request moves on until it reaches the leader.
std::optional<RawReply> test_at_leader(const ClusterChoice& cluster, const std::string& name,
                                       api::TestTarget request) {
  request.leader_only = true;
  auto config = config_of_cluster(cluster.config_file, cluster.directory);
  if (!config) return std::nullopt;
  ProductionHost host{1};
  config->nodes = load_known_nodes(host, *config);
  const auto response = call_admin(host, *config, api::kTestTarget, {name}, request);
  if (!response || response->status != 200) return std::nullopt;
  return RawReply{kExitOk, printable_json(response->body)};
}

int target_test(const ClusterChoice& cluster, const std::string& name,
                const api::TestTarget& request) {
  Reply<api::TargetTest> reply;
  if (const auto raw = test_at_leader(cluster, name, request))
    reply = {*raw, decode_response<api::TargetTest>(raw->json)};
  else
    reply = call_cluster(cluster, api::kTestTarget, {name}, request);
  const int code = reply.print(cluster, print_target_test);
  return code == kExitOk && !reply.body.delivered ? kExitFailed : code;
}

void print_discarded(const api::DiscardedEvents& discarded) {
  print_losses(discarded);
  if (discarded.buckets.empty()) fmt::print("no events are pending\n");
}

// The name becomes part of a logged path, so a URL in its place must not be sent.
std::string target_name_error(const std::string& name) {
  const Result<void> valid = events::check_target_name(name);
  return valid ? std::string{} : valid.error().detail;
}

void add_target_settings(Command& add, TargetArguments& given) {
  add.option("URL", given.settings.url, "The address; its scheme selects the type");
  add.option("--format", given.settings.format, "Select the message format (default: aws)")
      .one_of({"aws", "minio"});
  add.option("--account", given.settings.accounts,
             "Allow the buckets of this account, or of all with '*'; repeatable (default: root)")
      .one_per_use()
      .comma_separated();
  add.option("--user", given.settings.user,
             "Authenticate as this user, or with this S3 access key");
  for (std::size_t i = 0; i < kTargetFiles.size(); ++i)
    add.option(fmt::format("--{}-file", kTargetFiles[i].name), given.files[i],
               kTargetFiles[i].help);
  add["--url-file"].excludes("URL");
  add.flag("--unsigned", given.is_unsigned, "Do not sign a webhook's requests")
      .excludes("--signing-secret-file");
  add.option("--concurrency", given.settings.concurrency,
             "Keep at most this many messages in flight (default: 32, or 256 for a broker)");
  add.option("--timeout-seconds", given.settings.timeout_seconds,
             "Wait this long for the acknowledgement of a message (default: 300 for a webhook, 15 "
             "for a broker)");
  add.option("--batch", given.settings.batch,
             "Send up to this many records in one request to a webhook (default: 1)");
  add.option("--skip-status", given.settings.skip_statuses,
             "Skip an event if the webhook returns this status, as for 413; repeatable")
      .one_per_use()
      .comma_separated();
  add.option("--unset", given.unset, "Remove this setting; repeatable")
      .one_of({"user", "password", "token", "ca", "client-cert", "client-key", "skip-status",
               "concurrency", "timeout-seconds"})
      .one_per_use()
      .comma_separated();
}

}  // namespace

void add_target_commands(Command& root) {
  Command group = root.group("target", "Manage the targets of notifications and replication");
  auto& name = group.state<std::string>();
  const auto add_named = [&](const char* verb, const char* help) {
    ClusterCommand command{group, verb, help};
    command.option("NAME", name, "The target's name").required().check(target_name_error);
    return command;
  };
  auto& given = group.state<TargetArguments>();
  ClusterCommand create = add_named("create", "Create a target");
  create.runs(target_add, name, given);
  add_target_settings(create, given);
  create.flag("--replace", given.settings.replace, "").hidden();  // the released form of `set`
  create["--unset"].needs("--replace").hidden();
  ClusterCommand set =
      add_named("set", "Change a target; it keeps its backlog and all unspecified settings");
  set.runs(target_set, name, given);
  add_target_settings(set, given);
  ClusterCommand test = add_named("test", "Send a test message or test objects to a target");
  auto& tested = test.state<api::TestTarget>();
  test.runs(target_test, name, tested);
  test.option("--bucket", tested.bucket, "Copy to this bucket, if an s3 target covers several");
  ClusterCommand{group, "ls", "List the targets and their backlogs"}.sends(api::kListTargets,
                                                                           print_targets);
  add_named("show", "Show a target's settings and backlog, without secrets")
      .runs(target_show, name);

  ClusterCommand rm = add_named("rm", "Remove a target");
  const auto print_removed = [&name](const api::DiscardedEvents& discarded) {
    print_losses(discarded);
    fmt::print("removed target {}\n", name);
  };
  auto& removal = rm.sends(api::kRemoveTarget, print_removed, name);
  rm.flag("--yes,--force", removal.force,
          "Confirm the loss of its rules in all buckets, and of its pending events");

  ClusterCommand discard = add_named("discard", "Discard a target's pending events");
  auto& request = discard.sends(api::kDiscardEvents, print_discarded, name);
  discard.option("--bucket", request.bucket, "Discard only the events of this bucket");
  discard.flag("--oldest", request.oldest, "Discard only the oldest event");
  discard.flag("--rules", request.rules, "Also remove the rules that name the target")
      .excludes("--oldest");
  discard.flag("--yes,--force", request.force,
               "Confirm the loss. Without it, the command only describes the loss");
  group.footer(
      "A target is a webhook, a broker or an S3 service. A bucket's rules name it by its ARN.\n"
      "Secrets are read from files; - is standard input.\n\n"
      "EXAMPLES\n"
      "    predastore target create app https://app.example.com/events\n"
      "    predastore target create stream kafka://kafka.example.com:9092/uploads\n"
      "    predastore target create dr s3+https://s3.example.com/copy --user KEY --password-file "
      "-\n"
      "    predastore target set app --token-file token.txt\n"
      "    predastore target test app\n"
      "    predastore target ls\n"
      "    predastore target show app\n"
      "    predastore target discard app --bucket photos --oldest --yes\n"
      "    predastore target rm app");
}

}  // namespace predastore::cli
