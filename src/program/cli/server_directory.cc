#include "cli/server_directory.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <vector>

#include "cli/commands.h"
#include "cli/demo/demo_layout.h"
#include "cli/run/run_directory.h"
#include "cli/server/bucket_directories.h"
#include "cli/server/config_update.h"
#include "cli/server/conversion_plan.h"
#include "cli/server/free_ports.h"
#include "cli/server/new_node.h"
#include "cli/server/outdated_copy.h"
#include "cli/server/secret_rotation.h"
#include "cli/server/server_commands.h"
#include "crypto/key_files.h"
#include "drives/drive_sections.h"
#include "drives/mount_points.h"
#include "drives/new_drive.h"
#include "env/config_files.h"
#include "env/text_file.h"
#include "kms/recovery/kit.h"
#include "procedures/keys/ca_files.h"
#include "procedures/start/first_node.h"
#include "procedures/start/start_checks.h"
#include "procedures/start/start_plan.h"

namespace predastore::cli {
namespace {

// The node keeps its directories, and reads its keys from the drive that saved them.
node::Config with_saved_keys(node::Config config, const procedures::StartPlan& plan) {
  const std::string& home = plan.files.home;
  const std::string saved = plan.saved_on + drives::kSavedDirectory;
  fmt::print(stderr, "{} cannot be used ({}): the node starts from {}\n", home, plan.home_problem,
             saved);
  for (std::string* const file :
       {&config.path, &config.ca_file, &config.certificate_file, &config.key_file,
        &config.root_key_file, &config.s3_tls_certificate_file, &config.s3_tls_key_file}) {
    if (drives::is_beneath(*file, home)) *file = saved + file->substr(home.size());
  }
  return config;
}

Result<void> check_saved_keys_open(const procedures::StartPlan& plan) {
  const std::string saved = plan.saved_on + drives::kSavedDirectory;
  if (plan.saved_on.empty() || !crypto::needs_recovery_secret(saved)) return {};
  const auto text = load_text(saved + "/" + kms::kKitFile);
  const auto kit = kms::decode_kit(text ? *text : "");
  const auto supplied = crypto::process_recovery_keys();
  if (kit && !supplied.empty()) {
    PREDA_CHECK(kms::check_secret(*kit, supplied.front()));
  }
  return make_error(
      ErrorCode::Unauthorized,
      fmt::format("cannot start: {} has no configuration, and the keys on the other drives are "
                  "encrypted. Mount its disk, or set {}_FILE to the path of the recovery secret",
                  plan.files.home, crypto::kRecoverySecretVariable));
}

// A secret that is supplied to replace a lost first disk must not be needed at the next start.
bool is_secret_for_one_start(const procedures::StartPlan& plan) {
  return !plan.saved_on.empty() &&
         !crypto::load_drive_key(plan.saved_on + drives::kSavedDirectory).locks_home.has_value();
}

// Order of writes: drive.key, then the files that it opens. Commands find the shares through the
// home directory, even before the server gives it a share.
Result<void> restore_home(const ServerSettings& settings, const procedures::StartPlan& plan) {
  crypto::DriveKeyFile key =
      crypto::decode_drive_key(crypto::drive_key_for_home(plan.saved_on + drives::kSavedDirectory));
  if (!settings.startup.bundle_key_id.empty() || key.locks_home.has_value()) key.plain.clear();
  if (!key.key_id.empty() && crypto::load_drive_key(plan.files.home).key_id.empty()) {
    PREDA_CHECK(host_files().create_directories(plan.files.home));
    PREDA_CHECK(drives::store_drive_key(key, plan.files.home));
  }
  // See BundleKeeper: the keys next to root_key.toml stay readable.
  const drives::StartupFiles files = drives::decrypted(plan.files);
  const bool is_plain = files.contents.contains("root_key.toml") &&
                        files.contents.size() == plan.files.contents.size();
  PREDA_CHECK(drives::restore_files(is_plain ? files : plan.files));
  const auto saved = crypto::load_bundle(plan.saved_on + drives::kSavedDirectory);
  if (saved.directories.empty()) return {};
  crypto::KeyBundle own = crypto::load_bundle(plan.files.home);
  own.directories = saved.directories;
  return drives::store_bundle(own, plan.files.home);
}

// Makes the first writes of a start, after all checks.
Result<node::Config> apply_plan(const ServerSettings& settings, procedures::DriveSurvey& survey,
                                procedures::StartPlan plan) {
  std::string& text = plan.files.contents.at(drives::kHomeConfigFile);
  PREDA_TRY(const node::Config planned, procedures::parse_startup_files(plan.files));
  const auto ca = plan.files.contents.find("ca.pem");
  PREDA_CHECK(
      check_cluster_secret(settings, planned, ca == plan.files.contents.end() ? "" : ca->second));
  PREDA_CHECK(check_saved_keys_open(plan));
  PREDA_TRY(text, with_settings(text, planned, settings));
  PREDA_TRY(node::Config config, procedures::parse_startup_files(plan.files));
  if (!plan.home_problem.empty()) return with_saved_keys(std::move(config), plan);
  const std::optional<drives::StartupFiles>& stored = survey.at(plan.files.home).home_files;
  const bool is_changed = !stored || stored->contents.at(drives::kHomeConfigFile) != text;
  if (is_changed) {
    PREDA_CHECK(procedures::check_not_running(survey, config));
  }
  // A lost configuration is restored even without metadata, because `meta restore` needs it.
  if (is_changed && stored) {
    PREDA_CHECK(procedures::check_has_metadata(survey, config));
  }
  for (const std::string& directory : plan.new_drives) {
    PREDA_CHECK(drives::prepare_drive(config, directory));
  }
  if (!plan.saved_on.empty()) {
    const Result<void> restored = restore_home(settings, plan);
    if (!restored) {
      if (!plan.new_drives.empty()) return restored.error();
      plan.home_problem = restored.error().detail;
      return with_saved_keys(std::move(config), plan);
    }
    fmt::print("restored the configuration and keys in {} from {}\n", plan.files.home,
               plan.saved_on);
  } else if (is_changed) {
    PREDA_CHECK(host_files().replace(config.path, text, kPublicFile));
    fmt::print("updated {}\n", config.path);
  }
  if (!plan.new_drives.empty())
    fmt::print("added drives to the node in {}: {}\n", plan.files.home,
               fmt::join(plan.new_drives, ", "));
  if (config.s3_address != planned.s3_address)
    fmt::print("changed the S3 address to {}\n", config.s3_address);
  PREDA_CHECK(procedures::reissue_lost_certificate(host_files(), config));
  if (procedures::is_unfinished_first_node(host_files(), plan.files.home) &&
      !config.root_key_file.empty())
    fmt::print("resumed the first start; the credentials for S3 clients are in {}\n",
               config.root_key_file);
  return config;
}

Result<std::vector<std::string>> find_directories(const ServerSettings& settings,
                                                  procedures::DriveSurvey& survey) {
  if (!settings.listen && settings.s3_port != 0 && settings.s3_port <= kClusterPortBelow)
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format(
            "--s3-port must be above {}, because the cluster and admin ports are derived from it",
            kClusterPortBelow));
  std::vector<std::string> found;
  for (const std::string& name : settings.directories) {
    std::string directory = survey.at(name).path;
    PREDA_CHECK(check_not_of_run(directory));
    for (const std::string& other : found) {
      if (drives::is_beneath(directory, other) || drives::is_beneath(other, directory))
        return make_error(
            ErrorCode::InvalidArgument,
            directory == other
                ? fmt::format("{} is specified twice", directory)
                : fmt::format("{} and {} overlap. Use a separate directory for each drive", other,
                              directory));
    }
    found.push_back(std::move(directory));
  }
  return found;
}

// Not an error: disks may have exchanged their paths, and the node must start anyway.
void warn_of_kept_pools(procedures::DriveSurvey& survey, const procedures::DirectoryPools& pools,
                        const procedures::StartPlan& plan) {
  for (const auto& [directory, pool] : pools) {
    if (!pool || std::ranges::count(plan.new_drives, directory) > 0) continue;
    const std::string drive =
        directory == plan.files.home ? directory + "/data/drives/0" : directory;
    const std::optional<shard::DriveIdentity>& identity = survey.at(drive).identity;
    if (identity && identity->pool != *pool)
      fmt::print(
          stderr,
          "warning: {} stays in pool {}. To move it to {}, remove the drive and add it again\n",
          drive, identity->pool.name(), pool->name());
  }
}

// A conversion beside an earlier one.
Result<void> plan_again(ServerSettings& settings) {
  procedures::DriveSurvey survey;
  PREDA_TRY(const std::vector<std::string> volumes, find_directories(settings, survey));
  settings.startup.minio.supplies_root_key = true;
  return plan_first_start(settings, volumes);
}

Result<node::Config> prepare_node(ServerSettings settings) {
  if (settings.listen && settings.listen->port == 0) {
    PREDA_TRY(settings.s3_port, PortReservations{}.add());
    settings.listen->port = settings.s3_port;
  }
  PREDA_CHECK(set_outdated_copy_aside(settings, [&settings] { return plan_again(settings); }));
  procedures::DriveSurvey survey;
  PREDA_TRY(const std::vector<std::string> named, find_directories(settings, survey));
  const std::vector<std::string> directories = select_node_directories(settings, survey, named);
  if (directories != named) settings.startup.minio.supplies_root_key = true;  // for the profile
  procedures::DirectoryPools pools;
  for (std::size_t i = 0; i < directories.size(); ++i)
    pools[directories[i]] = settings.pools.pool_of(settings.directories[i]);
  PREDA_TRY(std::optional<procedures::StartPlan> plan,
            procedures::plan_start(survey, directories, pools));
  if (!plan) {
    PREDA_CHECK(check_ports_of_new_node(settings));
    if (directories != named && !settings.startup.minio.conversion_plan) {
      PREDA_CHECK(plan_first_start(settings, named));
    }
    return create_node(settings, survey, directories, pools);
  }
  warn_of_kept_pools(survey, pools, *plan);
  if (is_secret_for_one_start(*plan)) settings.startup.supplied_public_key.clear();
  PREDA_TRY(node::Config config, apply_plan(settings, survey, *std::move(plan)));
  PREDA_CHECK(wait_for_previous_server(survey, config));
  config.absent_mounts = survey.absent_mounts(config);
  config.read_only_reason = procedures::find_read_only_reason(survey, config);
  config.startup = settings.startup;
  if (config.read_only_reason.empty() && has_changed_secrets(settings, config)) {
    PREDA_CHECK(procedures::check_not_running(survey, config));
    PREDA_CHECK(apply_cluster_secrets(settings, config));
  }
  return config;
}

int exit_code_of(const Error& error) {
  const bool is_usage =
      error.code == ErrorCode::InvalidArgument || error.code == ErrorCode::Unsupported;
  return is_usage ? kExitUsage : kExitFailed;
}

}  // namespace

int serve_directories(const ServerSettings& settings, const std::string& log_file) {
  auto config = prepare_node(settings);
  if (!config) return fail(exit_code_of(config.error()), config.error().detail);
  declare_bucket_directories(settings, *config);
  std::fflush(stdout);
  return serve(*std::move(config), log_file);
}

}  // namespace predastore::cli
