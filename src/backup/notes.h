#pragma once

#include <string>
#include <vector>

#include "env/clock.h"
#include "meta/settings_service.h"

namespace predastore::backup {

// What people should know of a restore of the metadata; for `status`. Empty when there was none.
Task<std::vector<std::string>> restore_notes(meta::SettingsService* meta, Instant deadline);

}  // namespace predastore::backup
