#include "node/server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "base/host_port.h"
#include "base/parse.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/cluster_lookup.h"
#include "cli/commands.h"
#include "cli/installed.h"
#include "cli/joining/console_notice.h"
#include "cli/json_output.h"
#include "cli/run/run_directory.h"
#include "cli/server/https_settings.h"
#include "cli/server/server_commands.h"
#include "cli/terminal.h"
#include "config/config.h"
#include "config/console_config.h"
#include "config/surroundings.h"
#include "crypto/holder.h"
#include "crypto/key_files.h"
#include "drives/mount_points.h"
#include "drives/unmounted_drive.h"
#include "env/config_files.h"
#include "procedures/start/first_node.h"
#include "procedures/start/newer_files.h"
#include "procedures/start/start_checks.h"
#include "telemetry/log.h"

namespace predastore::cli {

namespace {

constexpr std::uint64_t kLogFileMaxBytes = 64 * 1024 * 1024;

Result<void> take_saved_copy(const std::string& path, const std::string& text) {
  const auto stored = node::load_text(path);
  const Result<void> written = stored && path.ends_with(".key")
                                   ? host_files().edit(path, *stored, text)
                                   : host_files().replace(path, text, kPrivateFile);
  if (!written)
    return make_error(
        written.error().code,
        written.error().detail +
            ". The drives have a newer configuration: run `predastore recover` as root");
  if (!path.ends_with(drives::kPreviousConfigFile) && !path.ends_with(procedures::kUpdateMark))
    fmt::print(stderr, "{} was older than its saved copy: updated it\n", path);
  return {};
}

// Changes nothing unless the drives pass all checks.
Result<node::Config> survey_drives(node::Config config, const std::string& text) {
  procedures::DriveSurvey survey;
  PREDA_TRY(const procedures::NewerFiles newer, procedures::find_newer_files(survey, text, config));
  const bool is_outdated = newer.config_text != text;
  if (is_outdated) config = node::check_config(newer.config_text, config.path).config.value();
  PREDA_CHECK(survey.check(config));
  PREDA_CHECK(procedures::check_drive_paths(survey, config));
  if (is_outdated || !newer.others.empty()) {
    PREDA_CHECK(procedures::check_not_running(survey, config));
  }
  if (is_outdated) {
    PREDA_CHECK(procedures::check_has_metadata(survey, config));
  }
  for (const auto& [name, contents] : newer.others) {
    PREDA_CHECK(
        take_saved_copy(std::filesystem::path{config.path}.replace_filename(name), contents));
  }
  if (is_outdated) {
    PREDA_CHECK(take_saved_copy(config.path, newer.config_text));
  }
  if (newer.others.contains(procedures::kUpdateMark)) {
    PREDA_CHECK(host_files().remove(
        std::filesystem::path{config.path}.replace_filename(procedures::kUpdateMark)));
  }
  PREDA_CHECK(wait_for_previous_server(survey, config));
  config.absent_mounts = survey.absent_mounts(config);
  config.read_only_reason = procedures::find_read_only_reason(survey, config);
  return config;
}

// Whether the mounted disks lack a second key share, or the quorum of the metadata copies.
bool needs_absent_disks(const node::Config& config) {
  if (config.absent_mounts.empty() || !drives::check_mounted(config, config.data_dir)) return false;
  if (const auto key = node::load_text(config.key_file)) {
    const std::string id{crypto::key_id_of_file(*key)};
    if (!id.empty() && !crypto::process_bundle_keys().find(id)) return true;
  }
  procedures::DriveSurvey survey;
  const Result<void> found = procedures::check_has_metadata(survey, config);
  return !found && found.error().code == ErrorCode::Unavailable;
}

// A start with a rolled-back configuration would save it over the newer one.
Result<void> check_no_newer_files(procedures::DriveSurvey& survey, const node::Config& config) {
  PREDA_TRY(const std::string text, node::load_text(config.path));
  PREDA_TRY(const procedures::NewerFiles newer, procedures::find_newer_files(survey, text, config));
  if (newer.config_text == text && newer.others.empty()) return {};
  return make_error(ErrorCode::Unavailable,
                    fmt::format("a disk that was mounted late has a newer configuration than {}. "
                                "Mount all disks, and start the server again to update that file",
                                config.path));
}

// systemd and container engines restart the server instead; a container sees no later mount.
Result<void> wait_for_absent_disks(node::Config& config) {
  constexpr int kMountPollMs = 500;
  if (std::getenv("NOTIFY_SOCKET") != nullptr || ::getpid() == 1) return {};
  const auto is_mounted = [](const std::string& point) {
    return drives::MountTable::load().mounted.contains(point);
  };
  while (needs_absent_disks(config)) {
    const std::string points = fmt::to_string(fmt::join(config.absent_mounts, ", "));
    telemetry::log_warn(
        "delayed the start until more disks are mounted. If they are lost, mount replacements and "
        "run `predastore recover`",
        {{"mount_points", points}});
    while (std::ranges::none_of(config.absent_mounts, is_mounted)) ::poll(nullptr, 0, kMountPollMs);
    procedures::DriveSurvey survey;  // also loads the key shares
    PREDA_CHECK(survey.check(config));
    PREDA_CHECK(check_no_newer_files(survey, config));
    config.absent_mounts = survey.absent_mounts(config);
    config.read_only_reason = procedures::find_read_only_reason(survey, config);
  }
  return {};
}

// The scheme of a pool follows the number of its directories.
void warn_of_shared_disks(const node::Config& config) {
  const auto has_pool = [](const node::DriveEntry& drive) { return drive.pool.has_value(); };
  if (!config.absent_mounts.empty() || std::ranges::none_of(config.drives, has_pool)) return;
  for (const std::string& shared : node::shared_file_systems(config))
    telemetry::log_warn("found drives that would fail together. Use one directory on each disk",
                        {{"detail", shared}});
}

int print_check_as_json(const std::vector<std::string>& errors,
                        const std::vector<std::string>& warnings,
                        const std::vector<std::string>& certificate_names) {
  print_json_result({{"errors", boost::json::value_from(errors)},
                     {"warnings", boost::json::value_from(warnings)},
                     {"certificate_names", boost::json::value_from(certificate_names)}});
  return errors.empty() ? kExitOk : kExitConfig;
}

bool is_standard_output(const std::string& path) {
  struct stat file{};
  struct stat output{};
  return ::stat(path.c_str(), &file) == 0 && ::fstat(STDOUT_FILENO, &output) == 0 &&
         file.st_dev == output.st_dev && file.st_ino == output.st_ino;
}

void print_urls(const node::Config& config) {
  // The reader of an audit log expects only JSON.
  const std::string& audit_file = config.startup.audit_file;
  if (is_standard_output(audit_file.empty() ? config.audit.file : audit_file)) return;
  fmt::print("S3: {}\n", node::s3_url_of(config));
  const node::ConsoleOptions options = node::console_options_of(config);
  const std::string url = node::console_url_of(config);
  if (!url.empty() && options.allows_http.value_or(false)) {
    fmt::print("console: {}\n", url);
  } else if (!url.empty()) {
    print_console_url(url);
  }
  std::fflush(stdout);
}

// Whether the operator has given the systemd service another user or further groups.
bool has_custom_service_user() {
  std::vector<std::string> files;
  for (const char* const base : {"/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"}) {
    const std::string unit = fmt::format("{}/systemd/system/predastore.service", base);
    files.push_back(unit);
    std::error_code error;
    for (std::filesystem::directory_iterator entry{unit + ".d", error}, last;
         !error && entry != last; entry.increment(error))
      files.push_back(entry->path().string());
  }
  for (const std::string& file : files) {
    const auto text = node::load_text(file);
    if (!text) continue;
    for (std::string_view rest = *text; !rest.empty();) {
      std::string_view value = take_until(rest, '\n');
      const std::string_view key = trim_blanks(take_until(value, '='));
      if ((key == "User" || key == "Group" || key == "SupplementaryGroups") &&
          trim_blanks(value) != "predastore")
        return true;
    }
  }
  return false;
}

// Root can read files that the service cannot. The process keeps the service's groups.
std::vector<std::string> check_access_of_service(const node::Config& config) {
  std::error_code error;
  if (::geteuid() != 0 ||
      !std::filesystem::equivalent(config.path, procedures::kInstalledConfig, error))
    return {};
  const passwd* const entry = ::getpwnam("predastore");
  if (entry == nullptr) return {};
  const uid_t user = entry->pw_uid;
  const gid_t group = entry->pw_gid;
  if (::initgroups("predastore", group) != 0 || ::setegid(group) != 0 || ::seteuid(user) != 0)
    return {};
  std::vector<std::string> denied;
  for (const std::string& file :
       {config.path, config.ca_file, config.certificate_file, config.key_file,
        config.s3_tls_certificate_file, config.s3_tls_key_file, config.audit.webhook_token_file,
        config.vault.token_file, config.console.oidc_client_secret_file,
        node::keyring_path_of(config)}) {
    if (::faccessat(AT_FDCWD, file.c_str(), R_OK, AT_EACCESS) == 0 || errno != EACCES) continue;
    denied.push_back(
        fmt::format("the service's user predastore cannot read {}. Give it access to the file and "
                    "its directories before you restart the node",
                    file));
  }
  const bool is_root_again = ::seteuid(0) == 0;
  PREDA_ASSERT(is_root_again);
  return denied;
}

std::string advertised_s3_host(const node::Config& config) {
  const auto own = std::ranges::find(config.nodes, config.node_id, &node::NodeEntry::id);
  return std::string{host_part(own == config.nodes.end() ? config.s3_address : own->s3_address)};
}

Result<crypto::ServerNames> load_https_names(const node::Config& config) {
  if (config.s3_tls_certificate_file.empty())
    return make_error(ErrorCode::NotFound, "HTTPS is off");
  PREDA_TRY(const std::string pem, node::load_text(config.s3_tls_certificate_file));
  PREDA_TRY(crypto::ServerNames found, crypto::server_names_of(pem, advertised_s3_host(config)));
  for (std::string& name : found.names) name = printable(name);
  return found;
}

// A missing address is not a warning, because clients may use only a DNS name.
void print_https_names(const node::Config& config, const crypto::ServerNames& https) {
  fmt::print("names in the HTTPS certificate: {}{}\n", fmt::join(https.names, ", "),
             https.names.empty() ? "none" : "");
  if (!https.covers_host)
    fmt::print("note: clients that connect to this node as {} will reject the certificate\n",
               advertised_s3_host(config));
}

int config_check(const std::string& named_file, const std::string& directory, bool is_json) {
  PREDA_TRY_EXIT(kExitNotFound, const auto location,
                 locate_cluster(named_file, directory, LookupOrder::node_first));
  const std::string& config_file = location.config_file;
  PREDA_TRY_EXIT(kExitNotFound, const auto text, node::load_text(config_file));
  const node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config && !is_json) {
    fmt::print(stderr, "{}{} error{}\n", check.report(config_file), check.problems.size(),
               check.problems.size() == 1 ? "" : "s");
    return kExitConfig;
  }
  std::vector<std::string> errors;
  if (!check.config) {
    std::istringstream report{check.report(config_file)};
    for (std::string line; std::getline(report, line);) errors.push_back(line);
    return print_check_as_json(errors, {}, {});
  }
  errors = node::check_surroundings(*check.config);
  procedures::DriveSurvey survey;
  // The start takes the drives of a rolled-back file from its saved copy.
  const Result<std::string> newest = procedures::with_newest_drives(survey, text, *check.config);
  if (newest && *newest == text) {
    const Result<void> paths = procedures::check_drive_paths(survey, *check.config);
    if (!paths) errors.push_back(paths.error().detail);
  }
  std::vector<std::string> warnings = node::exposed_secrets(*check.config);
  for (const std::string& shared : node::shared_file_systems(*check.config))
    warnings.push_back(shared);
  // A script may check a file before it sets the owners, or run the server as another user.
  const bool requires_access = named_file.empty() && !has_custom_service_user();
  const std::vector<std::string> denied = check_access_of_service(*check.config);
  for (const std::string& message : denied)
    (requires_access ? errors : warnings).push_back(message);
  const auto https = load_https_names(*check.config);
  if (is_json)
    return print_check_as_json(errors, warnings, https ? https->names : std::vector<std::string>{});
  if (https) print_https_names(*check.config, *https);
  for (const std::string& error : errors) fmt::print(stderr, "{}: error: {}\n", config_file, error);
  for (const std::string& warning : warnings)
    fmt::print(stderr, "{}: warning: {}\n", config_file, warning);
  if (!errors.empty()) return kExitConfig;
  fmt::print("{}: {}\n", config_file,
             denied.empty() ? "good" : "valid, but the user predastore cannot read all its files");
  return kExitOk;
}

}  // namespace

void add_config_commands(Command& root) {
  Command config = root.group("config", "Show and validate configuration files");
  add_config_show_command(config);
  Command check = config.command("check", "List all errors in a configuration file");
  auto& file = check.state<std::string>();
  check.option("FILE", file, "Configuration file of a node (default: that of the local node)")
      .non_empty();
  check.option("--config", file, "Same as FILE").excludes("FILE");
  const auto& directory = check.text("--dir", "Check the node in this directory");
  check.runs(config_check, file, directory, check.flag("--json", "Print JSON"));
  check.footer(
      "Prints errors as FILE:LINE:COLUMN: error: TEXT, and exits with 3 if there are any.\n"
      "Also verifies that keys match their certificates, and lists the names for HTTPS.\n"
      "A file that the service cannot read is an error, but only a warning if you name FILE.");
  config.footer("EXAMPLES\n    predastore config check /etc/predastore/predastore.toml");
}

Result<void> wait_for_previous_server(procedures::DriveSurvey& survey, const node::Config& config) {
  constexpr int kLockPollMs = 50;
  constexpr int kNoticeAfterMs = 500;
  constexpr int kExitWaitMs = 10'000;
  for (int waited_ms = 0;; waited_ms += kLockPollMs) {
    const Result<void> unused = procedures::check_not_running(survey, config);
    if (unused) return {};
    if (waited_ms == kNoticeAfterMs)
      telemetry::log_warn("delayed the start, because the node is already running",
                          {{"node", config.node_name}});
    if (waited_ms >= kExitWaitMs)
      return make_error(
          ErrorCode::Conflict,
          fmt::format("node {} is already running; see `predastore status --config {}`\n{}",
                      config.node_name, shell_word(config.path), unused.error().detail));
    ::poll(nullptr, 0, kLockPollMs);
  }
}

int serve(node::Config config, const std::string& log_file) {
  apply_https_settings(config);
  print_urls(config);
  if (!log_file.empty() && !telemetry::log_to_file(log_file, kLogFileMaxBytes))
    return fail(kExitFailed, fmt::format("cannot write {}: {}", log_file, std::strerror(errno)));
  PREDA_CHECK_EXIT(kExitFailed, wait_for_absent_disks(config));
  warn_of_shared_disks(config);
  // The directory may be read-only.
  (void)procedures::finish_first_node(host_files(),
                                      std::filesystem::path{config.path}.replace_filename("."));
  config.is_saved_on_drives = true;
  const auto served = node::run_server(std::move(config));
  if (served) return kExitOk;
  const Error& error = served.error();
  return fail(kExitFailed, error.detail.empty() ? error.to_string() : error.detail);
}

int serve(const std::string& config_file, const node::StartupOptions& startup,
          const std::string& log_file) {
  const std::string home = std::filesystem::path{config_file}.replace_filename(".");
  PREDA_CHECK_EXIT(kExitUsage, check_not_of_run(home));
  if (procedures::is_incomplete_node(host_files(), home, {}))
    return fail(kExitNotFound,
                fmt::format("{} does not exist, because the setup of this node has not finished. "
                            "Repeat `predastore cluster init` or `predastore server DIR`",
                            config_file));
  if (::access(config_file.c_str(), F_OK) != 0 && errno == ENOENT) {
    const bool is_packaged = config_file == procedures::kInstalledConfig;
    return fail(kExitNotFound,
                fmt::format("cannot read {}: No such file or directory. If a node has lost "
                            "this file, mount its data disks and run `predastore node adopt "
                            "DRIVE...{}` with their directories{}",
                            config_file, is_packaged ? "" : " --config " + shell_word(config_file),
                            is_packaged ? ". If this machine is new, run `predastore cluster init "
                                          "--host ADDRESS`, or `predastore node join --token FILE`"
                                        : ""));
  }
  PREDA_TRY_EXIT(kExitNotFound, const auto text, node::load_text(config_file));
  node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) {
    fmt::print(stderr, "{}", check.report(config_file));
    return kExitConfig;
  }
  PREDA_TRY_EXIT(kExitFailed, auto config, survey_drives(*std::move(check.config), text));
  if (::access(config.key_file.c_str(), F_OK) != 0 && errno == ENOENT)
    fmt::print(stderr, "{} is missing. If it is lost, run `predastore recover`\n", config.key_file);
  config.startup = startup;
  return serve(std::move(config), log_file);
}

}  // namespace predastore::cli
