#include "cli/bench/command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "cli/bench/runner.h"
#include "cli/cluster/s3_access.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cli::bench {

namespace {

// The options as they were written.
struct Words {
  std::string mode;
  std::string size = "1MiB";
  std::string duration = "10s";
  std::string warm_up = "2s";
  std::string timeout;
  std::string range_size = "64KiB";
  std::string part_size = "16MiB";
  std::string payload = "unsigned";
  std::string output = "table";
  std::string config_file;
  std::string directory;
  Options options;
};

Result<void> use_cluster(Words& words) {
  PREDA_TRY(const ClusterLocation location, locate_cluster(words.config_file, words.directory));
  PREDA_TRY(const S3Access local, load_s3_access(location));
  Options& options = words.options;
  if (!local.root_key_file.empty()) {
    PREDA_TRY(const node::RootKey key, node::load_root_key(local.root_key_file));
    options.access_key_id = key.access_key_id;
    options.secret_access_key = key.secret_access_key;
  }
  options.region = local.region;
  if (!options.endpoints.empty()) return {};
  options.endpoints = local.endpoints;
  if (options.ca_file.empty()) options.ca_file = local.ca_file;
  return {};
}

bool is_safe_in_a_path(const std::string& text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.' || c == '/';
  });
}

Result<Options> checked(Words& words) {
  Options& options = words.options;
  PREDA_TRY(options.mode, parse_mode(words.mode));
  PREDA_TRY(options.sizes, SizeMix::parse(words.size));
  PREDA_TRY(options.duration, parse_duration(words.duration));
  PREDA_TRY(options.warm_up, parse_duration(words.warm_up));
  if (!words.timeout.empty()) {
    PREDA_TRY(options.timeout, parse_duration(words.timeout));
  }
  PREDA_TRY(options.range_bytes, parse_size(words.range_size));
  PREDA_TRY(options.part_bytes, parse_size(words.part_size));
  if (options.mode == Mode::remove) options.warm_up = Duration{};  // what is deleted is used up
  options.sign_payload = words.payload == "signed";
  options.is_json = words.output == "json";
  options.show_progress = !options.is_json && isatty(STDERR_FILENO) == 1;
  // A benchmark loads its target, so the target is never selected implicitly.
  if (!words.directory.empty() || !words.config_file.empty()) {
    PREDA_CHECK(use_cluster(words));
  }
  if (options.endpoints.empty())
    return make_error(
        ErrorCode::InvalidArgument,
        "no endpoint was specified. Pass --endpoint, --dir or --config, or set AWS_ENDPOINT_URL");
  std::string missing;
  if (options.access_key_id.empty()) missing = "--access-key or AWS_ACCESS_KEY_ID";
  if (options.secret_access_key.empty())
    missing +=
        std::string{missing.empty() ? "" : ", and "} + "--secret-key or AWS_SECRET_ACCESS_KEY";
  if (!missing.empty())
    return make_error(ErrorCode::InvalidArgument,
                      "credentials are missing. Specify " + missing +
                          ", or select a cluster with --dir or --config");
  if (!is_safe_in_a_path(options.bucket + options.prefix))
    return make_error(ErrorCode::InvalidArgument,
                      "--bucket and --prefix may contain only letters, digits and . _ - /");
  if (options.mode == Mode::ranged && (options.range_bytes == 0 || options.sizes.max() == 0))
    return make_error(ErrorCode::InvalidArgument,
                      "--range-size and --size must be greater than 0 in ranged mode");
  if (options.mode == Mode::multipart && options.part_bytes < (5u << 20))
    return make_error(ErrorCode::InvalidArgument, "--part-size must be at least 5MiB");
  return options;
}

int run_benchmark(Words& words) {
  PREDA_TRY_EXIT(kExitUsage, auto options, checked(words));
  ProductionHost host(1);
  Runner runner(host.environment(), options);
  PREDA_TRY_EXIT(kExitUnreachable, auto results, run_until_done(host.loop, runner.run()));
  fmt::print("{}",
             options.is_json ? results_json(options, results) : results_text(options, results));
  return results.errors.empty() ? kExitOk : kExitFailed;
}

void add_where(CLI::App& app, Words& words) {
  Options& options = words.options;
  app.add_option("--endpoint", options.endpoints,
                 "Send requests to this URL; repeat to use several endpoints")
      ->delimiter(',')
      ->envname("AWS_ENDPOINT_URL");
  app.add_option("--access-key", options.access_key_id, "Sign with this access key id")
      ->envname("AWS_ACCESS_KEY_ID");
  app.add_option("--secret-key", options.secret_access_key, "Sign with this secret key")
      ->envname("AWS_SECRET_ACCESS_KEY");
  app.add_option("--region", options.region, "Sign for this region")
      ->envname("AWS_DEFAULT_REGION")
      ->capture_default_str();
  app.add_option("--ca-file", options.ca_file, "Trust the CA in this PEM file for HTTPS");
  app.add_option("--dir", words.directory,
                 "Use the endpoints and root key of this server or demo directory");
  app.add_option("--config", words.config_file,
                 "Use the endpoint and root key of the node with this configuration file");
  app.add_option("--bucket", options.bucket, "Use this bucket, and create it if necessary")
      ->capture_default_str();
  app.add_option("--prefix", options.prefix, "Add this prefix to all object keys")
      ->capture_default_str();
}

void add_load(CLI::App& app, Words& words) {
  Options& options = words.options;
  app.add_option("--size", words.size,
                 "Set the object size, such as 64KiB, or a weighted mix, such as 4KiB:70,1MiB:30")
      ->capture_default_str();
  app.add_option("--concurrency", options.concurrency, "Set the number of concurrent requests")
      ->check(CLI::Range(1u, 10'000u))
      ->capture_default_str();
  app.add_option("--duration", words.duration, "Measure for this duration")->capture_default_str();
  app.add_option("--warm-up", words.warm_up, "Run for this duration before measuring")
      ->capture_default_str();
  app.add_option("--objects", options.objects,
                 "Create this many objects for modes that read or delete");
  app.add_option("--requests", options.requests_max, "Stop after this many requests");
  app.add_option("--rate", options.rate_per_s,
                 "Schedule this many requests per second (open loop), and measure latency from the "
                 "scheduled time")
      ->check(CLI::NonNegativeNumber);
  app.add_option("--timeout", words.timeout,
                 "Abort a request after this duration (default: no timeout)");
  app.add_flag("--each-second", options.shows_seconds,
               "Also print the request counts of each second");
  app.add_option("--range-size", words.range_size, "Set the range size of ranged mode")
      ->capture_default_str();
  app.add_option("--part-size", words.part_size, "Set the part size of multipart mode")
      ->capture_default_str();
  app.add_option("--payload", words.payload,
                 "Select whether signatures include the SHA-256 of the body")
      ->check(CLI::IsMember({"unsigned", "signed"}))
      ->capture_default_str();
  app.add_option("--sse", options.sse, "Request this server-side encryption for new objects")
      ->check(CLI::IsMember({"AES256", "aws:kms"}));
  app.add_flag("--verify", options.verify, "Verify all downloaded data");
  app.add_flag("--sequential", options.is_sequential,
               "Read objects, and the ranges of each, in order instead of at random");
  app.add_flag("--prepared", options.is_prepared,
               "Reuse the objects of an earlier run with --keep, and do not delete them");
  app.add_flag("--keep", options.keep, "Keep the objects after the run");
  app.add_option("--output", words.output, "Select the output format")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
}

}  // namespace

void add_command(CLI::App& root, std::function<int()>* command) {
  auto words = std::make_shared<Words>();
  CLI::App* app = root.add_subcommand("bench", "Benchmark an S3 server");
  app->add_option("MODE", words->mode,
                  "get, put, mixed, list, stat, delete, multipart, ranged or hot-key")
      ->required();
  add_where(*app, *words);
  add_load(*app, *words);
  app->footer(
      "Works with any S3 server. Exits with 1 if a request failed.\n\n"
      "EXAMPLES\n"
      "    predastore bench put --dir predastore-demo --size 64MiB --concurrency 8\n"
      "    predastore bench get --endpoint http://127.0.0.1:9000 --size 4KiB --concurrency 64\n"
      "    predastore bench mixed --size 4KiB:70,1MiB:30 --rate 500 --duration 60s\n"
      "    predastore bench put --rate 5000 --concurrency 2000 --timeout 1s --each-second\n"
      "    predastore bench list --objects 100000 --size 0 --output json\n\n"
      "SEE ALSO\n"
      "  predastore demo, docs/reference/performance.md");
  app->callback([words, command] { *command = [words] { return run_benchmark(*words); }; });
}

}  // namespace predastore::cli::bench
