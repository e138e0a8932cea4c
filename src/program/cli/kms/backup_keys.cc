#include "cli/kms/backup_keys.h"

#include <fmt/format.h>

#include "cli/terminal.h"
#include "procedures/keys/stored_keys.h"

namespace predastore::cli {

std::string needed_keys_text(const backup::BackupCheck& backup, const std::string& keyring_path) {
  const auto keyring =
      procedures::load_keyring_file(keyring_path);  // an unreadable file counts as empty
  std::string text;
  bool is_any_missing = false;
  for (const kms::MasterKey& key : backup.master_keys) {
    for (const kms::KeyVersion& version : key.versions) {
      if (!backup.wrapping_versions.contains({key.name, version.number})) continue;
      std::string line = fmt::format("needs master key {}:{} ({} {})", key.name, version.number,
                                     version.provider, version.reference);
      if (version.provider == kms::kKeyringProvider && !keyring_path.empty()) {
        const bool is_missing = !keyring || keyring->find(version.reference) == nullptr;
        line += fmt::format(": {} {}", is_missing ? "MISSING from" : "found in", keyring_path);
        is_any_missing = is_any_missing || is_missing;
      }
      text += printable(line) + "\n";
    }
  }
  if (is_any_missing)
    text +=
        "After the restore, start the nodes and run `predastore kms import FILE` with an export "
        "that has the missing keys. Until then, requests that need them get 503.\n";
  return text;
}

}  // namespace predastore::cli
