#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "procedures/start/drive_survey.h"

// Finds what the drives have saved since the snapshot to which the disk with the configuration was
// rolled back. The keyring needs nothing here, because its readers merge all copies.
namespace predastore::procedures {

// The first of NewerFiles::others. The caller removes it after the configuration is written. Until
// then, its checksums distinguish a partial update from an operator's edits.
inline constexpr const char* kUpdateMark = ".predastore-updating";

struct NewerFiles {
  std::string config_text;
  // By name in the home directory. Write them in this order: a key precedes its certificate.
  std::map<std::string, std::string> others{};
};

// `text` with the drives of the newest saved configuration. Without a rollback, `text`.
Result<std::string> with_newest_drives(DriveSurvey& survey, std::string text,
                                       const node::Config& config);

// Also the settings, members and certificates, if the home directory is on a system disk and was
// not edited after its last save.
Result<NewerFiles> find_newer_files(DriveSurvey& survey, const std::string& text,
                                    const node::Config& config);

// Drives inside the home directory move with it.
bool is_in_home(const node::Config& config, const std::string& directory);

}  // namespace predastore::procedures
