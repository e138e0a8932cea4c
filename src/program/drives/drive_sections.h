#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"

// Changes of the [[drive]] sections of a configuration file. Everything else in it stays, and so do
// all comments. `text` is that of `config`, which was made of it. InvalidArgument: the text is
// written in a way that this does not understand, or the result would be no good configuration.
namespace predastore::drives {

// Each drive gets a section of its own where the file only counts them (storage.drives). The others
// do this first.
Result<std::string> with_sections(std::string text, const node::Config& config);

Result<std::string> with_drive(std::string text, const node::Config& config,
                               const std::string& path, std::uint64_t capacity_bytes,
                               std::optional<Pool> pool = std::nullopt);
// Drives are named by their directories as `config` has them. NotFound.
// The first sets or removes `drain = true`, which it marks as a removal.
Result<std::string> with_drain(std::string text, const node::Config& config,
                               const std::string& directory, bool drains);
Result<std::string> without_drive(std::string text, const node::Config& config,
                                  const std::string& directory);
// False for a drive that an operator drains: the server must not release it.
bool is_marked_for_removal(const std::string& text, const node::Config& config,
                           const std::string& place);
// `moves` maps directories of `config` to their new paths. Drives may exchange their paths.
Result<std::string> with_moved_drives(std::string text, const node::Config& config,
                                      const std::map<std::string, std::string>& moves);
// Replaces all drives.
Result<std::string> with_only_drives(std::string text, const node::Config& config,
                                     const std::vector<node::DriveEntry>& drives);

}  // namespace predastore::drives
