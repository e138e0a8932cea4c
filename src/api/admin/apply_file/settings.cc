#include "admin/apply_file/settings.h"

#include <fmt/format.h>

#include <array>

#include "base/parse.h"
#include "base/text.h"
#include "digest/hash.h"

namespace predastore::admin {
namespace {

constexpr std::size_t kFingerprintDigits = 20;

// Fields that are valid only together form one setting. Credentials belong to their host.
struct FieldGroup {
  std::string_view kind;
  std::string_view setting;
  std::string_view fields;
};
constexpr std::array kFieldGroups{
    FieldGroup{"buckets", "public", "is_public public_folders"},
    FieldGroup{"keys", "secret", "secret_access_key"},
    FieldGroup{"targets", "connection",
               "url user password token signing_secret ca client_cert client_key"},
    FieldGroup{"sso", "connection", "url client_id client_secret"},
    FieldGroup{"lifecycle", "filter", "prefix tags larger_than smaller_than"},
    FieldGroup{"lifecycle", "expiry", "expire_days expire_date expire_delete_markers"},
    FieldGroup{"lifecycle", "noncurrent", "noncurrent_expire_days keep_noncurrent"}};

// Empty for `force`, which only confirms other settings.
std::string_view setting_of_field(std::string_view kind, const JsonType::Field& field) {
  const std::string_view name = field.name;
  for (const FieldGroup& group : kFieldGroups) {
    for (std::string_view rest = group.fields; group.kind == kind && !rest.empty();) {
      if (take_until(rest, ' ') == name) return group.setting;
    }
  }
  return name == "force" ? std::string_view{} : name;
}

std::string short_hash(std::string_view text) {
  return to_hex(as_bytes(digest::sha256(text))).substr(0, kFingerprintDigits);
}

// A field with its default value is left out, so a later release can add fields.
std::map<std::string, std::string> setting_texts(std::string_view kind, const JsonType& type,
                                                 void* entry) {
  std::map<std::string, std::string> texts;
  for (const JsonType::Field& field : type.fields) {
    const std::string setting{setting_of_field(kind, field)};
    const void* value = field.locate(entry);
    const bool is_optional = field.type->kind == JsonType::Kind::optional;
    if (setting.empty() || (is_optional && field.type->size(value) == 0)) continue;
    const std::string text = is_optional ? json_detail::encode(*field.type->item_type,
                                                               field.type->item(value, 0).value, {})
                                         : json_detail::encode(*field.type, value, {});
    if (is_optional || (text != "false" && text != "\"\""))
      texts[setting] += fmt::format("{}={}\n", field.name, text);
  }
  return texts;
}

class Fingerprinter {
 public:
  explicit Fingerprinter(Fingerprints& found) : found_(found) {}

  template <class Entry>
  bool operator()(const SettingPath& at, Entry& entry) {
    add(at, {});
    for (const auto& [setting, text] : setting_texts(at.section, JsonTypeOf<Entry>::kType, &entry))
      add({at.section, at.name, setting}, text);
    if constexpr (requires { entry.policies; }) add_items(at, "policies", entry.policies);
    if constexpr (requires { entry.groups; }) add_items(at, "groups", entry.groups);
    if constexpr (std::is_same_v<Entry, api::BucketSettings>) {
      add_items(at, "lifecycle", entry.lifecycle);
      add_items(at, "replication", entry.replication);
      add_items(at, "notifications", entry.notifications);
    }
    return false;
  }

 private:
  void add(const SettingPath& path, std::string_view value) {
    const std::string text = path.text();
    found_[text] = short_hash(fmt::format("{}\n{}", text, value));
  }

  // The collection's own value says only whether it is empty.
  void add_items(SettingPath at, const char* setting, auto& items) {
    if (!items) return;
    at.setting = setting;
    add(at, items->empty() ? "none" : "some");
    for (auto& item : *items) add_item(at, item);
  }

  void add_item(const SettingPath& at, std::string& name) {
    add({at.section, at.name, at.setting, name}, {});
  }

  void add_item(const SettingPath& at, std::pair<std::string, api::NotificationRule>& rule) {
    add({at.section, at.name, at.setting, rule.first}, encode_json(rule.second));
  }

  template <class Rule>
  void add_item(const SettingPath& at, std::pair<std::string, Rule>& rule) {
    add_item(at, rule.first);
    for (const auto& [part, text] :
         setting_texts(at.setting, JsonTypeOf<Rule>::kType, &rule.second))
      add({at.section, at.name, at.setting + '.' + part, rule.first}, text);
  }

  Fingerprints& found_;
};

}  // namespace

SettingPath SettingPath::parse(std::string_view text) {
  SettingPath path;
  path.section = take_until(text, '/');
  path.name = take_until(text, '/');
  path.setting = take_until(text, '/');
  path.item = text;
  return path;
}

std::string SettingPath::text() const {
  return fmt::format("{}/{}/{}/{}", section, name, setting, item);
}

const char* SettingPath::kind() const {
  if (section == "policies") return "policy";
  for (const char* singular : {"bucket", "class", "group", "key", "pool", "target", "user"}) {
    if (section.starts_with(singular)) return singular;
  }
  return "sso";
}

Fingerprints fingerprints_of(api::Manifest manifest) {
  Fingerprints found;
  filter_entries(manifest, Fingerprinter{found});
  return found;
}

std::string digest_of(const Fingerprints& settings) {
  std::string hashes;
  for (const auto& setting : settings) hashes += setting.second;
  return short_hash(hashes);
}

void keep_settings(std::string_view kind, const JsonType& type, void* entry,
                   const SettingFilter& keeps) {
  for (const JsonType::Field& field : type.fields) {
    const std::string_view setting = setting_of_field(kind, field);
    if (setting.empty() || keeps(setting)) continue;
    void* value = field.locate(entry);
    if (field.type->kind == JsonType::Kind::optional)
      field.type->remove_last(value);
    else if (field.type->kind == JsonType::Kind::boolean)
      *static_cast<bool*>(value) = false;
    else if (field.type->kind == JsonType::Kind::string)
      static_cast<std::string*>(value)->clear();
  }
}

}  // namespace predastore::admin
