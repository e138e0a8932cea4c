#include "cli/server_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include "cli/cluster/admin_client.h"
#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/drives/start_checks.h"
#include "cli/drives/start_plan.h"
#include "cli/exit_codes.h"
#include "cli/joining/first_node.h"
#include "cli/joining/node_add.h"
#include "model/rs_scheme.h"
#include "node/drives/drive_sections.h"
#include "node/drives/mount_points.h"
#include "node/drives/new_drive.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kHost = "127.0.0.1";
constexpr std::uint16_t kS3Port = 9000;

NodeAddress address_at(const std::string& host, std::uint16_t s3_port) {
  return {host, s3_port, static_cast<std::uint16_t>(s3_port - kClusterPortBelow),
          static_cast<std::uint16_t>(s3_port - kAdminPortBelow)};
}

Result<node::Config> load(const std::string& config_file) {
  PREDA_TRY(const std::string text, node::load_text(config_file));
  node::ConfigCheck check = node::check_config(text, config_file);
  if (!check.config) return make_error(ErrorCode::InvalidArgument, check.report(config_file));
  return *std::move(check.config);
}

// In the first directory; the others are drives. Nothing is made before all of them are looked at.
Result<void> make_node(const ServerDirectoryOptions& options, DriveSurvey& survey,
                       std::vector<std::string> directories) {
  FirstNode wanted;
  const std::string directory = directories.front();
  wanted.directory = directory;
  wanted.more_drives.assign(directories.begin() + 1, directories.end());
  for (const std::string& drive : directories) {
    PREDA_CHECK(node::check_fstab(drive));
    const std::string& problem = survey.at(drive).problem;
    if (!problem.empty()) return make_error(ErrorCode::Io, problem);
  }
  for (const std::string& drive : wanted.more_drives) {
    if (!is_unused(drive))
      return make_error(ErrorCode::AlreadyExists,
                        fmt::format("{} has other files; an empty directory, or one that is not "
                                    "there, becomes a drive",
                                    drive));
  }
  wanted.address = address_at(options.host.empty() ? kHost : options.host,
                              options.s3_port == 0 ? kS3Port : options.s3_port);
  const auto key = make_first_node(wanted);
  if (!key && key.error().code == ErrorCode::AlreadyExists)
    return make_error(ErrorCode::AlreadyExists,
                      fmt::format("{} has other files and no node's predastore.toml; choose an "
                                  "empty directory, or one that is not there",
                                  directory));
  PREDA_CHECK(key);
  PREDA_TRY(const node::Config config, load(directory + "/predastore.toml"));
  fmt::print(
      "a new cluster of one node in {0}{3}, S3 at http://{1}\n"
      "its access key is shown this once (and kept in {0}/root_key.toml):\n"
      "  {2}\n",
      directory, config.s3_address, client_environment(config, *key),
      directories.size() == 1
          ? ""
          : fmt::format(" with {} drives ({})", directories.size(), to_text(config.rs)));
  return {};
}

// A certificate that was lost is made again, as long as the authority's key is there.
Result<void> mend(const node::Config& config) {
  std::error_code error;
  if (fs::exists(config.certificate_file, error) && fs::exists(config.key_file, error)) return {};
  const std::string directory = fs::path{config.ca_file}.parent_path().string();
  if (!fs::exists(directory + "/ca.key", error)) return {};  // the start says what is missing
  PREDA_TRY(const auto authority, load_authority(directory));
  PREDA_TRY(const HostPort at, parse_host_port(config.cluster_address));
  PREDA_TRY(const auto pair, authority.issue(config.node_id, {at.host, "localhost"}));
  fs::remove(config.certificate_file, error);
  fs::remove(config.key_file, error);
  PREDA_CHECK(write_new_file(config.key_file, pair.key_pem, true));
  return write_new_file(config.certificate_file, pair.cert_pem, false);
}

// The node keeps its directories, and reads its keys from the drive that saved them.
node::Config with_saved_keys(node::Config config, const StartPlan& plan) {
  const std::string& home = plan.files.home;
  const std::string saved = plan.saved_on + node::kSavedDirectory;
  fmt::print(stderr, "{} cannot be used ({}): the node starts from {}\n", home, plan.home_problem,
             saved);
  for (std::string* const file :
       {&config.path, &config.ca_file, &config.certificate_file, &config.key_file,
        &config.root_key_file, &config.s3_tls_certificate_file, &config.s3_tls_key_file}) {
    if (node::is_beneath(*file, home)) *file = saved + file->substr(home.size());
  }
  return config;
}

// Makes the first writes of a start, after all checks.
Result<node::Config> apply_plan(const ServerDirectoryOptions& options, DriveSurvey& survey,
                                StartPlan plan) {
  std::string& text = plan.files.contents.at(node::kHomeConfigFile);
  PREDA_TRY(const node::Config planned, parse_startup_files(plan.files));
  text = with_address(text, planned, options.host, options.s3_port);
  PREDA_TRY(node::Config config, parse_startup_files(plan.files));
  if (!plan.home_problem.empty()) return with_saved_keys(std::move(config), plan);
  const std::optional<node::StartupFiles>& stored = survey.at(plan.files.home).home_files;
  const bool is_changed = !stored || stored->contents.at(node::kHomeConfigFile) != text;
  if (is_changed) {
    PREDA_CHECK(check_not_running(survey, config));
  }
  // A lost configuration is restored even without metadata, because `meta restore` needs it.
  if (is_changed && stored) {
    PREDA_CHECK(check_has_metadata(survey, config));
  }
  for (const std::string& directory : plan.new_drives) {
    PREDA_CHECK(node::prepare_drive(config, directory));
  }
  if (!plan.saved_on.empty()) {
    const Result<void> restored = node::restore_files(plan.files);
    if (!restored) {
      if (!plan.new_drives.empty()) return restored.error();
      plan.home_problem = restored.error().detail;
      return with_saved_keys(std::move(config), plan);
    }
    fmt::print("restored the configuration and keys in {} from {}\n", plan.files.home,
               plan.saved_on);
  } else if (is_changed) {
    PREDA_CHECK(replace_file(config.path, text));
    fmt::print("updated {}\n", config.path);
  }
  if (!plan.new_drives.empty())
    fmt::print("new drives of the node in {}: {}\n", plan.files.home,
               fmt::join(plan.new_drives, ", "));
  if (config.s3_address != planned.s3_address)
    fmt::print("the node moves to {}\n", config.s3_address);
  PREDA_CHECK(mend(config));
  return config;
}

Result<std::vector<std::string>> find_directories(const ServerDirectoryOptions& options,
                                                  DriveSurvey& survey) {
  if (options.s3_port != 0 && options.s3_port <= kClusterPortBelow)
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("--s3-port is to be above {}, since other ports lie below it",
                                  kClusterPortBelow));
  std::vector<std::string> found;
  for (const std::string& name : options.directories) {
    const bool is_range = name.find('}', name.find("...", name.find('{'))) != std::string::npos;
    if (name.empty() || (is_range && !survey.at(name).exists))
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("\"{}\" is not a valid directory. List each directory, or let "
                                    "the shell expand a range with two dots: disk{{1..4}}",
                                    name));
    std::string directory = survey.at(name).path;
    for (const std::string& other : found) {
      const bool is_within =
          (directory + "/").starts_with(other + "/") || (other + "/").starts_with(directory + "/");
      if (is_within)
        return make_error(ErrorCode::InvalidArgument,
                          directory == other
                              ? fmt::format("{} is named twice", directory)
                              : fmt::format("{} and {} lie in each other", other, directory));
    }
    found.push_back(std::move(directory));
  }
  return found;
}

Result<node::Config> prepare_node(const ServerDirectoryOptions& options) {
  DriveSurvey survey;
  PREDA_TRY(const std::vector<std::string> directories, find_directories(options, survey));
  PREDA_TRY(std::optional<StartPlan> plan, plan_start(survey, directories));
  if (!plan) {
    PREDA_CHECK(make_node(options, survey, directories));
    return load(directories.front() + "/predastore.toml");
  }
  PREDA_TRY(node::Config config, apply_plan(options, survey, *std::move(plan)));
  config.absent_mounts = survey.absent_mounts(config);
  return config;
}

int exit_code_of(const Error& error) {
  const bool is_usage =
      error.code == ErrorCode::InvalidArgument || error.code == ErrorCode::Unsupported;
  return is_usage ? kExitUsage : kExitFailed;
}

}  // namespace

std::string with_address(std::string text, const node::Config& config, const std::string& host,
                         std::uint16_t s3_port) {
  const auto s3 = parse_host_port(config.s3_address);
  if (!s3) return text;
  const int shift = s3_port == 0 ? 0 : s3_port - s3->port;
  std::map<std::string, std::string> changes;
  for (const std::string& address :
       {config.s3_address, config.cluster_address, config.admin_address}) {
    const auto at = parse_host_port(address);
    if (!at) continue;
    const std::string own_host = url_host(at->host);
    changes["\"" + address + "\""] =
        fmt::format("\"{}:{}\"", host.empty() ? own_host : host, at->port + shift);
  }
  // In one pass: a new address may be an old one of another port.
  for (std::size_t at = text.find('"'); at != std::string::npos; at = text.find('"', at + 1)) {
    for (const auto& [before, after] : changes) {
      if (text.compare(at, before.size(), before) != 0) continue;
      text.replace(at, before.size(), after);
      at += after.size() - 1;
      break;
    }
  }
  return text;
}

int serve_directories(const ServerDirectoryOptions& options) {
  auto config = prepare_node(options);
  if (!config) return fail(exit_code_of(config.error()), config.error().detail);
  std::fflush(stdout);
  return serve(*std::move(config), options.log_file);
}

}  // namespace predastore::cli
