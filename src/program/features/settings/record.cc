#include "features/settings/record.h"

#include <algorithm>
#include <utility>

namespace predastore::features {
namespace {

bool lists_node(const std::vector<std::string>& ids, std::string_view id) {
  return std::ranges::find(ids, id) != ids.end();
}

// Takes the node out of the selected entries, and drops those that only it had.
void withdraw_node(std::vector<SettingEntry>& entries, const std::string& id, const auto& selects) {
  for (auto entry = entries.begin(); entry != entries.end();) {
    const bool was_last =
        selects(*entry) && std::erase(entry->nodes, id) > 0 && entry->nodes.empty();
    entry = was_last ? entries.erase(entry) : entry + 1;
  }
}

// In the order of precedence.
std::vector<std::string> suppliers_of(const SettingsRecord& record, std::string_view id) {
  if (lists_node(record.founders, id)) return {};
  std::vector<std::string> older = record.founders;
  older.insert(older.end(), record.joined.begin(), std::ranges::find(record.joined, id));
  std::ranges::stable_partition(
      older, [&](const std::string& each) { return !lists_node(record.removed, each); });
  return older;
}

}  // namespace

ResolvedSetting SettingsRecord::resolve(const std::string& key, std::string_view id) const {
  using enum ResolvedSetting::Origin;
  for (const SettingEntry& entry : entries) {
    if (entry.key == key && lists_node(entry.nodes, id))
      return {entry.value, configuration, std::string{id}};
  }
  for (const SettingEntry& entry : entries) {
    if (entry.key == key && entry.nodes.empty()) return {entry.value, command};
  }
  for (const std::string& supplier : suppliers_of(*this, id)) {
    for (const SettingEntry& entry : entries) {
      if (entry.key == key && lists_node(entry.nodes, supplier))
        return {entry.value, lists_node(removed, supplier) ? removed_node : configuration,
                supplier};
    }
  }
  return {node::default_shared_settings()[key]};
}

node::SharedSettings SettingsRecord::values_of(std::string_view id) const {
  node::SharedSettings values = node::default_shared_settings();
  for (auto& [key, value] : values) value = resolve(key, id).value;
  return values;
}

void SettingsRecord::publish(const std::string& id, const node::SharedSettings& configured) {
  if (!lists_node(founders, id) && !lists_node(joined, id)) joined.push_back(id);
  withdraw_node(entries, id, [&](const SettingEntry& entry) {
    return !configured.contains(entry.key) || configured.at(entry.key) != entry.value;
  });
  for (const auto& setting : configured) {
    const auto same = std::ranges::find_if(entries, [&](const SettingEntry& entry) {
      return entry.key == setting.first && entry.value == setting.second && !entry.nodes.empty();
    });
    if (same == entries.end())
      entries.push_back({setting.first, setting.second, {id}});
    else if (!lists_node(same->nodes, id))
      same->nodes.push_back(id);
  }
}

void SettingsRecord::remove_node(const std::string& id) {
  if (!lists_node(removed, id)) removed.push_back(id);
  withdraw_node(entries, id, [&](const SettingEntry& entry) {
    const auto inherits = [&](const std::string& heir) {
      return !lists_node(removed, heir) && resolve(entry.key, heir).supplier == id;
    };
    return !inherits({}) && std::ranges::none_of(joined, inherits);
  });
  const auto has_node = [&](const SettingEntry& entry) { return lists_node(entry.nodes, id); };
  if (std::ranges::any_of(entries, has_node)) return;
  for (auto* const ids : {&founders, &joined, &removed}) std::erase(*ids, id);
}

void SettingsRecord::set(const std::string& key, std::optional<node::SettingValue> value) {
  const auto has_key = [&](const SettingEntry& entry) { return entry.key == key; };
  for (const std::string& id : removed) withdraw_node(entries, id, has_key);
  std::erase_if(entries, [&](const auto& entry) { return has_key(entry) && entry.nodes.empty(); });
  if (value) entries.push_back({key, *std::move(value)});
}

std::string SettingsRecord::encode() const { return encode_json(*this); }

std::optional<SettingsRecord> SettingsRecord::decode(std::string_view text) {
  SettingsRecord record;
  if (!decode_json(text, record)) return std::nullopt;
  return record;
}

}  // namespace predastore::features
