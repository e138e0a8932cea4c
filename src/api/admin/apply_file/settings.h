#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "admin/api/access.h"

// Splits a manifest into the settings that an edit can change independently. Pure. The paths and
// hashes are stored: docs/internals/formats/apply_history.md.
namespace predastore::admin {

// SECTION/NAME/SETTING/ITEM. Without a setting, the path stands for the entry itself. An item is a
// rule, or a member of a list.
struct SettingPath {
  std::string section{};
  std::string name{};
  std::string setting{};
  std::string item{};

  static SettingPath parse(std::string_view text);
  std::string text() const;
  std::string entry() const { return SettingPath{section, name}.text(); }
  const char* kind() const;  // as in api::AppliedChange
};

using SettingPaths = std::set<std::string>;
using Fingerprints = std::map<std::string, std::string>;  // a hash of each value, by path

Fingerprints fingerprints_of(api::Manifest manifest);
std::string digest_of(const Fingerprints& settings);

// Clears the other settings of an entry of the section `kind`, or of a rule of that kind.
using SettingFilter = std::function<bool(std::string_view setting)>;
void keep_settings(std::string_view kind, const JsonType& type, void* entry,
                   const SettingFilter& keeps);
template <class Entry>
void keep_settings(std::string_view kind, Entry& entry, const SettingFilter& keeps) {
  keep_settings(kind, JsonTypeOf<Entry>::kType, &entry, keeps);
}

// Removes the entries for which `keeps(SettingPath, entry&)` is false. It may change the others.
template <class Keeps>
void filter_entries(api::Manifest& manifest, Keeps keeps) {
  const auto filter = [&keeps](const char* section, auto& entries) {
    std::remove_cvref_t<decltype(entries)> kept;
    for (auto& entry : entries) {
      if (keeps(SettingPath{section, entry.first}, entry.second)) kept.push_back(std::move(entry));
    }
    entries = std::move(kept);
  };
  const auto filter_optional = [&filter](const char* section, auto& entries) {
    if (!entries) return;
    filter(section, *entries);
    if (entries->empty()) entries.reset();
  };
  filter("policies", manifest.policies);
  filter("groups", manifest.groups);
  filter("users", manifest.users);
  filter("keys", manifest.keys);
  filter("buckets", manifest.buckets);
  filter_optional("targets", manifest.targets);
  filter_optional("classes", manifest.classes);
  filter_optional("pools", manifest.pools);
  if (manifest.sso && !keeps(SettingPath{"sso"}, *manifest.sso)) manifest.sso.reset();
}

// Null if the JsonMap has no such entry.
auto* find_entry(auto& entries, const std::string& name) {
  const auto found =
      std::ranges::find_if(entries, [&name](const auto& each) { return each.first == name; });
  return found == entries.end() ? nullptr : &found->second;
}

}  // namespace predastore::admin
