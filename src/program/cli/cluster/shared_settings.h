#pragma once

#include <map>
#include <string>
#include <vector>

#include "admin/api/shared_settings.h"
#include "cli/cluster/admin_call.h"
#include "cli/command.h"

// The part of `cluster set` and `cluster show` for the settings that nodes inherit.
namespace predastore::cli {

struct SharedSettingOptions {
  std::map<std::string, std::string> values;  // by key; empty if the option is absent
  std::string token_file;
  std::vector<std::string> unset;
};

const SharedSettingOptions& add_shared_setting_options(Command& set);
Result<api::SetSharedSettings> shared_settings_request(const SharedSettingOptions& options);
// Warns about nodes whose configurations override the change.
Reply<api::SharedSettingList> set_shared_settings(const ClusterChoice& cluster,
                                                  const api::SetSharedSettings& request);
void print_shared_settings(const api::SharedSettingList& list);

}  // namespace predastore::cli
