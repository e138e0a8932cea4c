#include "drives/self_restart.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "crypto/key_files.h"
#include "drives/saved_files.h"
#include "env/config_files.h"
#include "env/text_file.h"

namespace predastore::drives {
namespace {

constexpr const char* kInheritedKeysName = "predastore-drive-keys";
constexpr const char* kOwnDescriptors = "/proc/self/fd/";
constexpr const char* kOwnProgram = "/proc/self/exe";

std::vector<int> list_own_descriptors() {
  std::vector<int> numbers;
  if (const auto names = host_files().list(kOwnDescriptors)) {
    for (const std::string& name : *names) numbers.push_back(std::stoi(name));
  }
  return numbers;
}

}  // namespace

void restart_with_drive_keys(const node::Config& config) {
  const crypto::Secret keys = crypto::process_drive_keys();
  if (keys.empty() || !config.startup.recovery_public_key.empty()) return;
  if (!is_saved_config(config.path) && !is_home_on_data_disk(config)) return;
  const auto command_line = load_text("/proc/self/cmdline");
  std::istringstream stream{command_line ? *command_line : ""};
  std::vector<std::string> words;
  for (std::string word; std::getline(stream, word, '\0');) words.push_back(word);
  // A node of `predastore run` is a fork, and has the command line of its parent.
  if (std::ranges::count(words, "server") == 0 || (words.size() > 1 && words[1] == "run")) return;
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);

  // An inherited socket or lock would block the new server.
  for (const int number : list_own_descriptors()) {
    if (number > STDERR_FILENO) ::fcntl(number, F_SETFD, FD_CLOEXEC);
  }
  const Descriptor file{::memfd_create(kInheritedKeysName, 0)};
  if (!write_and_sync(file.get(), keys.reveal())) return;
  // The path preserves the name of the process, but an upgrade may have replaced that file.
  std::error_code error;
  ::execv(std::filesystem::read_symlink(kOwnProgram, error).c_str(), arguments.data());
  ::execv(kOwnProgram, arguments.data());
}

void inherit_drive_keys() {
  const std::string target = std::string{"/memfd:"} + kInheritedKeysName + " (deleted)";
  for (const int number : list_own_descriptors()) {
    const std::string path = kOwnDescriptors + std::to_string(number);
    std::error_code error;
    if (std::filesystem::read_symlink(path, error) != target) continue;
    const Descriptor file{number};
    const auto keys = load_text(path);
    for (const crypto::Secret& key : crypto::split_keys(keys ? *keys : ""))
      crypto::process_bundle_keys().add(key);
  }
}

}  // namespace predastore::drives
