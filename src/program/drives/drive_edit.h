#pragma once

#include <string>

#include "admin/drive_call.h"
#include "base/result.h"
#include "config/config.h"

// Decides how a drive command changes the configuration file. The server uses this, and so does the
// CLI when the server cannot. File access is blocking.
namespace predastore::drives {

struct ConfigFile {
  static Result<ConfigFile> load(const std::string& path);
  static Result<ConfigFile> parse(std::string text, const std::string& path);

  // `path` is spelled as in the file, or is any absolute path of the directory.
  Result<node::DriveEntry> find_drive(const std::string& path) const;

  std::string text;
  node::Config config;
};

struct DriveEdit {
  ConfigFile before;
  ConfigFile after;
  std::string place{};          // of the affected drive, as `after` spells it
  std::string removal_error{};  // set if the edit cancels a removal that cannot finish
};

// A removal takes two edits. The first drains the drive. The second, once has_drain_ended(),
// releases the drive or returns it to service.
Result<DriveEdit> plan_drive_edit(const ConfigFile& file, const admin::DriveCall& call,
                                  const admin::api::DriveList& running);

// True if the drive is empty or has failed, or if its shards have no destination.
bool has_drain_ended(const admin::api::Drive& drive);

}  // namespace predastore::drives
