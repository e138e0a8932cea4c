#include "cli/access/manifest_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "access/access_keys.h"
#include "access/policy/parse.h"
#include "access/rules/validation.h"
#include "admin/access/grants.h"
#include "admin/access/public_access.h"
#include "admin/buckets/bucket_update.h"
#include "admin/buckets/declared_storage.h"
#include "admin/buckets/trash_period.h"
#include "admin/targets/declared_notifications.h"
#include "base/parse.h"
#include "base/text.h"
#include "cli/access/inputs.h"
#include "config/config.h"
#include "config/toml.h"
#include "model/bucket_name.h"

namespace predastore::cli {
namespace {

namespace wire = admin::api;

constexpr std::size_t kEntriesMax = 1000;  // of a section or list
constexpr std::size_t kProblemsMax = 20;

// Typed access to one table. It reports wrong types, and keys that were never requested.
class ManifestTable {
 public:
  ManifestTable(const toml::table& table, const ManifestSources& sources, node::ConfigCheck& check)
      : table_(table), sources_(sources), check_(check) {}

  const ManifestSources& sources() const { return sources_; }
  bool has(std::string_view key) const { return table_.contains(key); }
  bool has_array(std::string_view key) const { return table_[key].is_array(); }
  bool has_tables(std::string_view key) const {
    return table_[key].is_table() || table_[key].is_array_of_tables();
  }
  std::size_t problem_count() const { return check_.problems.size(); }

  // At the key's value, or at the table if it has no such key.
  void report(std::string_view key, std::string message) {
    const toml::source_position at = (has(key) ? table_.get(key)->source() : table_.source()).begin;
    if (check_.problems.size() < kProblemsMax)
      check_.problems.push_back({at.line, at.column, std::move(message)});
  }
  template <class T>
  bool accept(std::string_view key, const Result<T>& result) {
    if (!result)
      report(key, fmt::format("{}{}{}", key, key.empty() ? "" : ": ", result.error().detail));
    return result.has_value();
  }

  std::optional<std::string> text(const char* key) {
    return exact<std::string>(key, "a string in quotes");
  }
  // The command line has on and off for the same settings.
  std::optional<bool> flag(const char* key) {
    const std::string word = table_[key].value_or(std::string{});
    if (word != "on" && word != "off") return boolean(key, "true or false");
    known_.emplace_back(key);
    return word == "on";
  }
  std::optional<bool> boolean(const char* key, const char* expected) {
    return exact<bool>(key, expected);
  }

  std::optional<std::uint64_t> amount(const char* key) {
    const toml::node* value = find(key);
    if (value == nullptr) return std::nullopt;
    const auto number = value->value_exact<std::int64_t>();
    const auto parsed =
        parse_size(number ? std::to_string(*number) : value->value_or(std::string{}));
    if (!parsed)
      report(key, fmt::format("{} must be a whole number, or a size such as \"10MiB\"", key));
    return parsed;
  }

  std::optional<std::vector<std::string>> list(const char* key) {
    const toml::node* value = find(key);
    if (value == nullptr) return std::nullopt;
    if (value->is_string()) return std::vector{value->as_string()->get()};
    const toml::array* array = value->as_array();
    if (array == nullptr || array->size() > kEntriesMax ||
        !(array->empty() || array->is_homogeneous(toml::node_type::string))) {
      report(key, fmt::format("{} must be a list of at most {} strings{}", key, kEntriesMax,
                              std::string_view{key} == "tags" ? R"(, such as ["a=b"])" : ""));
      return std::nullopt;
    }
    std::vector<std::string> items;
    for (const toml::node& item : *array) items.push_back(item.as_string()->get());
    return items;
  }

  std::optional<std::uint32_t> number(const char* key) {
    const toml::node* value = find(key);
    if (value == nullptr) return std::nullopt;
    const auto parsed = value->is_integer() ? value->value<std::uint32_t>() : std::nullopt;
    if (!parsed)
      report(key, fmt::format("{} must be a positive whole number{}", key,
                              value->is_string() ? ", without quotes" : ""));
    return parsed;
  }

  std::optional<std::vector<std::uint32_t>> numbers(const char* key) {
    const toml::node* value = find(key);
    if (value == nullptr) return std::nullopt;
    if (const toml::array* array = value->as_array()) {
      std::vector<std::uint32_t> items;
      for (const toml::node& item : *array) {
        if (item.is_integer()) items.push_back(item.value_or(0U));
      }
      if (items.size() == array->size()) return items;
    }
    report(key, fmt::format("{} must be a list of whole numbers", key));
    return std::nullopt;
  }

  // The value that the file or variable named by `key` contains.
  std::optional<std::string> loaded(const char* key, const ManifestSources::Load& load) {
    const auto name = text(key);
    if (!name) return std::nullopt;
    const auto content = load(*name);
    return accept(key, content) ? std::optional{*content} : std::nullopt;
  }

  // Reads the table [KEY], or the tables [[KEY]].
  template <class Settings>
  std::vector<Settings> tables(const char* key, Settings (*read)(ManifestTable&)) {
    std::vector<Settings> items;
    const auto add = [&](const toml::node& item) {
      ManifestTable entry{*item.as_table(), sources_, check_};
      items.push_back(read(entry));
      entry.reject_unknown_keys(false);
    };
    const toml::node* value = find(key);
    if (value == nullptr) return items;
    if (!has_tables(key)) {
      report(key, fmt::format("write it as a table [{}{}]", path_, key));
    } else if (const toml::array* array = value->as_array()) {
      for (const toml::node& item : *array) add(item);
    } else {
      add(*value);
    }
    return items;
  }

  // Reads the tables [KEY.NAME].
  template <class Settings>
  JsonMap<Settings> section(const char* key, Settings (*read)(ManifestTable&, const std::string&)) {
    JsonMap<Settings> entries;
    for_each_entry(key, [&](ManifestTable& entry, const std::string& name) {
      entries.emplace_back(name, read(entry, name));
    });
    return entries;
  }

  template <class Settings>
  std::optional<JsonMap<Settings>> optional_section(const char* key,
                                                    Settings (*read)(ManifestTable&,
                                                                     const std::string&)) {
    JsonMap<Settings> entries = section(key, read);
    return has(key) ? std::optional{std::move(entries)} : std::nullopt;
  }

  // An unquoted dot in the name of an entry turns the rest of the name into a nested table.
  void reject_unknown_keys(bool is_entry) {
    for (const auto& [key, value] : table_) {
      if (std::ranges::count(known_, key.str()) > 0) continue;
      std::string hint = fmt::format("Use one of: {}", fmt::join(known_, ", "));
      if (is_entry && value.is_table()) hint += ". Put a name that contains a dot in quotes";
      if (const auto meant = node::did_you_mean(key.str(), known_))
        hint = fmt::format("Did you mean \"{}\"?", *meant);
      report(key.str(), fmt::format("unknown key \"{}\". {}", key.str(), hint));
    }
  }

 private:
  const toml::node* find(const char* key) {
    known_.emplace_back(key);
    return table_.get(key);
  }

  template <class T>
  std::optional<T> exact(const char* key, const char* expected) {
    const toml::node* value = find(key);
    if (value == nullptr) return std::nullopt;
    if (!value->is<T>()) report(key, fmt::format("{} must be {}", key, expected));
    return value->value_exact<T>();
  }

  void for_each_entry(const char* key,
                      const std::function<void(ManifestTable&, const std::string&)>& visit) {
    const toml::node* value = find(key);
    if (value == nullptr) return;
    const toml::table* entries = value->as_table();
    if (entries == nullptr ||
        !(entries->empty() || entries->is_homogeneous(toml::node_type::table)))
      return report(key, fmt::format("write each entry as a table [{}{}.NAME]", path_, key));
    if (entries->size() > kEntriesMax)
      return report(key,
                    fmt::format("a file can declare at most {} {}. Split it", kEntriesMax, key));
    std::set<std::string> names;
    for (const auto& [name, settings] : *entries) {
      ManifestTable entry{*settings.as_table(), sources_, check_};
      entry.path_ = fmt::format("{}{}.{}.", path_, key, name.str());
      if (!names.insert(access::policy::fold_case(name.str())).second)
        entry.report("", fmt::format("\"{}\" differs from another name only in case", name.str()));
      visit(entry, std::string{name.str()});
      entry.reject_unknown_keys(true);
    }
  }

  const toml::table& table_;
  const ManifestSources& sources_;
  node::ConfigCheck& check_;
  std::vector<std::string> known_;
  std::string path_;  // empty, or with a final dot
};

// Only `policy = ""` removes a policy. An empty file is more likely a mistake.
std::optional<std::string> read_document(ManifestTable& table,
                                         const access::policy::ParseOptions& options) {
  auto document = table.text("policy");
  auto file = table.loaded("policy_file", table.sources().load_file);
  if (document && file) table.report("policy_file", "specify either policy or policy_file");
  if (file) table.accept("policy_file", access::policy::parse_policy(*file, options));
  if (document && !document->empty())
    table.accept("policy", access::policy::parse_policy(*document, options));
  return file ? file : document;
}

std::optional<std::string> read_permissions(ManifestTable& table) {
  auto document = read_document(table, {});
  const auto scopes = [&](const char* key) {
    return table.list(key).value_or(std::vector<std::string>{});
  };
  const admin::Grants grants{scopes("read"), scopes("write"), scopes("read_write"),
                             scopes("replicate")};
  if (!table.has("read") && !table.has("write") && !table.has("read_write") &&
      !table.has("replicate"))
    return document;
  if (document)
    table.report("", "a policy document excludes read, write, read_write and replicate");
  const auto generated = admin::policy_from_grants(grants);
  return table.accept("", generated) ? std::optional{*generated} : std::nullopt;
}

wire::PolicySettings read_policy(ManifestTable& table, const std::string& name) {
  table.accept("", access::NameRule{1, 128}.check("policy name", name));
  wire::PolicySettings managed{read_permissions(table).value_or("")};
  if (managed.policy.empty())
    table.report("", "a policy needs read, write, read_write, policy or policy_file");
  return managed;
}

wire::GroupSettings read_group(ManifestTable& table, const std::string& name) {
  table.accept("", access::NameRule{1, 128}.check("group name", name));
  return {read_permissions(table), table.list("policies"), table.text("sso_group")};
}

wire::UserSettings read_user(ManifestTable& table, const std::string& name) {
  table.accept("", access::NameRule{}.check("user name", name));
  return {{read_permissions(table), table.list("policies")},
          table.list("groups"),
          table.amount("requests_per_second"),
          table.amount("bytes_per_second")};
}

std::string read_secret(ManifestTable& table) {
  const std::array given{table.has("secret"), table.has("secret_file"), table.has("secret_env")};
  if (std::ranges::count(given, true) != 1)
    table.report("", "a key needs exactly one of secret_file, secret_env and secret");
  for (const auto& secret :
       {table.text("secret"), table.loaded("secret_file", table.sources().load_file),
        table.loaded("secret_env", table.sources().load_variable)}) {
    if (!secret) continue;
    if (secret->size() >= 8 && access::check_text("secret", *secret, 256)) return *secret;
    table.report("", "a secret key must be one line of 8 to 256 characters");
  }
  return {};
}

wire::ImportKey read_key(ManifestTable& table, const std::string& id) {
  if (!access::is_access_key_id(id))
    table.report("", "an access key id must have 3 to 128 characters of A-Z a-z 0-9 _ . @ + -");
  wire::ImportKey key;
  key.secret_access_key = read_secret(table);
  key.user = table.text("user");
  if (key.user) table.accept("user", access::NameRule{}.check("user name", *key.user));
  key.policy = read_permissions(table);
  key.enabled = table.flag("enabled");
  key.description = table.text("description");
  table.accept("", access::check_text("description", key.description.value_or(""), 256));
  // A key without a policy is unrestricted, which neither of these cases intends.
  if (key.policy == "" && !table.has("policy"))
    table.report("", "the key's permissions are empty. To block the key, set enabled = false");
  else if (!key.user && key.policy.value_or("").empty())
    table.report("", "a key needs a user, or permissions such as read_write = [\"BUCKET\"]");
  if (const auto expires = table.text("expires")) {
    const auto parsed = parse_expiry(*expires, std::nullopt);
    if (table.accept("expires", parsed)) key.expires_ms = *parsed;
  }
  return key;
}

// From NAME_file or NAME_env, or else `literal`.
std::optional<std::string> read_target_value(ManifestTable& table, const std::string& file_key,
                                             std::optional<std::string> literal = {}) {
  const auto read = [&](const std::string& key, const ManifestSources::Load& load) {
    const auto content = table.loaded(key.c_str(), load);
    if (!content) return;
    if (literal) table.report(key, fmt::format("{} conflicts with another setting", key));
    if (content->empty()) table.report(key, key + ": the file is empty");
    literal = strip(*content);
  };
  read(file_key, table.sources().load_file);
  read(file_key.substr(0, file_key.rfind('_')) + "_env", table.sources().load_variable);
  return literal;
}

wire::TargetSettings read_target(ManifestTable& table, const std::string& name) {
  const std::optional<bool> is_signed = table.flag("signed");
  wire::TargetSettings target;
  if (is_signed == false) target.signing_secret.emplace();
  target.url = read_target_value(table, "url_file", table.text("url"));
  target.format = table.text("format");
  target.accounts = table.list("accounts");
  target.user = read_target_value(table, "user_file", table.text("user"));
  target.password = read_target_value(table, "password_file");
  target.token = read_target_value(table, "token_file");
  target.signing_secret = read_target_value(table, "signing_secret_file", target.signing_secret);
  target.ca = read_target_value(table, "ca_file");
  target.client_cert = read_target_value(table, "client_cert_file");
  target.client_key = read_target_value(table, "client_key_file");
  target.concurrency = table.number("concurrency");
  target.timeout_seconds = table.number("timeout_seconds");
  target.batch = table.number("batch");
  target.skip_statuses = table.numbers("skip_statuses");
  if (is_signed == true && !target.signing_secret)
    table.report("signed", "specify signing_secret_file or signing_secret_env");
  table.accept("", admin::with_settings({.name = name}, target));
  return target;
}

wire::SsoSettings read_sso(ManifestTable& table) {
  if (!table.has("url") || !table.has("client_id"))
    table.report("", "[sso] needs url and client_id");
  return {
      .url = table.text("url"),
      .client_id = table.text("client_id"),
      .client_secret = read_target_value(table, "client_secret_file", table.text("client_secret")),
      .display_name = table.text("display_name"),
      .scopes = table.text("scopes"),
      .claim = table.text("claim"),
      .key_days = table.number("key_days")};
}

wire::NotificationRule read_notification(ManifestTable& table, const std::string& /*id*/) {
  return {table.text("target").value_or(""),
          table.list("events").value_or(std::vector<std::string>{}),
          table.text("prefix").value_or(""), table.text("suffix").value_or("")};
}

std::optional<JsonMap<wire::NotificationRule>> read_notifications(ManifestTable& table) {
  auto rules = table.optional_section("notifications", read_notification);
  if (rules) table.accept("notifications", admin::declared_rules(*rules, "", ""));
  return rules;
}

// An unset variable of a template must not extend a rule to the whole bucket.
std::optional<std::string> read_rule_prefix(ManifestTable& table) {
  auto prefix = table.text("prefix");
  if (prefix == "") table.report("prefix", "prefix is empty. Omit it to select all keys");
  return prefix;
}

std::optional<std::vector<std::string>> read_rule_tags(ManifestTable& table) {
  auto tags = table.list("tags");
  if (tags && tags->empty()) table.report("tags", "tags is empty. Omit it to ignore tags");
  return tags;
}

wire::LifecycleRule read_lifecycle_rule(ManifestTable& table, const std::string& /*id*/) {
  wire::LifecycleRule rule{.enabled = table.flag("enabled"),
                           .prefix = read_rule_prefix(table),
                           .tags = read_rule_tags(table),
                           .larger_than = table.amount("larger_than"),
                           .smaller_than = table.amount("smaller_than"),
                           .transitions = table.list("transitions"),
                           .expire_days = table.number("expire_days"),
                           .expire_date = table.text("expire_date"),
                           .expire_delete_markers = table.flag("expire_delete_markers"),
                           .noncurrent_transitions = table.list("noncurrent_transitions"),
                           .noncurrent_expire_days = table.number("noncurrent_expire_days"),
                           .keep_noncurrent = table.number("keep_noncurrent"),
                           .abort_upload_days = table.number("abort_upload_days")};
  const bool selects_all = table.flag("all_keys") == true;
  if (selects_all && has_key_filter(rule))
    table.report("all_keys", "all_keys excludes prefix and tags");
  lifecycle::Rule dated;
  table.accept("expire_date",
               admin::edit_rule(dated, wire::LifecycleRule{.expire_date = rule.expire_date}));
  if (!selects_all && !table.has("prefix") && !table.has("tags") && has_expiry(rule))
    table.report("",
                 "the rule would expire data anywhere in the bucket. Limit it with prefix or tags, "
                 "or confirm with all_keys = true");
  return rule;
}

wire::ReplicationRule read_replication_rule(ManifestTable& table, const std::string& /*id*/) {
  return {.enabled = table.flag("enabled"),
          .target = table.text("target"),
          .destination = table.text("destination"),
          .prefix = read_rule_prefix(table),
          .tags = read_rule_tags(table),
          .existing = table.flag("existing"),
          .deletes = table.flag("deletes"),
          .kms_objects = table.flag("kms_objects"),
          .storage_class = table.text("storage_class"),
          .kms_key = table.text("kms_key"),
          .priority = table.number("priority")};
}

wire::CorsRule read_cors_rule(ManifestTable& table) {
  const auto items = [&table](const char* key) {
    return table.list(key).value_or(std::vector<std::string>{});
  };
  return {items("origins"), items("methods"), items("headers"), items("expose_headers"),
          table.number("max_age_seconds")};
}

// A list of origins, or one table for each rule.
std::optional<std::vector<wire::CorsRule>> read_cors_rules(ManifestTable& table) {
  std::vector<wire::CorsRule> rules;
  if (table.has_tables("cors"))
    rules = table.tables("cors", read_cors_rule);
  else if (const auto origins = table.list("cors"); origins && !origins->empty())
    rules.push_back(admin::cors_rule_for(*origins));
  table.accept("cors", admin::encode_cors_rules(rules));
  return table.has("cors") ? std::optional{std::move(rules)} : std::nullopt;
}

// A single string is not a folder, because "false" would then publish one.
void read_public_access(ManifestTable& table, wire::BucketSettings& bucket) {
  if (!table.has_array("public")) {
    bucket.is_public = table.boolean("public", R"(true or false, or folders such as ["images/"])");
    return;
  }
  bucket.public_folders = table.list("public");
  if (bucket.public_folders)
    table.accept("public", admin::check_public_folders(*bucket.public_folders));
}

wire::BucketSettings read_bucket(ManifestTable& table, const std::string& name) {
  if (!is_bucket_name(name))
    table.report(
        "",
        fmt::format(
            "invalid bucket name \"{}\". Use 3 to 63 lowercase letters, digits, dots and hyphens",
            name));
  const std::size_t earlier_problems = table.problem_count();
  wire::BucketSettings bucket{
      std::nullopt,
      read_document(table, {.kind = access::policy::PolicyKind::bucket, .bucket = name}),
      read_notifications(table),
      table.text("keep_changes"),
      table.text("backlog_limit"),
      table.text("when_full"),
      table.flag("versioning"),
      table.flag("object_lock"),
      table.text("default_retention"),
      table.optional_section("lifecycle", read_lifecycle_rule),
      table.optional_section("replication", read_replication_rule),
      table.text("pool"),
      table.text("rs"),
      table.flag("force")};
  read_public_access(table, bucket);
  bucket.cors = read_cors_rules(table);
  bucket.quota = table.text("quota");
  wire::BucketSettings only_quota;
  only_quota.quota = bucket.quota;
  table.accept("quota", admin::parse_bucket_limits(name, only_quota));
  bucket.compression = table.text("compression");
  bucket.keep_deleted = table.text("keep_deleted");
  if (bucket.keep_deleted)
    table.accept("keep_deleted", admin::parse_trash_period(*bucket.keep_deleted));
  if (table.problem_count() > earlier_problems) return bucket;  // others could be their consequence
  table.accept("", admin::parse_bucket_limits(name, bucket));
  table.accept("", admin::parse_bucket_storage(name, bucket));
  table.accept("", admin::BucketUpdate{BucketRecord{}}.declare(bucket));
  table.accept("", admin::declared_feed_settings(bucket));
  return bucket;
}

wire::SetStorageClass read_class(ManifestTable& table, const std::string& name) {
  wire::SetStorageClass settings{table.text("rs"), table.text("compression"), table.text("pool"),
                                 table.flag("force")};
  table.accept("", admin::parse_class_change(name, settings));
  return settings;
}

wire::PoolRequest read_pool(ManifestTable& table, const std::string& name) {
  const std::optional<bool> takes_new_buckets = table.flag("new_buckets");
  if (takes_new_buckets == false)
    table.report("new_buckets", "set new_buckets = true for another pool instead");
  wire::PoolRequest settings{table.text("overflow"), takes_new_buckets == true,
                             table.flag("force") == true};
  table.accept("", admin::parse_pool_change(name, settings));
  return settings;
}

toml::table parse_manifest_syntax(std::string_view text, node::ConfigCheck& check) {
  node::TomlDocument document = node::parse_toml(text);
  if (document.error.empty()) return std::move(document.root);
  std::string_view line;
  for (std::size_t number = 0; number < document.at.line; ++number) line = take_until(text, '\n');
  // The parser's message can quote the value.
  for (const char* word : {"secret", "password", "token", "url"}) {
    if (line.find(word) != std::string_view::npos)
      document.error = "invalid TOML. Check the quotes, and that the key is not repeated";
  }
  check.problems.push_back({document.at.line, document.at.column, document.error});
  return {};
}

}  // namespace

Result<wire::Manifest> parse_manifest(std::string_view text, const std::string& path,
                                      const ManifestSources& sources) {
  node::ConfigCheck check;
  const toml::table document = parse_manifest_syntax(text, check);
  ManifestTable root{document, sources, check};
  wire::Manifest manifest{.policies = root.section("policies", read_policy),
                          .groups = root.section("groups", read_group),
                          .users = root.section("users", read_user),
                          .keys = root.section("keys", read_key),
                          .buckets = root.section("buckets", read_bucket)};
  if (auto targets = root.section("targets", read_target); !targets.empty())
    manifest.targets = std::move(targets);
  manifest.classes = root.optional_section("classes", read_class);
  manifest.pools = root.optional_section("pools", read_pool);
  for (wire::SsoSettings& sso : root.tables("sso", read_sso)) {
    if (manifest.sso) root.report("sso", "a cluster has only one provider. Write it as [sso]");
    manifest.sso = std::move(sso);
  }
  root.reject_unknown_keys(false);
  if (check.problems.empty() && encode_json(manifest).size() > wire::kManifestMaxBytes)
    root.report("", fmt::format("the file exceeds {} MiB with its policy files and the policies "
                                "generated from its lists of permissions. Split it, or share a "
                                "policy among several users",
                                wire::kManifestMaxBytes >> 20));
  if (check.problems.empty()) return manifest;
  std::ranges::stable_sort(check.problems, {}, &node::ConfigProblem::line);
  return make_error(ErrorCode::InvalidArgument, check.report(path));
}

Result<wire::Manifest> load_manifest(const std::string& path, Variables& variables,
                                     const ManifestSources::Load& load_file) {
  PREDA_TRY(const std::string text, load_file(path));
  const std::filesystem::path directory = std::filesystem::path{path}.parent_path();
  const ManifestSources sources{
      [&](const std::string& name) { return load_file((directory / name).string()); },
      [&](const std::string& name) { return load_secret_variable(variables, name); }};
  return parse_manifest(text, path, sources);
}

}  // namespace predastore::cli
