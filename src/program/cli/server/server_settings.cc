#include "cli/server/server_settings.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <utility>

#include "access/access_keys.h"
#include "access/rules/keys.h"
#include "admin/apply_file/edits.h"
#include "audit/audit_sink.h"
#include "base/parse.h"
#include "cli/access/manifest_file.h"
#include "cli/bench/options.h"
#include "cli/server/cluster_secret.h"
#include "cli/server/console_settings.h"
#include "cli/server/data_location.h"
#include "cli/server/drive_urls.h"
#include "cli/server/encryption_settings.h"
#include "cli/server/https_settings.h"
#include "cli/server/minio_settings.h"
#include "crypto/recovery_secret.h"
#include "drives/saved_files.h"
#include "model/bucket_name.h"
#include "model/bulk_transport.h"
#include "procedures/host_check.h"
#include "procedures/ranges.h"
#include "procedures/start/node_directory.h"

namespace predastore::cli {
namespace {

constexpr const char* kPeersFileVariable = "PREDASTORE_PEERS_FILE";
constexpr std::size_t kHostMaxBytes = 249;  // an address in the metadata has at most 255 bytes
// The cluster id is public and derived from the secret, so a short secret could be guessed offline.
constexpr std::size_t kClusterSecretMinBytes = 32;

bool is_plain_name(std::string_view text) {
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_";
  return !text.empty() && text.size() <= kHostMaxBytes &&
         text.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool is_ip_address(int family, const std::string& text) {
  in6_addr address{};
  return text.find('\0') == std::string::npos && ::inet_pton(family, text.c_str(), &address) == 1;
}

bool is_single_line(std::string_view text) {
  return std::ranges::none_of(text, [](unsigned char c) { return c < ' '; });
}

std::string_view first_label(std::string_view host) { return host.substr(0, host.find('.')); }

Result<std::string> parse_host(const NamedValue& source, const std::string& text) {
  const bool has_brackets = text.starts_with('[') && text.ends_with(']');
  const std::string bare = has_brackets ? text.substr(1, text.size() - 2) : text;
  if (is_plain_name(text) || is_ip_address(AF_INET6, bare)) return url_host(bare);
  return source.invalid(fmt::format(
      "invalid host \"{}\". Use a name or an IP address, without scheme or port", text));
}

Result<void> load_declared_key(Variables& variables, node::StartupOptions& startup) {
  constexpr std::array kPairs = {
      std::pair{"PREDASTORE_ROOT_ACCESS_KEY", "PREDASTORE_ROOT_SECRET_KEY"},
      std::pair{"MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"},
      std::pair{"MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"}};
  for (const auto& [id_name, secret_name] : kPairs) {
    PREDA_TRY(const NamedValue id, variables.load({id_name}));
    PREDA_TRY(const NamedValue secret, variables.load({secret_name}));
    if (id.text.empty() && secret.text.empty()) continue;
    if (id.text.empty()) return secret.invalid(id.name + " must be set too");
    if (secret.text.empty()) return id.invalid(secret.name + " must be set too");
    if (!access::is_root_key_id(id.text))
      return id.invalid(
          "an access key id must have 3 to 128 characters of A-Z a-z 0-9 _ . @ + - / =");
    if (secret.text.size() < access::secret_min_bytes() || secret.text.size() > 256 ||
        !is_single_line(secret.text))
      return secret.invalid("a secret key must be one line of 8 to 256 characters");
    startup.root_key = node::RootKey{id.text, secret.text};
    startup.minio.supplies_root_key = id.name.starts_with("MINIO_");
    break;
  }
  return {};
}

Result<void> load_audit_options(Variables& variables, node::StartupOptions& startup) {
  PREDA_TRY(const NamedValue file, variables.load({"PREDASTORE_AUDIT_LOG"}));
  PREDA_TRY(const NamedValue webhook, variables.load({"PREDASTORE_AUDIT_WEBHOOK"}));
  PREDA_TRY(const NamedValue token, variables.load({"PREDASTORE_AUDIT_WEBHOOK_TOKEN"}));
  if (!webhook.text.empty() && !audit::is_webhook_url(webhook.text))
    return webhook.invalid("invalid URL. Use http(s)://HOST[:PORT][/PATH]");
  startup.audit_file = file.text;
  startup.audit_webhook = webhook.text;
  startup.audit_webhook_token = token.text;
  return {};
}

Result<void> load_log_options(const ServerFlags& flags, Variables& variables,
                              node::StartupOptions& startup) {
  PREDA_TRY(NamedValue level, variables.load({"PREDASTORE_LOG_LEVEL"}));
  if (!flags.log_level.empty()) level = {"--log-level", flags.log_level};
  constexpr std::array kLevels = {"debug", "info", "warn", "error"};
  if (!level.text.empty() && std::ranges::count(kLevels, level.text) == 0)
    return level.invalid("must be debug, info, warn or error");
  startup.log_level = level.text;
  PREDA_TRY(const NamedValue requests, variables.load({"PREDASTORE_REQUEST_LOG"}));
  if (!requests.text.empty() && requests.text != "all" && requests.text != "failed")
    return requests.invalid("must be all or failed");
  startup.request_log = requests.text;
  return {};
}

Result<Duration> load_stop_timeout(const ServerFlags& flags, Variables& variables) {
  PREDA_TRY(NamedValue value, variables.load({"PREDASTORE_STOP_TIMEOUT"}));
  if (!flags.stop_timeout.empty()) value = {"--stop-timeout", flags.stop_timeout};
  if (value.text.empty()) return node::kDefaultStopTimeout;
  const Result<Duration> timeout = bench::parse_duration_up_to(value.text, std::chrono::hours{24});
  if (!timeout) return value.invalid("must be a duration from 0 to 24h, such as 60s or 5m");
  return *timeout;
}

// Each item is NAME, NAME:public or NAME:private.
Result<void> add_declared_buckets(NamedValue list, admin::api::Manifest& manifest) {
  const bool is_for_bitnami = list.name.starts_with("MINIO_");
  if (is_for_bitnami) std::ranges::replace(list.text, ';', ',');
  for (const std::string& item : list.items()) {
    const std::string name = item.substr(0, item.find(':'));
    std::string suffix = item.substr(name.size());
    if (is_for_bitnami && suffix == ":download") suffix = ":public";
    if (is_for_bitnami && suffix == ":none") suffix.clear();
    if (!is_bucket_name(name))
      return list.invalid(
          fmt::format("invalid bucket name \"{}\". Use 3 to 63 lowercase letters, digits, dots and "
                      "hyphens, with a letter or digit at each end",
                      name));
    if (!suffix.empty() && suffix != ":public" && suffix != ":private")
      return list.invalid(
          fmt::format("invalid item \"{}\". Use NAME, NAME:public or NAME:private", item));
    auto& buckets = manifest.buckets;
    auto entry =
        std::ranges::find_if(buckets, [&](const auto& each) { return each.first == name; });
    if (entry == buckets.end()) entry = buckets.emplace(entry, name, admin::api::BucketSettings{});
    if (suffix.empty()) continue;
    const bool is_public = suffix == ":public";
    if (entry->second.is_public == !is_public || entry->second.public_folders)
      return list.invalid("bucket " + name + " is declared as both public and private");
    entry->second.is_public = is_public;
  }
  return {};
}

Result<node::ApplyFile::Content> with_variable_buckets(admin::api::Manifest manifest,
                                                       const NamedValue& buckets,
                                                       node::ApplyFile::Content of_variable) {
  if (encode_json(manifest) == encode_json(admin::api::Manifest{})) return of_variable;
  // The node must still recognize such a file. It adds the buckets with admin::declarations_of().
  if (!admin::declares_only_targets(manifest)) {
    PREDA_CHECK(add_declared_buckets(buckets, manifest));
  }
  return std::make_shared<const admin::api::Manifest>(std::move(manifest));
}

// Null for standard input and pipes, which can be read only once.
std::shared_ptr<node::ApplyFile> watched_apply_file(const node::StartupOptions& startup,
                                                    const Variables& variables,
                                                    const NamedValue& buckets) {
  const std::string& path = startup.apply_path;
  std::error_code ignored;
  if (path.empty() || path == "-" || std::filesystem::is_other(path, ignored)) return nullptr;
  auto file = std::make_shared<node::ApplyFile>();
  file->applied = startup.manifest;
  file->load = [path, variables, buckets,
                of_variable = startup.variable_buckets]() -> Result<node::ApplyFile::Content> {
    Variables copy = variables;
    PREDA_TRY(auto manifest, load_manifest(path, copy, load_regular_input));
    return with_variable_buckets(std::move(manifest), buckets, of_variable);
  };
  return file;
}

bool is_node_restart(const ServerFlags& flags, const std::vector<std::string>& directories) {
  if (flags.config_file.empty())
    return std::ranges::any_of(directories, procedures::holds_node, procedures::node_directory_in);
  const auto text = load_regular_input(flags.config_file);
  if (!text) return false;
  const node::ConfigCheck check = node::check_config(*text, flags.config_file);
  std::error_code ignored;
  return check.config && std::filesystem::exists(check.config->data_dir + "/meta", ignored);
}

// An invalid file stops only a new node. Any other applies nothing until the file is corrected,
// not even the buckets of the variable, whose settings may be in the file.
Result<void> load_declarations(const ServerFlags& flags,
                               const std::vector<std::string>& directories, Variables& variables,
                               node::StartupOptions& startup) {
  PREDA_TRY(const NamedValue buckets,
            variables.load({"PREDASTORE_BUCKETS", "MINIO_DEFAULT_BUCKETS"}));
  admin::api::Manifest of_variable;
  PREDA_CHECK(add_declared_buckets(buckets, of_variable));
  if (flags.apply_file.empty() && of_variable.buckets.empty()) return {};
  startup.apply_path = flags.apply_file;
  startup.variable_buckets = std::make_shared<const admin::api::Manifest>(std::move(of_variable));
  const auto load = [&]() -> Result<node::ApplyFile::Content> {
    if (flags.apply_file.empty()) return startup.variable_buckets;
    PREDA_TRY(auto manifest, load_manifest(flags.apply_file, variables));
    return with_variable_buckets(std::move(manifest), buckets, startup.variable_buckets);
  };
  const Result<node::ApplyFile::Content> loaded = load();
  startup.manifest = loaded ? *loaded : std::make_shared<const admin::api::Manifest>();
  startup.apply_file = watched_apply_file(startup, variables, buckets);
  if (loaded) return {};
  if (startup.apply_file == nullptr || !is_node_restart(flags, directories)) return loaded.error();
  const std::string& report = loaded.error().detail;
  startup.apply_file->read_error = report.substr(0, report.find('\n'));
  return {};
}

Result<node::StartupOptions> load_startup_options(const ServerFlags& flags,
                                                  const std::vector<std::string>& directories,
                                                  Variables& variables) {
  node::StartupOptions startup;
  PREDA_CHECK(load_declared_key(variables, startup));
  PREDA_CHECK(load_declarations(flags, directories, variables, startup));
  PREDA_TRY(const NamedValue metrics, variables.load({"PREDASTORE_METRICS_LISTEN"}));
  PREDA_TRY(const auto metrics_at, parse_listen(metrics));
  if (metrics_at) startup.metrics_address = metrics_at->to_string();
  PREDA_TRY(const NamedValue website, variables.load({"PREDASTORE_WEBSITE_LISTEN"}));
  PREDA_TRY(const auto website_at, parse_listen(website));
  if (website_at) startup.website_address = website_at->to_string();
  PREDA_TRY(const NamedValue transport, variables.load({"PREDASTORE_BULK_TRANSPORT"}));
  if (!transport.text.empty() && !is_bulk_transport(transport.text))
    return transport.invalid("must be quic, tcp or tcp-unencrypted");
  startup.bulk_transport = transport.text;
  PREDA_TRY(const NamedValue large, variables.load({"PREDASTORE_LARGE_PACKETS"}));
  if (!large.text.empty()) {
    if (large.text != "on" && large.text != "off") return large.invalid("must be on or off");
    startup.large_packets = large.text == "on";
  }
  PREDA_TRY(const NamedValue threads, variables.load({"PREDASTORE_THREADS"}));
  if (!threads.text.empty() && threads.text != "auto") {
    startup.threads = parse_integer<std::uint32_t>(threads.text).value_or(0);
    if (startup.threads == 0 || startup.threads > node::kLoopsMax)
      return threads.invalid(fmt::format("must be auto or a number from 1 to {}", node::kLoopsMax));
  }
  PREDA_TRY(startup.stop_timeout, load_stop_timeout(flags, variables));
  PREDA_CHECK(load_log_options(flags, variables, startup));
  PREDA_CHECK(load_audit_options(variables, startup));
  PREDA_CHECK(load_https_settings(variables, startup));
  PREDA_CHECK(load_encryption_settings(variables, startup));
  PREDA_TRY(startup.console, load_console_settings(flags, variables));
  return startup;
}

Result<void> load_endpoint(const ServerFlags& flags, Variables& variables,
                           ServerSettings& settings) {
  PREDA_TRY(NamedValue host, variables.load({"PREDASTORE_HOST"}));
  if (!flags.host.empty()) host = {"--host", flags.host};
  if (!host.text.empty()) {
    PREDA_TRY(settings.host, parse_host(host, host.text));
  }
  PREDA_TRY(settings.listen, load_listen_address(flags.listen, variables));
  if (settings.listen && flags.s3_port != 0) settings.listen->port = flags.s3_port;
  settings.s3_port = settings.listen ? settings.listen->port : flags.s3_port;

  PREDA_TRY(const NamedValue region, variables.load({"PREDASTORE_REGION", "MINIO_SITE_REGION",
                                                     "MINIO_REGION", "MINIO_REGION_NAME"}));
  if (!region.text.empty() && !is_plain_name(region.text))
    return region.invalid(
        fmt::format("invalid region \"{}\". Use a name such as eu-west-1", region.text));
  settings.region = region.text;
  PREDA_TRY(const NamedValue domains, variables.load({"PREDASTORE_DOMAINS", "MINIO_DOMAIN"}));
  settings.domains = domains.items();
  for (const std::string& domain : settings.domains) {
    if (!node::is_domain(domain))
      return domains.invalid(
          fmt::format("invalid domain \"{}\". Use a lowercase host name without a port", domain));
  }
  return {};
}

Result<std::vector<std::string>> parse_peers(const NamedValue& list) {
  std::vector<std::string> peers;
  for (const std::string& pattern : list.items()) {
    const auto hosts = procedures::expand_ranges(pattern, kPeersMax);
    if (!hosts) return list.invalid(hosts.error().detail);
    for (const std::string& text : *hosts) {
      PREDA_TRY(std::string host, parse_host(list, text));
      if (procedures::is_wildcard_host(host))
        return list.invalid("other nodes cannot connect to " + host);
      peers.push_back(std::move(host));
    }
    if (peers.size() > kPeersMax)
      return list.invalid(fmt::format("at most {} hosts are supported", kPeersMax));
  }
  std::ranges::sort(peers);
  const auto repeated = std::ranges::adjacent_find(peers);
  if (repeated != peers.end()) return list.invalid(*repeated + " is listed twice");
  return peers;
}

Result<void> check_secret_format(const NamedValue& secret) {
  if (secret.text.size() < kClusterSecretMinBytes || !is_single_line(secret.text))
    return secret.invalid(
        fmt::format("must be one line of at least {} random characters, the same on all peers. "
                    "Generate it with `openssl rand -hex 32`",
                    kClusterSecretMinBytes));
  return {};
}

Result<void> load_recovery_variable(Variables& variables, ServerSettings& settings) {
  PREDA_TRY(const NamedValue secret, variables.load({crypto::kRecoverySecretVariable}));
  if (secret.text.empty()) return {};
  const auto key = crypto::RecoveryKey::parse(secret.text);
  if (!key) return secret.invalid(key.error().detail);
  settings.startup.supplied_public_key = key->public_key();
  add_bundle_key(crypto::Secret{secret.text});
  return {};
}

// The Helm chart changes the file without restarting the pod. A pipe cannot be read again.
bool has_several_peers(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  Variables variables = Variables::of_entries({fmt::format("{}={}", kPeersFileVariable, path)});
  const auto peers = load_peer_hosts(variables);
  return peers && peers->size() > 1;
}

// PREDASTORE_PEERS takes precedence over the hosts of drive URLs.
Result<void> load_peers(Variables& variables, const std::vector<std::string>& url_hosts,
                        const std::string& hostname, ServerSettings& settings) {
  PREDA_TRY(NamedValue list, variables.load({"PREDASTORE_PEERS"}));
  PREDA_TRY(const NamedValue secret, variables.load({"PREDASTORE_CLUSTER_SECRET"}));
  const bool follows_urls = list.text.empty() && !url_hosts.empty();
  if (!url_hosts.empty()) {
    PREDA_CHECK(check_url_cluster(settings.directories, secret));
  }
  if (follows_urls) list = {kDriveUrlsName, fmt::to_string(fmt::join(url_hosts, ","))};
  for (const char* const name : kOtherSecretVariables) {
    PREDA_TRY(const NamedValue other, variables.load({name}));
    if (other.text.empty()) continue;
    if (secret.text.empty()) return other.invalid(secret.name + " must be set too");
    PREDA_CHECK(check_secret_format(other));
    add_bundle_key(settings.other_secrets.emplace_back(other.text));
  }
  if (list.text.empty() && secret.text.empty()) return {};
  if (list.text.empty()) return secret.invalid(list.name + " must be set too");
  if (settings.directories.empty()) return list.invalid("requires a DIR instead of --config");
  PREDA_CHECK(check_secret_format(secret));
  if (!settings.startup.root_key && !follows_urls)  // a setup for MinIO may rely on its default key
    return list.invalid(
        "PREDASTORE_ROOT_ACCESS_KEY and PREDASTORE_ROOT_SECRET_KEY must be set too");
  PREDA_TRY(settings.peers, parse_peers(list));
  PREDA_TRY(settings.host, follows_urls
                               ? find_own_url_host(settings.peers, settings.host, hostname)
                               : find_own_peer(list, settings.peers, settings.host, hostname));
  const auto own = std::ranges::find(settings.peers, settings.host);
  settings.cluster_secret = crypto::Secret{secret.text};
  settings.startup.peer_hosts = settings.peers;
  if (const std::string path = variables.get(kPeersFileVariable); !path.empty())
    settings.startup.has_peers_in_file = std::bind_front(has_several_peers, path);
  const std::string key_id = add_bundle_key(settings.cluster_secret);
  const auto recovery = crypto::RecoveryKey::parse(secret.text);
  if (!recovery) return secret.invalid(recovery.error().detail);
  settings.startup.recovery_public_key = recovery->public_key();
  // A single node must also start without its peer list.
  if (settings.peers.size() > 1) settings.startup.bundle_key_id = key_id;
  settings.startup.share_index =
      static_cast<std::uint8_t>(1 + ((own - settings.peers.begin()) % crypto::kShareIndexMax));
  return {};
}

// With --config, only kms.keyring selects the file: a start without the variable would not find
// the keys.
Result<void> load_keyring_path(const ServerFlags& flags, Variables& variables,
                               ServerSettings& settings) {
  PREDA_TRY(NamedValue path, variables.load({"PREDASTORE_KEYRING"}));
  if (!flags.keyring.empty()) path = {"--keyring", flags.keyring};
  if (path.text.empty()) return {};
  if (settings.directories.empty())
    return path.invalid("requires DIR. With --config, set kms.keyring in the file");
  if (!is_single_line(path.text) || path.text.find_first_of("\"\\") != std::string::npos)
    return path.invalid("the path must not contain quotes, backslashes or control characters");
  std::error_code error;
  if (path.text.ends_with('/') || std::filesystem::is_directory(path.text, error))
    return path.invalid(fmt::format("{} is a directory. Specify a file", path.text));
  settings.keyring = drives::absolute_path(path.text);
  return {};
}

Result<void> load_pools(const ServerFlags& flags, Variables& variables, ServerSettings& settings) {
  PREDA_TRY(NamedValue source, variables.load({"PREDASTORE_POOLS"}));
  if (!flags.pools.empty()) source.name = "--pool";
  const std::vector<std::string> items = flags.pools.empty() ? source.items() : flags.pools;
  if (items.empty()) return {};
  if (settings.directories.empty())
    return source.invalid("requires DIR. With --config, set drive.pool in the file");
  const auto pools = procedures::PoolOptions::parse(items);
  if (!pools) return source.invalid(pools.error().detail);
  settings.pools = *pools;
  for (const node::DriveEntry& drive : pools->drives) {
    if (std::ranges::count(settings.directories, drive.directory, drives::absolute_path) == 0)
      settings.directories.push_back(drive.directory);
  }
  return {};
}

Result<void> check_config_flags(const ServerFlags& flags) {
  if (!flags.directories.empty())
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format(
            "DIR and a configuration ({}, from --config or PREDASTORE_CONFIG) exclude each other",
            flags.config_file));
  if (!flags.host.empty() || !flags.listen.empty() || flags.s3_port != 0)
    return make_error(
        ErrorCode::InvalidArgument,
        "--listen, --host and --s3-port require DIR. With --config, edit the [listen] section");
  return {};
}

}  // namespace

Result<ServerSettings> load_server_settings(const ServerFlags& flags, Variables& variables,
                                            const std::string& hostname) {
  ServerSettings settings;
  DataLocation location;
  if (flags.config_file.empty()) {
    PREDA_TRY(location, locate_data(flags.directories, variables));
    settings.directories = location.directories;
    add_image_defaults(variables);
    PREDA_CHECK(load_endpoint(flags, variables, settings));
  } else {
    PREDA_CHECK(check_config_flags(flags));
    variables.discard("MINIO_");  // they belong to another server on this machine
  }
  PREDA_TRY(settings.startup, load_startup_options(flags, settings.directories, variables));
  settings.startup.minio.location_warning = location.warning;
  if (!flags.console.empty()) settings.console = settings.startup.console.address;
  PREDA_CHECK(load_pools(flags, variables, settings));
  PREDA_CHECK(load_keyring_path(flags, variables, settings));
  PREDA_CHECK(load_recovery_variable(variables, settings));
  PREDA_CHECK(load_peers(variables, location.hosts, hostname, settings));
  PREDA_CHECK(load_minio_settings(flags, variables, settings));
  return settings;
}

Result<std::optional<HostPort>> parse_listen(const NamedValue& value) {
  if (value.text.empty()) return std::optional<HostPort>{};
  std::string_view any_host;
  if (value.text.rfind(':') == 0) any_host = procedures::is_foreign_host("::") ? "0.0.0.0" : "[::]";
  const auto address = parse_host_port(fmt::format("{}{}", any_host, value.text));
  if (!address || !parse_host(value, address->host))
    return value.invalid(fmt::format("invalid address \"{}\". Use HOST:PORT or :PORT", value.text));
  return std::optional{*address};
}

Result<std::optional<HostPort>> load_listen_address(const std::string& flag, Variables& variables) {
  if (flag.ends_with(":0")) {  // asks for a free port; parse_listen() accepts only real ones
    auto address = parse_listen({{}, flag.substr(0, flag.size() - 1) + "1"});
    if (address && *address) return std::optional{HostPort{(*address)->host, 0}};
  }
  if (!flag.empty()) return parse_listen({"--listen", flag});
  // The container image sets PREDASTORE_LISTEN, so the user's MINIO_ADDRESS takes precedence.
  PREDA_TRY(const NamedValue value, variables.load({"MINIO_ADDRESS", "PREDASTORE_LISTEN"}));
  return parse_listen(value);
}

Result<std::optional<node::RootKey>> load_declared_root_key(Variables& variables) {
  node::StartupOptions startup;
  PREDA_CHECK(load_declared_key(variables, startup));
  return startup.root_key;
}

Result<std::vector<std::string>> load_peer_hosts(Variables& variables) {
  PREDA_TRY(const NamedValue list, variables.load({"PREDASTORE_PEERS"}));
  return parse_peers(list);
}

std::string peer_name(const std::string& host, const std::vector<std::string>& peers) {
  const std::string_view label = first_label(host);
  const bool is_unique = std::ranges::count(peers, label, first_label) == 1;
  return is_unique && !is_ip_address(AF_INET, host) ? std::string{label} : host;
}

}  // namespace predastore::cli
