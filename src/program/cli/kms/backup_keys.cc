#include "cli/kms/backup_keys.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/terminal.h"
#include "kms/key_records.h"

namespace predastore::cli {

kms::RecoveryKit kit_of(const backup::KeyInventory& backup) {
  kms::RecoveryKit kit;
  for (const auto& [name, value] : backup.settings()) kit.add_setting(name, value);
  return kit;
}

std::string describe_key(const backup::NeededKey& key) {
  if (key.name.empty())
    return printable(fmt::format("sealing key {}, for the access keys", key.reference));
  const std::string users = key.buckets.empty()
                                ? "new encrypted objects"
                                : fmt::format("the bucket{} {}", key.buckets.size() == 1 ? "" : "s",
                                              fmt::join(key.buckets, ", "));
  return printable(
      fmt::format("master key {} ({} {}), for {}", key.name, key.provider, key.reference, users));
}

bool is_missing(const backup::NeededKey& key, const std::set<std::string>& found_ids) {
  return key.provider == kms::kKeyringProvider && !found_ids.contains(key.reference);
}

bool holds_data(const backup::NeededKey& key) { return key.name.empty() || !key.buckets.empty(); }

}  // namespace predastore::cli
