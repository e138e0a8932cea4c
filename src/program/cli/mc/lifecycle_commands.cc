#include <array>

#include "base/parse.h"
#include "base/text.h"
#include "cli/mc/session.h"
#include "digest/hash.h"

namespace predastore::cli::mc {
namespace {

constexpr const char* kLifecycleRoot = "LifecycleConfiguration";

// As in MinIO's client, the case of a name does not matter. An unknown name is kept, so that the
// server rejects it: without a misspelled filter, a rule would expire the whole bucket.
std::string lifecycle_element(std::string_view field) {
  const std::string lower = http::to_lower(field);
  if (lower == "rules") return "Rule";
  if (lower == "tags") return "Tag";
  for (const char* const name : {"ID", "Status", "Filter", "Prefix", "And", "Tag", "Key", "Value",
                                 "Expiration", "Days", "Date"}) {
    if (lower == http::to_lower(name)) return name;
  }
  return std::string{field};
}

void append_json(pugi::xml_node parent, const std::string& name, const json::value& value) {
  if (value.is_array()) {
    for (const json::value& item : value.get_array()) append_json(parent, name, item);
  } else if (value.is_object()) {
    pugi::xml_node node = parent.append_child(name.c_str());
    for (const auto& field : value.get_object())
      append_json(node, lifecycle_element(field.key()), field.value());
    if (name == "Rule" && node.child("Filter").empty() && node.child("Prefix").empty())
      node.append_child("Filter");
  } else if (!value.is_null()) {
    const std::string text =
        value.is_string() ? std::string{value.get_string()} : json::serialize(value);
    parent.append_child(name.c_str()).text().set(text.c_str());
  }
}

json::value lifecycle_json(pugi::xml_node node) {
  const std::string_view name = node.name();
  if (list_contains("ID Status Prefix Key Value Date StorageClass", ' ', name))
    return node.child_value();
  if (name == "ExpiredObjectDeleteMarker") return node.text().as_bool();
  if (is_digits(node.child_value())) return node.text().as_ullong();
  json::object fields;
  for (const pugi::xml_node child : node.children()) {
    const std::string field = child.name();
    const bool is_list = field == "Rule" || (field == "Tag" && name == "And");
    json::value& slot = fields[is_list ? field + 's' : field];
    if (is_list || !node.child(child.name()).next_sibling(child.name()).empty())
      (slot.is_array() ? slot.get_array() : slot.emplace_array()).push_back(lifecycle_json(child));
    else
      slot = lifecycle_json(child);
  }
  return fields;
}

Result<json::object> rule_filter(const Session& session, const Remote& target) {
  json::object terms;
  // Older clients took the prefix from the path.
  const std::string prefix = session.has("prefix") ? session.flag("prefix") : target.key;
  if (!prefix.empty()) terms["Prefix"] = prefix;
  for (const auto& [flag, name] :
       {std::pair{"size-gt", "ObjectSizeGreaterThan"}, {"size-lt", "ObjectSizeLessThan"}}) {
    if (!session.has(flag)) continue;
    const auto bytes = parse_byte_count(session.flag(flag));
    if (!bytes) return invalid(fmt::format("--{} must be a size such as 10MiB", flag));
    terms[name] = *bytes;
  }
  json::array tags;
  for (const auto& [key, value] : parse_tags(session.flag("tags")))
    tags.emplace_back(json::object{{"Key", key}, {"Value", value}});
  const bool needs_and = terms.size() + tags.size() > 1;
  terms["Tags"] = tags;
  return needs_and ? json::object{{"And", terms}} : terms;
}

Result<json::object> rule_of_flags(const Session& session, const Remote& target) {
  json::object rule;
  rule["Status"] = session.has("disable") ? "Disabled" : "Enabled";
  PREDA_TRY(rule["Filter"], rule_filter(session, target));
  const auto set = [&](const char* flag, const char* action, const char* name,
                       const char* suffix = "") {
    if (session.has(flag))
      rule.emplace(action, json::object{}).first->value().get_object()[name] =
          session.flag(flag) + suffix;
  };
  set("expire-days", "Expiration", "Days");
  set("expiry-date", "Expiration", "Date", "T00:00:00Z");
  set("expire-delete-marker", "Expiration", "ExpiredObjectDeleteMarker",
      session.flag("expire-delete-marker").empty() ? "true" : "");
  set("noncurrent-expire-days", "NoncurrentVersionExpiration", "NoncurrentDays");
  set("noncurrent-expire-newer", "NoncurrentVersionExpiration", "NewerNoncurrentVersions");
  set("transition-days", "Transition", "Days");
  set("transition-tier", "Transition", "StorageClass");
  set("noncurrent-transition-days", "NoncurrentVersionTransition", "NoncurrentDays");
  set("noncurrent-transition-tier", "NoncurrentVersionTransition", "StorageClass");
  // S3 needs a number of days, of at least one.
  if (json::value* const noncurrent = rule.if_contains("NoncurrentVersionExpiration"))
    noncurrent->get_object().emplace("NoncurrentDays", 1);
  // A script that runs at every start must not add the rule again.
  const std::string hash = to_hex(as_bytes(digest::sha256(json::serialize(rule))));
  rule["ID"] = session.has("id") ? session.flag("id") : hash.substr(0, 20);
  return rule;
}

Result<pugi::xml_document> fetch_lifecycle(Session& session, const Remote& target, bool is_needed) {
  return session.fetch_xml(*target.client, target.on_bucket("GET", "lifecycle"), kLifecycleRoot,
                           is_needed ? "" : "NoSuchLifecycleConfiguration");
}

Result<void> put_lifecycle(Session& session, const Remote& target, pugi::xml_node root) {
  PREDA_CHECK(
      session.send(*target.client, root.child("Rule").empty()
                                       ? target.on_bucket("DELETE", "lifecycle")
                                       : target.on_bucket("PUT", "lifecycle", xml_text(root))));
  return {};
}

bool erase_rule(pugi::xml_node root, const std::string& id) {
  return root.remove_child(
      root.find_child([&id](pugi::xml_node rule) { return id == rule.child_value("ID"); }));
}

Result<void> add_lifecycle_rule(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_TRY(const json::object rule, rule_of_flags(session, target));
  PREDA_TRY(const auto stored, fetch_lifecycle(session, target, false));
  const std::string id = text_at(rule, "ID");
  erase_rule(stored.document_element(), id);
  append_json(stored.document_element(), "Rule", rule);
  PREDA_CHECK(put_lifecycle(session, target, stored.document_element()));
  return session.print_line({{"id", id}}, "Lifecycle configuration rule added with ID `{}` to {}.",
                            id, session.arguments[0]);
}

Result<void> remove_lifecycle_rules(Session& session) {
  if (session.has("id") == (session.has("all") && session.has("force")))
    return invalid("specify either --id, or --all and --force");
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments[0]));
  PREDA_TRY(const auto stored, fetch_lifecycle(session, target, false));
  if (!session.has("id"))
    stored.document_element().remove_children();
  else if (!erase_rule(stored.document_element(), session.flag("id")))
    return invalid("the bucket has no rule with this id");
  PREDA_CHECK(put_lifecycle(session, target, stored.document_element()));
  return session.print_line({}, "Rules for `{}` removed.", session.arguments[0]);
}

Result<void> show_lifecycle(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_TRY(const auto stored, fetch_lifecycle(session, target, true));
  const json::value all = lifecycle_json(stored.document_element());
  std::vector<std::string> lines;
  for (const json::value& item : items_at(all, session.verb == "export" ? "" : "/Rules"))
    lines.push_back(printable_json(json::serialize(item)));
  return session.print(lines, {{"target", session.arguments[0]}, {"config", all}});
}

Result<void> import_lifecycle(Session& session) {
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments[0]));
  PREDA_TRY(const std::string text, load_input("-"));
  PREDA_TRY(const std::string document, lifecycle_from_json(text));
  PREDA_CHECK(session.send(*target.client, target.on_bucket("PUT", "lifecycle", document)));
  return session.print_line({}, "Lifecycle configuration imported successfully to `{}`.",
                            session.arguments[0]);
}

}  // namespace

Result<std::string> lifecycle_from_json(std::string_view text) {
  PREDA_TRY(const json::object rules, parse_object(text, "the lifecycle configuration"));
  // A NUL would end a prefix early, and so widen its rule.
  if (text.find("\\u0000") != std::string_view::npos) return invalid("a rule contains a NUL");
  pugi::xml_document document;
  append_json(document.root(), kLifecycleRoot, rules);
  return xml_text(document.first_child());
}

std::span<const CommandRow> lifecycle_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"ilm rule add,ilm add", "ALIAS/BUCKET", add_lifecycle_rule,
       "id disable prefix tags size-lt size-gt expire-days expiry-date expire-delete-marker "
       "noncurrent-expire-days noncurrent-expire-newer transition-days transition-tier "
       "noncurrent-transition-days noncurrent-transition-tier"},
      {"ilm rule rm,ilm rule remove,ilm rm,ilm remove", "ALIAS/BUCKET", remove_lifecycle_rules,
       "id all force"},
      {"ilm rule ls,ilm rule list,ilm ls,ilm list", "ALIAS/BUCKET", show_lifecycle},
      {"ilm rule export,ilm export", "ALIAS/BUCKET", show_lifecycle},
      {"ilm rule import,ilm import", "ALIAS/BUCKET", import_lifecycle},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
