#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json/codec.h"
#include "config/shared_settings.h"
#include "meta/settings.h"

namespace predastore::features {

struct SettingEntry {
  std::string key{};
  node::SettingValue value{};
  std::vector<std::string> nodes{};  // whose configurations have it; none: from `cluster set`
  friend bool operator==(const SettingEntry&, const SettingEntry&) = default;
};
BOOST_DESCRIBE_STRUCT(SettingEntry, (), (key, value, nodes))

struct ResolvedSetting {
  enum class Origin : std::uint8_t { built_in, command, configuration, removed_node };
  node::SettingValue value{};
  Origin origin = Origin::built_in;
  std::string supplier{};  // the node that has configured it
};

// The replicated record of the shared settings, and the rule that gives each node its values:
//   1. its own configuration,
//   2. `cluster set`,
//   3. the configuration of the oldest node that was a member before it joined, removed nodes last,
//   4. the default.
// Founders are equally old, so creating the record in an upgrade changes no node's values.
// Nodes are named by meta::settings::id_of().
struct SettingsRecord {
  std::vector<std::string> founders{};  // the members when the record was created
  std::vector<std::string> joined{};    // in the order of their first start
  std::vector<std::string> removed{};   // those of the above that have left, but still have entries
  std::vector<SettingEntry> entries{};

  // An unknown node is treated as one that joins now.
  ResolvedSetting resolve(const std::string& key, std::string_view id = {}) const;
  node::SharedSettings values_of(std::string_view id) const;

  // Replaces all that the node has published before.
  void publish(const std::string& id, const node::SharedSettings& configured);
  // Keeps the values that a member or a joining node inherits: replacing the first machine must not
  // end the audit log. Drops the others, so that they cannot come into effect later.
  void remove_node(const std::string& id);
  // Also drops the values of removed nodes, whose files can no longer be edited.
  void set(const std::string& key, std::optional<node::SettingValue> value);

  std::string encode() const;
  static std::optional<SettingsRecord> decode(std::string_view text);
  friend bool operator==(const SettingsRecord&, const SettingsRecord&) = default;
};
BOOST_DESCRIBE_STRUCT(SettingsRecord, (), (founders, joined, removed, entries))

inline constexpr meta::Setting<SettingsRecord> kSettingsRecord{
    meta::settings::kGatewaySettingsName};

}  // namespace predastore::features
