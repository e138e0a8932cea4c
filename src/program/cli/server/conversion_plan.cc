#include "cli/server/conversion_plan.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/size_text.h"
#include "cli/server/new_node.h"
#include "drives/new_drive.h"
#include "env/disk_identity.h"
#include "env/host.h"
#include "env/run_task.h"
#include "features/import/minio_volumes.h"
#include "node/startup/minio_conversion.h"
#include "node/startup/side_server.h"
#include "shard/space/space_rules.h"

namespace predastore::cli {
namespace {

// Drives that share a file system also share its free space.
Result<void> check_conversion_space(const std::vector<std::string>& volumes,
                                    std::uint64_t stored_bytes) {
  constexpr std::uint64_t kEmptyDriveBytes = std::uint64_t{64} << 20;
  std::map<std::uint64_t, std::vector<std::string>> file_systems;
  for (std::filesystem::path path : volumes) {
    struct stat info{};
    while (::stat(path.c_str(), &info) != 0 && path.has_relative_path()) path = path.parent_path();
    file_systems[identify_disk(path).file_system].push_back(path);
  }
  for (const auto& [device, paths] : file_systems) {
    std::error_code error;
    const std::filesystem::space_info space = std::filesystem::space(paths.front(), error);
    const std::uint64_t needed = (stored_bytes / volumes.size() + kEmptyDriveBytes) * paths.size() +
                                 space.capacity -
                                 shard::space_limits({}, space.capacity).full_bytes;
    if (error || needed <= space.available) continue;
    return make_error(
        ErrorCode::NoSpace,
        fmt::format("cannot convert MinIO's data: the copy needs {} of free space in {}, which has "
                    "{}. Nothing was changed. Enlarge the volume, or start on an empty one and "
                    "copy the data with `predastore import`",
                    size_text(needed), paths.front(), size_text(space.available)));
  }
  return {};
}

}  // namespace

std::vector<std::string> select_node_directories(const ServerSettings& settings,
                                                 procedures::DriveSurvey& survey,
                                                 std::vector<std::string> named) {
  const auto any_has = [&](const char* entry) {
    return std::ranges::any_of(
        named, [&](const auto& each) { return survey.at(each).names.contains(entry); });
  };
  const bool was_started = any_has(features::kConvertedDirectory);
  const bool is_new = settings.startup.minio.has_image_defaults &&
                      any_has(features::kMinioSystemDirectory) && !any_has("drive.id");
  if (any_has(drives::kHomeConfigFile) || (!was_started && !is_new)) return named;
  for (std::string& directory : named) {
    if (survey.at(directory).names.contains("drive.id")) continue;  // from `drive add`
    directory += fmt::format("/{}", features::kConvertedDirectory);
  }
  return named;
}

Result<void> plan_first_start(ServerSettings& settings, const std::vector<std::string>& volumes) {
  if (features::load_minio_stamps(volumes).empty()) return {};
  if (settings.peers.size() > 1)
    return make_error(
        ErrorCode::Conflict,
        "cannot convert MinIO's data on several hosts. Nothing was changed. Start the cluster on "
        "empty volumes, and copy the data with `predastore import`");
  for (const std::string& volume : volumes) {
    PREDA_CHECK(procedures::check_writable(volume + "/" + features::kConvertedDirectory));
  }
  node::StartupOptions& startup = settings.startup;
  std::optional<http::TlsServerOptions> tls;
  if (!startup.s3_tls_certificate_file.empty()) {
    crypto::CertificatePair& pair = tls.emplace().certificate;
    PREDA_TRY(pair.cert_pem, load_text(startup.s3_tls_certificate_file));
    PREDA_TRY(pair.key_pem, load_text(startup.s3_tls_key_file));
  }
  const auto plan = std::make_shared<importer::DirectoryPlan>();
  ProductionHost host{2};
  auto planning = node::plan_conversion(host.environment(), volumes, &startup, plan.get());
  PREDA_CHECK(run_until_done(
      host.loop, !settings.listen
                     ? std::move(planning)
                     : node::with_liveness(host.environment(), settings.listen->to_string(), tls,
                                           std::move(planning))));
  startup.minio.conversion_plan = plan;
  PREDA_CHECK(check_conversion_space(volumes, plan->stored_bytes));
  warn_of_lower_parity(volumes.size());
  return {};
}

void warn_of_lower_parity(std::size_t volume_count) {
  constexpr std::size_t kTwoParityDrives = 4;  // from which MinIO's default has two parity shards
  if (volume_count < kTwoParityDrives) return;
  fmt::print(stderr,
             "warning: a conversion stores objects as {}, which survives the loss of one drive. "
             "MinIO's default survives at least two. To add parity, see the hardware guide\n",
             to_text(automatic_rs(volume_count)));
}

}  // namespace predastore::cli
