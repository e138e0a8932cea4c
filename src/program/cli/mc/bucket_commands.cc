#include <fmt/ranges.h>

#include <array>
#include <set>
#include <sstream>

#include "base/parse.h"
#include "cli/mc/anonymous_policy.h"
#include "cli/mc/session.h"
#include "env/text_file.h"

namespace predastore::cli::mc {
namespace {

Result<void> put_versioning(Session& session, const Remote& target) {
  PREDA_CHECK(session.send(
      *target.client,
      target.on_bucket(
          "PUT", "versioning",
          "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")));
  return {};
}

// Scripts seed a bucket only if this succeeds, but CreateBucket also succeeds for an existing one.
Result<void> make_bucket(Session& session, const std::string& path) {
  PREDA_TRY(Remote target, session.bucket(path));
  PREDA_TRY(const auto found,
            session.send(*target.client, target.on_bucket("HEAD"), "400 403 404"));
  if (!found.is_success()) {
    s3client::Request request = target.on_bucket("PUT");
    if (session.has("with-lock")) request.headers["x-amz-bucket-object-lock-enabled"] = "true";
    PREDA_CHECK(session.send(*target.client, request, "BucketAlreadyOwnedByYou"));
  } else if (target.key.empty() && !session.has("ignore-existing")) {
    return invalid(fmt::format("cannot create bucket `{}`: you already own it", path));
  }
  if (!target.key.empty()) {
    if (!target.key.ends_with('/')) target.key += '/';
    PREDA_CHECK(session.send(*target.client, target.on_object("PUT")));
  }
  if (session.has("with-versioning")) {
    PREDA_CHECK(put_versioning(session, target));
  }
  return print_line("Bucket created successfully `{}`.", path);
}

Result<void> make_buckets(Session& session) {
  std::vector<std::string> errors;
  for (const std::string& path : session.arguments) {
    if (const auto made = make_bucket(session, path); !made) errors.push_back(made.error().detail);
  }
  if (errors.empty()) return {};
  return invalid(fmt::format("{}", fmt::join(errors, "\n")));
}

Result<void> enable_versioning(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_CHECK(put_versioning(session, target));
  return print_line("{} versioning is enabled", session.arguments[0]);
}

Result<void> set_anonymous(Session& session) {
  std::string level = session.arguments[0] == "none" ? "private" : session.arguments[0];
  if (!list_contains("private download upload public", ' ', level))
    return invalid("the permission must be private, none, download, upload or public");
  PREDA_TRY(const Remote target, session.bucket(session.arguments[1]));
  PREDA_TRY(const auto stored,
            session.send(*target.client, target.on_bucket("GET", "policy"), "NoSuchBucketPolicy"));
  const AnonymousAccess wanted{target.bucket, target.key, level == "download" || level == "public",
                               level == "upload" || level == "public"};
  PREDA_TRY(const std::string policy,
            with_anonymous_access(stored.is_success() ? stored.body.text() : "", wanted));
  PREDA_CHECK(session.send(*target.client,
                           target.on_bucket(policy.empty() ? "DELETE" : "PUT", "policy", policy)));
  if (level == "private" && !policy.empty()) level = "custom";
  return print_line("Access permission for `{}` is set to `{}`", session.arguments[1], level);
}

Result<void> set_anonymous_json(Session& session) {
  const std::vector<std::string>& words = session.arguments;
  PREDA_TRY(const std::string policy, load_text(words[0]));
  PREDA_TRY(const Remote target, session.bucket(words[1]));
  PREDA_CHECK(session.send(*target.client, target.on_bucket("PUT", "policy", policy)));
  return print_line("Access permission for `{}` is set from `{}`", words[1], words[0]);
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
    std::ostringstream text;
    document.save(text, "", pugi::format_raw);
    PREDA_CHECK(session.send(*target.client, target.on_bucket("PUT", "notification", text.str())));
  }
  return print_line("Successfully added {}", session.arguments[1]);
}

}  // namespace

std::span<const CommandRow> bucket_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"mb", "ALIAS/BUCKET...", make_buckets, "ignore-existing region with-lock with-versioning"},
      {"version enable", "ALIAS/BUCKET", enable_versioning},
      {"anonymous set", "PERMISSION ALIAS/PATH", set_anonymous, "recursive"},
      {"anonymous set-json", "FILE ALIAS/BUCKET", set_anonymous_json},
      {"event add", "ALIAS/BUCKET ARN", add_event, "event prefix suffix ignore-existing"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
