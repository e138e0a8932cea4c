#include <fmt/ranges.h>

#include <array>
#include <filesystem>
#include <set>

#include "base/parse.h"
#include "cli/mc/session.h"
#include "env/open_path.h"
#include "s3wire/tagging.h"

namespace predastore::cli::mc {
namespace {

// An empty document removes the setting.
Result<void> put_setting(Session& session, const Remote& target, const char* name,
                         std::string document) {
  const char* const method = document.empty() ? "DELETE" : "PUT";
  PREDA_CHECK(session.send(*target.client, target.on_bucket(method, name, std::move(document))));
  return {};
}

Result<pugi::xml_document> fetch_setting(Session& session, const char* name, const char* root,
                                         std::string_view absent = {}) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  return session.fetch_xml(*target.client, target.on_bucket("GET", name), root, absent);
}

Result<void> put_versioning(Session& session, const Remote& target, const char* status) {
  return put_setting(
      session, target, "versioning",
      fmt::format("<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
                  status));
}

// In a server's volume, the directory becomes a bucket.
Result<void> make_local_bucket(const Session& session, const std::string& path) {
  if (session.has("with-lock") || session.has("with-versioning"))
    return invalid(path + " is a local path, which has neither versions nor locks. Use an alias");
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error) return error_of(error.value(), "cannot create " + path);
  return {};
}

// Scripts seed a bucket only if this succeeds, but CreateBucket also succeeds for an existing one.
Result<void> make_remote_bucket(Session& session, const std::string& path) {
  PREDA_TRY(Remote target, session.bucket(path));
  PREDA_TRY(const auto found,
            session.send(*target.client, target.on_bucket("HEAD"), "400 403 404"));
  if (!found.is_success()) {
    s3client::Request request = target.on_bucket("PUT");
    if (session.has("with-lock")) request.headers["x-amz-bucket-object-lock-enabled"] = "true";
    PREDA_CHECK(session.send(*target.client, request, "BucketAlreadyOwnedByYou"));
  } else if (target.key.empty() && !session.has("ignore-existing")) {
    return invalid(
        fmt::format("cannot create bucket `{}`: it already exists, and you already own it", path));
  }
  if (!target.key.empty()) {
    if (!target.key.ends_with('/')) target.key += '/';
    PREDA_CHECK(session.send(*target.client, target.on_object("PUT")));
  }
  if (session.has("with-versioning")) {
    PREDA_CHECK(put_versioning(session, target, "Enabled"));
  }
  return {};
}

Result<void> make_bucket(Session& session, const std::string& path) {
  PREDA_TRY(const Remote target, session.locate_new(path));
  PREDA_CHECK(target.client == nullptr ? make_local_bucket(session, path)
                                       : make_remote_bucket(session, path));
  return session.print_line({{"bucket", path}}, "Bucket created successfully `{}`.", path);
}

Result<void> print_versioning(Session& session, const std::string& status) {
  const std::string& path = session.arguments[0];
  json::object fields{{"url", path}};
  fields["versioning"].emplace_object()["status"] = status;
  if (status.empty()) return session.print_line(fields, "{} is un-versioned", path);
  return session.print_line(fields, "{} versioning is {}", path, http::to_lower(status));
}

Result<void> set_versioning(Session& session) {
  const char* const status = session.verb == "enable" ? "Enabled" : "Suspended";
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_CHECK(put_versioning(session, target, status));
  return print_versioning(session, status);
}

Result<void> show_versioning(Session& session) {
  PREDA_TRY(const auto stored, fetch_setting(session, "versioning", "VersioningConfiguration"));
  return print_versioning(session, stored.document_element().child_value("Status"));
}

Result<void> set_encryption(Session& session) {
  const std::vector<std::string>& words = session.arguments;
  pugi::xml_document document;
  if (session.verb == "set") {
    const bool has_key = words.size() == 3;
    if (http::to_lower(words[0]) != (has_key ? "sse-kms" : "sse-s3"))
      return invalid("specify sse-s3, or sse-kms and the name of a key");
    pugi::xml_node rule = document.append_child("ServerSideEncryptionConfiguration")
                              .append_child("Rule")
                              .append_child("ApplyServerSideEncryptionByDefault");
    rule.append_child("SSEAlgorithm").text().set(has_key ? "aws:kms" : "AES256");
    if (has_key) rule.append_child("KMSMasterKeyID").text().set(words[1].c_str());
  }
  PREDA_TRY(const Remote target, session.whole_bucket(words.back()));
  PREDA_CHECK(put_setting(session, target, "encryption", xml_text(document.first_child())));
  return session.print_line({}, "Auto encryption configuration has been {} successfully for {}",
                            session.verb == "set" ? "set" : "cleared", words.back());
}

Result<void> show_encryption(Session& session) {
  PREDA_TRY(const auto stored,
            fetch_setting(session, "encryption", "ServerSideEncryptionConfiguration"));
  const pugi::xml_node rule =
      stored.document_element().first_element_by_path("Rule/ApplyServerSideEncryptionByDefault");
  const std::string algorithm = rule.child_value("SSEAlgorithm");
  const json::object fields{{"algorithm", algorithm},
                            {"keyId", rule.child_value("KMSMasterKeyID")}};
  return session.print_line({{"encryption", fields}}, "Auto encryption '{}' is enabled",
                            algorithm == "AES256" ? "sse-s3" : "sse-kms");
}

Result<void> print_retention(Session& session, pugi::xml_node root) {
  const pugi::xml_node rule = root.first_element_by_path("Rule/DefaultRetention");
  if (rule.empty()) return session.print_line({}, "The bucket has no default retention.");
  const bool has_days = !rule.child("Days").empty();
  const std::string mode = rule.child_value("Mode");
  const std::string validity = fmt::format("{}{}", rule.child_value(has_days ? "Days" : "Years"),
                                           has_days ? "DAYS" : "YEARS");
  return session.print_line({{"mode", mode}, {"validity", validity}},
                            "Object locking '{}' is configured for {}.", mode, validity);
}

Result<void> set_retention(Session& session) {
  if (!session.has("default"))
    return invalid("only a bucket's retention is supported. Pass --default");
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("ObjectLockConfiguration");
  root.append_child("ObjectLockEnabled").text().set("Enabled");
  if (session.verb == "set") {
    const std::string mode = http::to_lower(session.arguments[0]);
    const std::string validity = http::to_lower(session.arguments[1]);
    if (!list_contains("governance compliance", ' ', mode) ||
        (!validity.ends_with('d') && !validity.ends_with('y')))
      return invalid("specify governance or compliance, and a period such as 30d or 1y");
    pugi::xml_node rule = root.append_child("Rule").append_child("DefaultRetention");
    rule.append_child("Mode").text().set(mode == "governance" ? "GOVERNANCE" : "COMPLIANCE");
    rule.append_child(validity.ends_with('d') ? "Days" : "Years")
        .text()
        .set(validity.substr(0, validity.size() - 1).c_str());
  }
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments.back()));
  // As in MinIO, this fails without Object Lock. S3 would enable it, which cannot be undone.
  PREDA_CHECK(session.send(*target.client, target.on_bucket("GET", "object-lock")));
  PREDA_CHECK(put_setting(session, target, "object-lock", xml_text(root)));
  return print_retention(session, root);
}

Result<void> show_retention(Session& session) {
  PREDA_CHECK(session.whole_bucket(session.arguments[0]));
  PREDA_TRY(const auto stored, fetch_setting(session, "object-lock", "ObjectLockConfiguration"));
  return print_retention(session, stored.document_element());
}

Result<void> set_cors(Session& session) {
  std::string document;
  if (session.verb == "set") {
    PREDA_TRY(document, load_input(session.arguments[1]));
    if (document.empty()) return invalid("the CORS configuration is empty");
  }
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments[0]));
  PREDA_CHECK(put_setting(session, target, "cors", document));
  return session.print_line({}, "{} bucket CORS config successfully.",
                            document.empty() ? "Removed" : "Set");
}

Result<void> show_cors(Session& session) {
  PREDA_TRY(const auto stored,
            fetch_setting(session, "cors", "CORSConfiguration", "NoSuchCORSConfiguration"));
  const std::string text = xml_text(stored.document_element());
  return session.print({text}, {{"cors", text}});
}

s3client::Request tagging_request(const Remote& target, const char* method) {
  s3client::Request request =
      target.key.empty() ? target.on_bucket(method) : target.on_object(method);
  request.query.try_emplace("tagging");
  return request;
}

Result<void> set_tags(Session& session) {
  const bool sets = session.verb == "set";
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  s3client::Request request = tagging_request(target, sets ? "PUT" : "DELETE");
  if (sets) request.body = Buffer::take(s3::tagging_xml(parse_tags(session.arguments[1])));
  PREDA_CHECK(session.send(*target.client, request));
  return session.print_line({}, "Tags {} for {}.", sets ? "set" : "removed", session.arguments[0]);
}

Result<void> show_tags(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_TRY(const auto stored, session.fetch_xml(*target.client, tagging_request(target, "GET"),
                                                 "Tagging", "NoSuchTagSet"));
  std::vector<std::string> lines{"Name : " + session.arguments[0]};
  json::object tags;
  for (const pugi::xml_node tag : stored.document_element().child("TagSet").children("Tag")) {
    lines.push_back(fmt::format("{:4} : {}", tag.child_value("Key"), tag.child_value("Value")));
    tags[tag.child_value("Key")] = tag.child_value("Value");
  }
  return session.print(lines, {{"tagset", tags}});
}

// Equal for rules with the same target, events and filter.
std::set<std::string> rule_terms(pugi::xml_node rule) {
  std::set<std::string> terms{rule.child_value("Queue")};
  for (const pugi::xml_node event : rule.children("Event")) terms.insert(event.child_value());
  for (const pugi::xml_node filter : rule.child("Filter").child("S3Key").children("FilterRule"))
    terms.insert(http::to_lower(filter.child_value("Name")) + filter.child_value("Value"));
  return terms;
}

Result<void> fill_rule(const Session& session, pugi::xml_node rule) {
  const std::map<std::string_view, const char*> types{{"put", "s3:ObjectCreated:*"},
                                                      {"delete", "s3:ObjectRemoved:*"},
                                                      {"get", "s3:ObjectAccessed:*"}};
  rule.append_child("Queue").text().set(session.arguments[1].c_str());
  const std::string names = session.has("event") ? session.flag("event") : "put,delete,get";
  for (std::string_view rest = names; !rest.empty();) {
    const auto type = types.find(take_until(rest, ','));
    if (type == types.end()) return invalid("--event supports only put, delete and get");
    rule.append_child("Event").text().set(type->second);
  }
  pugi::xml_node filters;
  for (const char* const name : {"prefix", "suffix"}) {
    if (session.flag(name).empty()) continue;
    if (filters.empty()) filters = rule.append_child("Filter").append_child("S3Key");
    pugi::xml_node filter = filters.append_child("FilterRule");
    filter.append_child("Name").text().set(name);
    filter.append_child("Value").text().set(session.flag(name).c_str());
  }
  return {};
}

Result<void> add_event(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_TRY(const auto document,
            session.fetch_xml(*target.client, target.on_bucket("GET", "notification"),
                              "NotificationConfiguration"));
  const pugi::xml_node added = document.document_element().append_child("QueueConfiguration");
  PREDA_CHECK(fill_rule(session, added));
  bool exists = false;
  for (const pugi::xml_node rule : added.parent().children())
    exists = exists || (rule != added && rule_terms(rule) == rule_terms(added));
  if (exists && !session.has("ignore-existing"))
    return invalid("the bucket already has this rule. To accept that, pass --ignore-existing");
  if (!exists) {
    PREDA_CHECK(put_setting(session, target, "notification", xml_text(added.parent())));
  }
  return session.print_line({{"arn", session.arguments[1]}}, "Successfully added {}",
                            session.arguments[1]);
}

// Those of the ARN in the arguments, or all.
std::vector<pugi::xml_node> selected_events(const Session& session, const pugi::xml_document& all) {
  std::vector<pugi::xml_node> rules;
  for (const pugi::xml_node rule : all.document_element().children("QueueConfiguration")) {
    if (session.arguments.size() == 1 || session.arguments[1] == rule.child_value("Queue"))
      rules.push_back(rule);
  }
  return rules;
}

Result<void> list_events(Session& session) {
  PREDA_TRY(const auto stored, fetch_setting(session, "notification", "NotificationConfiguration"));
  for (const pugi::xml_node rule : selected_events(session, stored)) {
    std::vector<std::string> types;
    for (const pugi::xml_node type : rule.children("Event")) types.emplace_back(type.child_value());
    json::object fields{{"arn", rule.child_value("Queue")},
                        {"event", json::array(types.begin(), types.end())}};
    std::string filters;
    for (const pugi::xml_node filter : rule.child("Filter").child("S3Key").children("FilterRule")) {
      const std::string name = http::to_lower(filter.child_value("Name"));
      fields[name] = filter.child_value("Value");
      filters += fmt::format("{}=\"{}\"", name, filter.child_value("Value"));
    }
    PREDA_CHECK(session.print_line(fields, "{}   {}   Filter: {}", rule.child_value("Queue"),
                                   fmt::join(types, ","), filters));
  }
  return {};
}

Result<void> remove_events(Session& session) {
  const bool has_terms = session.has("event") || session.has("prefix") || session.has("suffix");
  if (session.arguments.size() == 1 && (has_terms || !session.has("force")))
    return invalid("specify an ARN, or only --force to remove all rules");
  pugi::xml_document scratch;
  const pugi::xml_node wanted = scratch.append_child("QueueConfiguration");
  if (has_terms) {
    PREDA_CHECK(fill_rule(session, wanted));
  }
  PREDA_TRY(const Remote target, session.whole_bucket(session.arguments[0]));
  PREDA_TRY(const auto stored, fetch_setting(session, "notification", "NotificationConfiguration"));
  bool has_removed = false;
  for (const pugi::xml_node rule : selected_events(session, stored)) {
    if (!has_terms || rule_terms(rule) == rule_terms(wanted))
      has_removed = rule.parent().remove_child(rule);
  }
  if (has_terms && !has_removed) return invalid("the bucket has no such rule");
  PREDA_CHECK(put_setting(session, target, "notification", xml_text(stored.document_element())));
  return session.print_line({}, "Successfully removed {}", session.arguments.back());
}

}  // namespace

std::span<const CommandRow> bucket_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"mb", "PATH...", each_argument<make_bucket>,
       "ignore-existing region with-lock with-versioning"},
      {"version enable", "ALIAS/BUCKET", set_versioning},
      {"version suspend", "ALIAS/BUCKET", set_versioning},
      {"version info", "ALIAS/BUCKET", show_versioning},
      {"encrypt set", "sse-s3|sse-kms [KEY] ALIAS/BUCKET", set_encryption},
      {"encrypt clear", "ALIAS/BUCKET", set_encryption},
      {"encrypt info", "ALIAS/BUCKET", show_encryption},
      {"retention set", "MODE PERIOD ALIAS/BUCKET", set_retention, "default"},
      {"retention clear", "ALIAS/BUCKET", set_retention, "default"},
      {"retention info", "ALIAS/BUCKET", show_retention, "default"},
      {"cors set", "ALIAS/BUCKET FILE", set_cors},
      {"cors remove", "ALIAS/BUCKET", set_cors},
      {"cors get", "ALIAS/BUCKET", show_cors},
      {"tag set", "ALIAS/PATH TAGS", set_tags},
      {"tag remove", "ALIAS/PATH", set_tags},
      {"tag list", "ALIAS/PATH", show_tags},
      {"event add,events add", "ALIAS/BUCKET ARN", add_event,
       "event prefix suffix ignore-existing"},
      {"event ls,event list,events list", "ALIAS/BUCKET [ARN]", list_events},
      {"event rm,event remove,events remove", "ALIAS/BUCKET [ARN]", remove_events,
       "event prefix suffix force"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
