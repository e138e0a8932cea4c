#include "cli/server/server_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cerrno>
#include <filesystem>

#include "base/parse.h"
#include "cli/access/policy_warnings.h"
#include "cli/bench/options.h"
#include "cli/commands.h"
#include "cli/guidance.h"
#include "cli/help_text.h"
#include "cli/joining/cluster_init.h"
#include "cli/server/drive_urls.h"
#include "cli/server/health_check.h"
#include "cli/server/minio_command.h"
#include "cli/server/server_settings.h"
#include "cli/server_directory.h"
#include "drives/self_restart.h"
#include "node/log_level.h"
#include "node/process_end.h"
#include "telemetry/log.h"

namespace predastore::cli {
namespace {

// `server stop` must not create a cluster in ./stop. A node that is stored there still starts.
Result<void> check_not_a_verb(const std::string& directory) {
  constexpr const char* kVerbs =
      "add check create delete down env health help info init kill list log logs ls reload remove "
      "restart rm run serve setup show shutdown start status stop up update upgrade version";
  if (!list_contains(kVerbs, ' ', directory)) return {};
  std::error_code error;
  if (std::filesystem::exists(directory, error) && !std::filesystem::is_empty(directory, error))
    return {};
  std::string advice = advice_for_guess(directory);
  if (list_contains("env health help status version", ' ', directory))
    advice = fmt::format("Did you mean `predastore {}`?", directory);
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "`predastore server` takes directories, and has no command \"{0}\"\n{1}", directory,
          wrapped_text(fmt::format("{} To store data in a directory of that name, write ./{}",
                                   advice, directory))));
}

// The settings would report an invalid --address under the name --listen.
Result<void> check_address_flag(const std::string& address) {
  Variables none = Variables::of_entries({});
  if (load_listen_address(address, none)) return {};
  PREDA_CHECK(parse_listen({"--address", address}));
  return {};
}

int start_server_process(const ServerFlags& flags, const Option& address) {
  if (address.is_given()) {
    PREDA_CHECK_EXIT(kExitUsage, check_address_flag(flags.listen));
  }
  for (const std::string& directory : flags.directories) {
    PREDA_CHECK_EXIT(kExitUsage, check_not_a_verb(directory));
  }
  node::end_at_once_on_signals();  // PID 1 would ignore SIGTERM while it waits for peers
  drives::inherit_drive_keys();
  Variables variables = Variables::of_process();
  add_defaults_of_name(program_invocation_name, variables);
  const auto settings = load_server_settings(flags, variables, load_hostname());
  if (!settings) return fail(kExitUsage, settings.error().detail);
  if (!settings->startup.log_level.empty()) node::set_log_level(settings->startup.log_level);
  if (const auto& manifest = settings->startup.manifest) {
    for (const std::string& warning : manifest_warnings(*manifest))
      telemetry::log_warn("found an ineffective policy statement", {{"detail", warning}});
  }
  if (settings->directories.empty())
    return serve(flags.config_file, settings->startup, flags.log_file);
  if (const std::string& warning = settings->startup.minio.location_warning; !warning.empty())
    telemetry::log_error("found the node outside its volume; see `predastore status`",
                         {{"reason", warning}});
  for (const auto& [name, meant] : variables.misspellings())
    telemetry::log_warn("ignored an unknown variable", {{"name", name}, {"did_you_mean", meant}});
  if (const auto ignored = variables.discard("MINIO_"); !ignored.empty())
    telemetry::log_warn("ignored MinIO variables",
                        {{"names", fmt::format("{}", fmt::join(ignored, ", "))}});
  return serve_directories(*settings, flags.log_file);
}

void add_server_flags(Command& server, ServerFlags& flags) {
  server.option("DIR", flags.directories,
                "Store the node here, and initialize it on first start. Further directories are "
                "further drives; disk{1...4} is expanded");
  add_pool_option(server, flags.pools);
  server.option("--config", flags.config_file, "Use this TOML file instead of DIR");
  server.option(
      "--listen", flags.listen,
      "With DIR: serve S3 on HOST:PORT, or on all addresses with :PORT. Port 0 selects a free one");
  server.option("--host", flags.host,
                "With DIR: advertise this address, and listen on it unless --listen is given "
                "(initially 127.0.0.1)");
  server
      .option("--s3-port", flags.s3_port,
              "With DIR: set the S3 port (initially 9000). The cluster, admin and console "
              "ports are 1300, 1200 and 1021 lower")
      .port();
  server.option(
      "--log-file", flags.log_file,
      "Write the log to this file, and rotate it to FILE.1 at 64 MiB (default: standard error)");
  server.option("--log-level", flags.log_level,
                "Log from this level: debug, info, warn or error (default: log.level)");
  server.option("--stop-timeout", flags.stop_timeout,
                "After SIGTERM, wait up to this long for running requests, such as 60s or 5m. A "
                "second signal ends the wait (default: 5s)");
  server
      .option("--apply", flags.apply_file,
              "Apply this file before serving requests; see `predastore apply`")
      .variable("PREDASTORE_APPLY");
  server.option("--address", flags.listen, "Same as --listen");
  server.option("--console", flags.console,
                "Serve the console on HOST:PORT or :PORT, or turn it `off`. With DIR, the "
                "setting is saved (initially port 7979)");
  server.option("--keyring", flags.keyring,
                "With DIR: keep the master keys in this file instead of in every DIR. The "
                "setting is saved");
  server.option("-S,--certs-dir", flags.certs_directory,
                "Serve HTTPS if this directory contains public.crt and private.key");
  // MinIO's flags are hidden. Those for its log format have no effect.
  server.option("--console-address", flags.console_address, "").hidden();
  server.option("-C,--config-dir", flags.minio_directory, "").hidden();
  server.ignore_flags("--quiet,--json,--anonymous,--compat,--no-compat");
}

void add_server_command(Command& root) {
  Command server = root.command("server", "Run a server, and create it on the first start");
  auto& flags = server.state<ServerFlags>();
  add_server_flags(server, flags);
  server.runs(start_server_process, flags, server.state(server["--address"]));
  server["--config"].variable("PREDASTORE_CONFIG");
  server.footer(
      "The server runs until Ctrl-C or SIGTERM. `predastore env` prints its credentials again.\n\n"
      "ENVIRONMENT\n"
      "  Each variable that is not a file name can also be given as NAME_FILE.\n"
      "    PREDASTORE_ROOT_ACCESS_KEY, PREDASTORE_ROOT_SECRET_KEY   the root key\n"
      "    PREDASTORE_BUCKETS                                       buckets: NAME[:public],...\n"
      "    PREDASTORE_REGION, PREDASTORE_DOMAINS                    s3.region, s3.domains\n"
      "    PREDASTORE_DIR, PREDASTORE_LISTEN, PREDASTORE_HOST       DIR, --listen, --host\n"
      "    PREDASTORE_POOLS                                         --pool: NAME[=DIR],...\n"
      "    PREDASTORE_TLS_CERTIFICATE_FILE, PREDASTORE_TLS_KEY_FILE serve HTTPS\n"
      "    PREDASTORE_TRUSTED_PROXIES                               s3.trusted_proxies\n"
      "    PREDASTORE_ENCRYPTION                                    on or off, for all buckets\n"
      "    PREDASTORE_KEYRING                                       --keyring\n"
      "    PREDASTORE_PEERS, PREDASTORE_CLUSTER_SECRET              form a cluster\n"
      "    PREDASTORE_BULK_TRANSPORT                                quic, tcp or tcp-unencrypted\n"
      "    PREDASTORE_LARGE_PACKETS                                 on or off\n"
      "    PREDASTORE_THREADS                                       default of server.threads\n"
      "    PREDASTORE_LOG_LEVEL, PREDASTORE_REQUEST_LOG             --log-level, s3.request_log\n"
      "    PREDASTORE_STOP_TIMEOUT                                  --stop-timeout\n"
      "    PREDASTORE_CONSOLE_LISTEN, PREDASTORE_CONSOLE_URL        listen.console, console.url\n"
      "    PREDASTORE_METRICS_LISTEN                                serve /metrics over HTTP\n\n"
      "EXAMPLES\n"
      "    predastore server ./s3                    # prints credentials on first start\n"
      "    predastore server /mnt/a /mnt/b /mnt/c    # tolerates one drive failure\n"
      "    predastore server /mnt/ssd{1...3} --pool hdd=/mnt/hdd{1...6}\n"
      "    predastore server --config /etc/predastore/predastore.toml\n\n"
      "SEE ALSO\n  predastore cluster init, predastore config check, predastore demo");
}

void add_health_command(Command& root) {
  Command health = root.command("health", "Check whether a node serves S3 requests");
  auto& options = health.state<HealthOptions>();
  health.runs(check_health, options);
  health.option("ADDRESS", options.address,
                "Check this HOST:PORT or URL (default: the local node)");
  health.flag("--live", options.checks_live, "Check only that the process responds");
  health
      .flag("--ready", options.checks_ready,
            "Also check that the node has caught up since its start")
      .excludes("--live");
  const auto parse_wait = [](const std::string& text) {
    return bench::parse_duration_up_to(text, std::chrono::seconds{UINT32_MAX});
  };
  health
      .parsed("--wait", options.wait, parse_wait,
              "Wait up to this long for the check to pass, such as 90 or 5m")
      .value_name("SECONDS");
  health.flag("--json", options.is_json, "Print JSON");
  health.option("--ca-file", options.ca_file, "Trust this CA for HTTPS");
  health.option("--config", options.config_file, "Check the node with this TOML file");
  health.option("--dir", options.directory, "Check the node in this directory")
      .variable("PREDASTORE_DEMO_DIR");
  add_mute_commands(health, options.config_file, options.directory);
  health.footer(
      "Needs no credentials. Exit codes: 0 healthy, 1 not healthy.\n\n"
      "EXAMPLES\n"
      "    predastore health\n"
      "    predastore health --wait 30 localhost:9100\n\n"
      "SEE ALSO\n  predastore status");
}

}  // namespace

std::optional<ServerFlags> parse_server_flags(std::vector<std::string> arguments) {
  ServerFlags flags;
  CommandLine line;
  add_server_flags(line, flags);
  if (!line.parse(arguments)) return std::nullopt;
  return flags;
}

void add_server_commands(Command& root) {
  add_server_command(root);
  add_health_command(root);
}

}  // namespace predastore::cli
