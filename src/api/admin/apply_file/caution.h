#pragma once

#include <array>

#include "admin/apply_file/live_settings.h"

// Which changes can only withdraw access or stop a deletion. Pure. In doubt, the answer is no.
namespace predastore::admin {

// The settings of a lifecycle rule that decide which objects it deletes.
inline constexpr std::array<std::string_view, 3> kDeletingSettings{"filter", "expiry",
                                                                   "noncurrent"};
// Whether this setting of `rule` lets it delete no object that the setting of `other` spares.
bool deletes_no_more(std::string_view setting, const api::LifecycleRule& rule,
                     const api::LifecycleRule& other);

// Whether the policy `document` allows nothing that `other` does not. An empty one allows nothing.
bool allows_no_more(const std::string& document, const std::string& other);

// What a node applies without an earlier file: missing resources, missing rules that delete
// nothing, and the settings that withdraw access or stop a deletion.
SettingPaths find_cautious_edits(api::Manifest declared, const Fingerprints& settings,
                                 const LiveSettings& live);

}  // namespace predastore::admin
