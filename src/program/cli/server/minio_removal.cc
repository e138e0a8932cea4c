#include "cli/server/minio_removal.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "admin/api/status.h"
#include "base/parse.h"
#include "base/size_text.h"
#include "cli/cluster/admin_client.h"
#include "cli/cluster/cluster_command.h"
#include "env/open_path.h"
#include "features/import/minio_volumes.h"
#include "importer/directory/directory_plan.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kMinioTrash = ".minio.removed";

struct MinioRemoval {
  bool is_confirmed = false;
  bool accepts_losses = false;
};

Error removal_rejected(const std::string& reason) {
  return make_error(ErrorCode::Conflict, "removed nothing: " + reason);
}

// Returns the buckets, if the running node has a healthy copy of what the volumes contain now.
Result<std::vector<std::string>> find_converted_buckets(const node::Config& config,
                                                        const std::vector<std::string>& volumes,
                                                        const MinioRemoval& options) {
  ProductionHost host{1};
  PREDA_TRY(const StatusAnswer answer, ask_status(host, config));
  if (answer.state != "healthy")
    return removal_rejected("the server must be running and healthy; see `predastore status`");
  api::Status status;
  PREDA_CHECK(decode_json(answer.json, status));
  if (!status.minio_files) return removal_rejected("the node reports no complete conversion");
  if (status.minio_files->has_losses && !options.accepts_losses)
    return removal_rejected(
        "MinIO's files are the only copy of what the conversion omitted. To remove them anyway, "
        "pass --accept-losses");
  if (!options.is_confirmed)
    return removal_rejected(
        fmt::format("MinIO's files in {} take {}. Without them, you cannot return to MinIO. To "
                    "remove them, pass --yes",
                    fmt::join(volumes, ", "), size_text(status.minio_files->bytes)));
  const auto stamps = features::load_minio_stamps(volumes);
  PREDA_TRY(auto plan, importer::plan_directories(
                           volumes, {.space = {config.rs}, .reads_data = false}, host.random));
  if (plan.fingerprint != status.minio_files->fingerprint ||
      stamps != features::load_minio_stamps(volumes))
    return removal_rejected(
        "MinIO's data has changed since the conversion. Save the changes with `predastore import`, "
        "and delete the files yourself");
  return std::move(plan.buckets);
}

// MinIO's own directory goes first, so that neither server takes the rest for a complete volume.
Result<void> move_to_trash(const std::vector<std::string>& volumes,
                           std::vector<std::string> names) {
  names.emplace(names.begin(), features::kMinioSystemDirectory);
  for (const std::string& name : names) {
    for (const fs::path volume : volumes) {
      std::error_code error;
      if (!fs::is_directory(fs::symlink_status(volume / name, error))) continue;
      fs::create_directory(volume / kMinioTrash, error);
      if (!error) fs::rename(volume / name, volume / kMinioTrash / name, error);
      if (error) return error_of(error.value(), "cannot move " + (volume / name).string());
    }
  }
  return {};
}

// Follows no link, and keeps the files that MinIO has not written, because they were not converted.
Result<void> remove_object_files(const fs::path& directory, bool has_plain_files) {
  std::error_code error;
  for (fs::directory_iterator entry{directory, error}, end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name == features::kMinioSystemDirectory) continue;
    const fs::file_status status = entry->symlink_status(error);
    const bool is_object = has_plain_files || name == "xl.meta" || name == "xl.meta.bkp" ||
                           (name.starts_with("part.") && is_digits(name.substr(5)));
    if (fs::is_directory(status)) {
      PREDA_CHECK(remove_object_files(entry->path(), has_plain_files));
      (void)::rmdir(entry->path().c_str());
    } else if (fs::is_regular_file(status) && is_object) {
      fs::remove(entry->path(), error);
    }
    if (error) break;
  }
  if (error) return error_of(error.value(), "cannot empty " + directory.string());
  return {};
}

Result<void> empty_trash(const fs::path& trash) {
  const fs::path system = trash / features::kMinioSystemDirectory;
  const auto format = load_text(system / "format.json");
  PREDA_CHECK(remove_object_files(trash, format && format->find("\"fs\"") != std::string::npos));
  std::error_code error;
  fs::remove_all(system, error);
  if (error) return error_of(error.value(), "cannot remove " + system.string());
  fmt::print("removed MinIO's files from {}\n", trash.parent_path().string());
  if (!fs::remove(trash, error)) fmt::print("kept other files in {}\n", trash.string());
  return {};
}

// After an interruption, the command finds only the trash, and continues there.
int remove_minio_files(const ClusterChoice& cluster, const MinioRemoval& options) {
  PREDA_TRY_EXIT(kExitNotFound, const auto config,
                 config_of_cluster(cluster.config_file, cluster.directory));
  std::vector<std::string> volumes = features::minio_volumes_of(config);
  if (std::ranges::any_of(volumes, importer::is_minio_drive)) {
    PREDA_TRY_EXIT(kExitFailed, const auto buckets,
                   find_converted_buckets(config, volumes, options));
    PREDA_CHECK_EXIT(kExitFailed, move_to_trash(volumes, buckets));
  }
  std::erase_if(volumes, [](const fs::path& volume) {
    std::error_code ignored;
    return !fs::is_directory(fs::symlink_status(volume / kMinioTrash, ignored));
  });
  if (volumes.empty()) fmt::print("the volumes of this node contain no files of MinIO\n");
  for (const fs::path volume : volumes) {
    if (!options.is_confirmed) return fail(kExitFailed, "to continue the removal, pass --yes");
    PREDA_CHECK_EXIT(kExitFailed, empty_trash(volume / kMinioTrash));
  }
  return kExitOk;
}

}  // namespace

void add_minio_removal(Command& group) {
  Command command = group.command(
      "remove-minio-files", "Delete MinIO's files from the volumes that this node has converted");
  auto& cluster = command.state<ClusterChoice>();
  auto& options = command.state<MinioRemoval>();
  command.runs(remove_minio_files, cluster, options);
  command.flag("--yes", options.is_confirmed, "Confirm that you will not return to MinIO");
  command.flag("--accept-losses", options.accepts_losses, "Also delete what was not converted");
  add_lookup_options(command, cluster);
  command.footer("EXAMPLES\n    predastore import remove-minio-files --yes");
}

}  // namespace predastore::cli
