#include "drives/drive_key_plan.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "crypto/key_wrap.h"
#include "crypto/sealed.h"

namespace predastore::drives {
namespace {

// Includes only keys of these holders: `keys` may also have that of the next cluster secret.
std::set<std::string> known_key_ids(const std::vector<DriveKeyHolder>& holders,
                                    const crypto::BundleKeys& keys) {
  std::set<std::string> ids;
  for (const DriveKeyHolder& holder : holders) {
    ids.insert(holder.file.all_ids.begin(), holder.file.all_ids.end());
    for (const crypto::KeyShare& share : holder.shares.shares) {
      const auto key = keys.find(share.key_id);
      if (!key) continue;
      ids.insert(share.key_id);
      const auto earlier = crypto::unseal(key->reveal(), share.earlier_keys);
      for (const crypto::Secret& each : crypto::split_keys(earlier ? *earlier : ""))
        ids.insert(crypto::bundle_key_id(each));
    }
  }
  std::erase_if(ids, [&keys](const std::string& id) { return !keys.find(id); });
  return ids;
}

// A drive may have been in other hands, so it can supply the key, but never names the secret.
crypto::DriveKeyFile current_drive_key(const std::vector<DriveKeyHolder>& holders,
                                       const DriveKeyGoal& goal, const crypto::BundleKeys& keys) {
  crypto::DriveKeyFile found;
  for (const auto& [file, shares, is_home] : holders) {
    if (!keys.find(file.key_id)) continue;
    if (is_home) return file;
    if (file.public_keys == goal.public_keys) found = file;
  }
  return found;
}

}  // namespace

Result<std::vector<crypto::DriveKeyFile>> plan_drive_key(const std::vector<DriveKeyHolder>& holders,
                                                         DriveKeyGoal goal,
                                                         crypto::BundleKeys& keys) {
  std::vector<crypto::DriveKeyFile> files;
  const crypto::DriveKeyFile current = current_drive_key(holders, goal, keys);
  crypto::DriveKeyFile next{.key_id = current.key_id, .public_keys = std::move(goal.public_keys)};
  if (next.public_keys.empty()) {
    // The key of a new cluster secret must not be wrapped for the old one.
    if (!goal.derived_id.empty() && goal.derived_id != current.key_id) return files;
    next.public_keys = current.public_keys;
    if (next.public_keys.empty()) return files;
  } else if (!goal.derived_id.empty()) {
    next.key_id = goal.derived_id;
  } else if (next.public_keys != current.public_keys ||
             (goal.locks_home && !current.plain.empty())) {
    PREDA_TRY(const crypto::Secret fresh, crypto::random_key());
    keys.add(fresh);
    next.key_id = crypto::bundle_key_id(fresh);
  }
  if (goal.locks_home) next.locks_home = true;
  next.awaits_drives =
      !goal.has_all_drives && (current.awaits_drives || next.key_id != current.key_id);
  std::set<std::string> ids = known_key_ids(holders, keys);
  ids.insert(next.key_id);
  next.all_ids.assign(ids.begin(), ids.end());
  std::string concatenated;
  for (const std::string& id : ids) {
    const auto key = keys.find(id);
    PREDA_ASSERT(key.has_value());
    concatenated += key->reveal();
  }
  const crypto::Secret all{std::move(concatenated)};
  if (next.all_ids == current.all_ids && next.public_keys == current.public_keys) {
    next.wrapped = current.wrapped;
  } else {
    for (const std::string& public_key : next.public_keys) {
      PREDA_TRY(std::string wrapped, crypto::wrap_for(public_key, all, crypto::kDriveKeyContext));
      next.wrapped.push_back(std::move(wrapped));
    }
  }
  for (const auto& [old, shares, is_home] : holders) {
    crypto::DriveKeyFile& file = files.emplace_back(next);
    file.locked = old.locked;
    if (!std::ranges::all_of(old.all_ids, [&ids](const auto& id) { return ids.contains(id); }))
      file.locked.insert(file.locked.end(), old.wrapped.begin(), old.wrapped.end());
    if (is_home && goal.derived_id.empty() && !goal.locks_home)
      file.plain = to_base64(as_bytes(all.reveal()));
  }
  return files;
}

}  // namespace predastore::drives
