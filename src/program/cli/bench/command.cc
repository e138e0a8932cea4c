#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "cli/bench/runner.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/s3_access.h"
#include "cli/commands.h"
#include "env/host.h"
#include "env/run_task.h"

namespace predastore::cli {
namespace bench {
namespace {

Result<void> use_cluster(const ClusterChoice& cluster, Options& options) {
  PREDA_TRY(const ClusterLocation location, locate_cluster(cluster.config_file, cluster.directory));
  PREDA_TRY(const S3Access local, load_s3_access(location));
  if (!local.root_key_file.empty()) {
    PREDA_TRY(const node::RootKey key, load_local_root_key(local));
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

Result<Options> checked(const ClusterChoice& cluster, Options options) {
  if (options.mode == Mode::remove) options.warm_up = Duration{};  // what is deleted is used up
  options.is_json = cluster.is_json();
  options.show_progress = !options.is_json && isatty(STDERR_FILENO) == 1;
  // A benchmark loads its target, so the target is never selected implicitly.
  if (!cluster.directory.empty() || !cluster.config_file.empty()) {
    PREDA_CHECK(use_cluster(cluster, options));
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

int run_benchmark(const ClusterChoice& cluster, const Options& given) {
  PREDA_TRY_EXIT(kExitUsage, auto options, checked(cluster, given));
  ProductionHost host(1);
  Runner runner(host.environment(), options);
  PREDA_TRY_EXIT(kExitUnreachable, auto results, run_until_done(host.loop, runner.run()));
  fmt::print("{}",
             options.is_json ? results_json(options, results) : results_text(options, results));
  return results.errors.empty() ? kExitOk : kExitFailed;
}

void add_where(Command& command, ClusterChoice& cluster, Options& options) {
  command
      .option("--endpoint", options.endpoints,
              "Send requests to this URL; repeat to use several endpoints")
      .comma_separated()
      .variable("AWS_ENDPOINT_URL");
  command.option("--access-key", options.access_key_id, "Sign with this access key id")
      .variable("AWS_ACCESS_KEY_ID");
  command.option("--secret-key", options.secret_access_key, "Sign with this secret key")
      .variable("AWS_SECRET_ACCESS_KEY");
  command.option("--region", options.region, "Sign for this region")
      .variable("AWS_DEFAULT_REGION")
      .shows_default();
  command.option("--ca-file", options.ca_file, "Trust the CA in this PEM file for HTTPS");
  command.option("--dir", cluster.directory,
                 "Use the endpoints and root key of this server or demo directory");
  command.option("--config", cluster.config_file,
                 "Use the endpoint and root key of the node with this configuration file");
  command.option("--bucket", options.bucket, "Use this bucket, and create it if necessary")
      .shows_default();
  command.option("--prefix", options.prefix, "Add this prefix to all object keys").shows_default();
}

void add_load(Command& command, ClusterChoice& cluster, Options& options) {
  command.parsed("--size", options.sizes, SizeMix::parse,
                 "Set the object size, such as 64KiB, or a weighted mix, such as 4KiB:70,1MiB:30",
                 "1MiB");
  command.option("--concurrency", options.concurrency, "Set the number of concurrent requests")
      .range(1u, 10'000u)
      .shows_default();
  command.parsed("--duration", options.duration, parse_duration, "Measure for this duration",
                 "10s");
  command.parsed("--warm-up", options.warm_up, parse_duration,
                 "Run for this duration before measuring", "2s");
  command.option("--objects", options.objects,
                 "Create this many objects for modes that read or delete");
  command.option(
      "--count,--requests", options.requests_max,
      "Stop when this many requests have completed after the warm-up, or --duration ends");
  command
      .option("--requests-per-second,--rate", options.rate_per_s,
              "Schedule this many requests per second (open loop), and measure latency from the "
              "scheduled time")
      .non_negative();
  command.parsed("--timeout", options.timeout, parse_duration,
                 "Abort a request after this duration (default: no timeout)");
  command.flag("--each-second", options.shows_seconds,
               "Also print the request counts of each second");
  command.parsed("--range-size", options.range_bytes, parse_size,
                 "Set the range size of ranged mode", "64KiB");
  command.parsed("--part-size", options.part_bytes, parse_size,
                 "Set the part size of multipart mode", "16MiB");
  command
      .option("--batch", options.batch_keys, "Delete this many objects per request in delete mode")
      .range(1u, 1000u)
      .shows_default();
  const auto is_signed = [](const std::string& text) { return Result<bool>{text == "signed"}; };
  command
      .parsed("--payload", options.sign_payload, is_signed,
              "Select whether signatures include the SHA-256 of the body", "unsigned")
      .one_of({"unsigned", "signed"});
  command.option("--sse", options.sse, "Request this server-side encryption for new objects")
      .one_of({"AES256", "aws:kms"});
  command.flag("--verify", options.verify, "Verify all downloaded data");
  command.flag("--sequential", options.is_sequential,
               "Read objects, and the ranges of each, in order instead of at random");
  command.flag("--prepared", options.is_prepared,
               "Reuse the objects of an earlier run with --keep-objects, and do not delete them");
  command.flag("--keep-objects,--keep", options.keep, "Keep the objects after the run");
  command.option("--output", cluster.output, "Select the output format")
      .one_of({"table", "json"})
      .shows_default();
}

}  // namespace
}  // namespace bench

void add_bench_command(Command& root) {
  Command command = root.command("bench", "Benchmark an S3 server");
  auto& cluster = command.state<ClusterChoice>();
  auto& options = command.state<bench::Options>();
  command.runs(bench::run_benchmark, cluster, options);
  command
      .parsed("MODE", options.mode, bench::parse_mode,
              "get, put, mixed, list, stat, delete, multipart, copy, ranged or hot-key")
      .required();
  bench::add_where(command, cluster, options);
  bench::add_load(command, cluster, options);
  command.footer(
      "Works with any S3 server. Exits with 1 if a request failed, and with 6 if it cannot\n"
      "create its bucket or objects.\n\n"
      "EXAMPLES\n"
      "    predastore bench put --dir predastore-demo --size 64MiB --concurrency 8\n"
      "    predastore bench get --endpoint http://127.0.0.1:9000 --size 4KiB --concurrency 64\n"
      "    predastore bench mixed --size 4KiB:70,1MiB:30 --requests-per-second 500\n"
      "    predastore bench put --duration 60s --concurrency 2000 --timeout 1s --each-second\n"
      "    predastore bench list --objects 100000 --size 0 --json\n\n"
      "SEE ALSO\n"
      "  predastore demo, docs/reference/performance.md");
}

}  // namespace predastore::cli
