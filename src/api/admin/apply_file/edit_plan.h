#pragma once

#include "admin/apply_file/live_settings.h"

namespace predastore::admin {

struct EditPlan {
  api::Manifest manifest{};  // the edited settings, and the current values that they need
  Withdrawals withdrawals{};
  SettingPaths disabled{};     // the withdrawn keys and rules that are enabled now
  api::AppliedChanges kept{};  // what stays although the edit concerns it
};

struct FileEdit {
  const Fingerprints& settings;  // of the new file
  const SettingPaths& paths;     // that were added, changed or removed
  const SettingPaths& disabled;  // by earlier edits
};

// Merges an edit with the changes that were made by hand. Pure.
EditPlan plan_edit(const api::Manifest& declared, const FileEdit& edit, const LiveSettings& live);

}  // namespace predastore::admin
