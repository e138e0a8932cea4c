#include "cli/server/health_check.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <set>
#include <string_view>
#include <utility>

#include "cli/cluster/admin_client.h"
#include "cli/cluster/running_servers.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/exit_codes.h"
#include "cli/json_output.h"
#include "cli/server/https_settings.h"
#include "cli/server/minio_settings.h"
#include "cli/server/server_settings.h"
#include "drives/new_drive.h"
#include "env/host.h"
#include "env/run_task.h"
#include "env/sync.h"
#include "http/client.h"
#include "outbound/url.h"
#include "procedures/host_check.h"

namespace predastore::cli {
namespace {

struct HealthProbe {
  HostPort at;
  std::string path = "/-/health";
  http::ClientOptions client;
};

struct LocalNode {
  std::string address;
  std::string certificate_file;  // empty without HTTPS
};

// A server can get its certificate from variables that the caller's shell lacks. Root also inspects
// the processes of the data's owner, who controls the node anyway.
std::optional<std::string> certificate_of_running_node(const node::Config& config) {
  std::set<uid_t> users{::geteuid()};
  if (struct stat data{}; ::stat(config.data_dir.c_str(), &data) == 0) users.insert(data.st_uid);
  for (const uid_t user : users) {
    for (const RunningServer& server : find_running_servers(user).own) {
      if (!server.certificate_file.empty() &&
          drives::is_same_place(server.config_file, config.path))
        return server.certificate_file;
    }
  }
  return std::nullopt;
}

Result<LocalNode> find_local_node(const HealthOptions& options) {
  Variables variables = Variables::of_process();
  std::string certificate_file = variables.get(kTlsCertificateVariable);
  const auto config = config_of_cluster(options.config_file, options.directory);
  if (config) {
    if (certificate_file.empty()) certificate_file = config->s3_tls_certificate_file;
    return LocalNode{config->s3_address,
                     certificate_of_running_node(*config).value_or(certificate_file)};
  }
  if (!options.config_file.empty() || !options.directory.empty()) return config.error();
  // A node that is waiting for its peers has no configuration yet.
  add_image_defaults(variables);
  PREDA_TRY(const auto listen, load_listen_address({}, variables));
  return LocalNode{listen ? listen->to_string() : std::string{"127.0.0.1"}, certificate_file};
}

Result<HealthProbe> plan_probe(const HealthOptions& options) {
  std::string url = options.address;
  std::string own_certificate_file;
  if (url.empty()) {
    PREDA_TRY(const LocalNode local, find_local_node(options));
    url = (local.certificate_file.empty() ? "" : "https://") + local.address;
    own_certificate_file = local.certificate_file;
  }
  HealthProbe probe;
  // An empty host, as in ":9000", means this machine.
  const bool has_scheme = url.starts_with("https://") || url.starts_with("http://");
  const std::size_t host_at = has_scheme ? url.find("//") + 2 : 0;
  if (url[host_at] == ':') url.insert(host_at, "127.0.0.1");
  if (url.ends_with('/')) url.pop_back();
  if (url.find('/', host_at) != std::string::npos)
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format(
            "invalid address \"{}\": omit the path, and select the check with --live or --ready",
            options.address));
  outbound::Url endpoint;
  if (has_scheme) {
    PREDA_TRY(endpoint, outbound::parse_endpoint(url));
  } else {
    PREDA_TRY(endpoint.server, parse_host_port(url, kDefaultS3Port));
  }
  probe.at = endpoint.server;
  if (procedures::is_wildcard_host(probe.at.host)) probe.at.host = "127.0.0.1";
  if (options.checks_live) probe.path = "/-/live";
  if (options.checks_ready) probe.path = "/-/ready";
  probe.client.connect_timeout = 2s;
  probe.client.idle_timeout = 4s;
  if (!endpoint.is_https) return probe;
  http::TlsClientOptions& tls = probe.client.tls.emplace();
  tls.verify_name = !options.address.empty();  // a certificate rarely names the listen address
  if (!options.ca_file.empty()) {
    PREDA_TRY(tls.ca_pem, node::load_text(options.ca_file));
  } else if (!own_certificate_file.empty()) {
    // If this user cannot read the node's certificate, the system's CAs apply.
    if (const auto own = node::load_text(own_certificate_file)) tls.ca_pem = *own;
  }
  return probe;
}

Task<Result<void>> send_probe(Environment env, HealthProbe probe) {
  constexpr std::size_t kBodyMaxBytes = 65'536;
  const bool is_https = probe.client.tls.has_value();
  PREDA_CO_TRY(const auto client, co_await http::Client::connect(env, probe.at.host, probe.at.port,
                                                                 std::move(probe.client)));
  http::RequestHead head;
  head.target = probe.path;
  Buffer none;
  auto response = co_await client->fetch(std::move(head), std::move(none), kBodyMaxBytes);
  if (response && response->head.status == 400)
    response = make_error(ErrorCode::Unavailable, "HTTP 400");
  if (!response && !is_https)
    response.error().detail += ". If the node serves HTTPS, pass its https:// URL";
  if (!response) co_return std::move(response).error();
  if (response->head.status == 200) co_return Result<void>{};
  co_return make_error(
      ErrorCode::Unavailable,
      fmt::format("HTTP {}. The server's log has the reason", response->head.status));
}

// Plans each attempt again, because a starting server may not have written its configuration yet.
Result<void> probe_once(ProductionHost& host, const HealthOptions& options) {
  PREDA_TRY(const HealthProbe probe, plan_probe(options));
  const auto sent = run_until_done(host.loop, send_probe(host.environment(), probe));
  if (sent) return {};
  return make_error(ErrorCode::Unavailable,
                    fmt::format("health check {}{} failed: {}", probe.at.to_string(), probe.path,
                                sent.error().detail));
}

}  // namespace

int check_health(const HealthOptions& options) {
  ProductionHost host{1};
  Clock& clock = host.environment().clock;
  const Instant deadline = clock.now() + options.wait;
  for (;;) {
    const Result<void> probed = probe_once(host, options);
    if (probed) break;
    if (probed.error().code == ErrorCode::InvalidArgument || clock.now() >= deadline) {
      if (options.is_json) print_json_result({{"ok", false}, {"error", probed.error().detail}});
      return fail(kExitFailed, probed.error().detail);
    }
    run_until_done(host.loop, sleep_for(clock, 100ms));
  }
  if (options.is_json)
    print_json_result({{"ok", true}});
  else
    fmt::print("ok\n");
  return kExitOk;
}

Result<void> probe_local_node(ProductionHost& host) { return probe_once(host, {}); }

Result<std::string> local_node_url() {
  PREDA_TRY(const HealthProbe probe, plan_probe({}));
  return fmt::format("{}://{}", probe.client.tls ? "https" : "http", probe.at.to_string());
}

}  // namespace predastore::cli
