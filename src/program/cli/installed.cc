#include "cli/installed.h"

#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/shell_word.h"
#include "cli/server/data_location.h"
#include "cli/server/minio_settings.h"
#include "cli/server/variables.h"
#include "node/listen_address.h"
#include "procedures/ranges.h"
#include "procedures/start/node_directory.h"
#include "shard/drives/drive_identity.h"

namespace predastore::cli {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUnit = "predastore.service";

bool is_installed(const std::string& config_file) {
  return config_file == procedures::kInstalledConfig && ::geteuid() == 0;
}

// 0 when it has done what it was asked.
int run_systemctl() {
  std::array<const char*, 5> words{"systemctl", "enable", "--now", kUnit, nullptr};
  pid_t pid = 0;
  const int failed = ::posix_spawnp(&pid, words[0], nullptr, nullptr,
                                    const_cast<char* const*>(words.data()), environ);
  if (failed != 0) return failed;
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

}  // namespace

std::optional<std::string> config_from_environment() {
  const char* const file = std::getenv("PREDASTORE_CONFIG");
  if (file != nullptr && *file != '\0') return file;
  Variables variables = Variables::of_process();
  const auto directory = variables.load({"PREDASTORE_DIR"});
  if (!directory || directory->text.empty()) return std::nullopt;
  if (is_minio_image(variables)) {
    if (const auto data = locate_data({}, variables))
      return procedures::node_directory_in(data->directories.front()) + "/predastore.toml";
  }
  const auto drives = procedures::expand_ranges(directory->text, shard::kDrivesMax);
  return procedures::node_directory_in(drives ? drives->front() : directory->text) +
         "/predastore.toml";
}

Result<void> check_new_node_address(const std::string& address, const std::string& directory) {
  Result<void> checked = node::check_advertised_address(address);
  if (checked || checked.error().code != ErrorCode::Unavailable) return checked;
  fmt::print(stderr,
             "warning: cannot listen on {} yet: {}. The node will wait for the address. If it is "
             "wrong, correct it in {}/predastore.toml and restart the node\n",
             address, checked.error().detail, directory);
  return {};
}

bool is_run_by_systemd(const std::string& config_file) {
  std::error_code error;
  return is_installed(config_file) && fs::is_directory("/run/systemd/system", error);
}

Result<bool> start_node(const std::string& config_file, bool is_wanted) {
  if (!is_installed(config_file)) {
    fmt::print("next: predastore server --config {}\n", shell_word(config_file));
    return false;
  }
  if (!is_wanted || !is_run_by_systemd(config_file)) {
    fmt::print("next: systemctl enable --now {}\n", kUnit);
    return false;
  }
  std::fflush(stdout);
  if (run_systemctl() != 0)
    return make_error(ErrorCode::Internal,
                      fmt::format("failed to start {0}. See `journalctl -u {0}`", kUnit));
  fmt::print("started {} and enabled it at boot\n", kUnit);
  return true;
}

}  // namespace predastore::cli
