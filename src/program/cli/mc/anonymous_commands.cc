#include <algorithm>
#include <array>

#include "base/parse.h"
#include "cli/mc/anonymous_policy.h"
#include "cli/mc/listing.h"

namespace predastore::cli::mc {
namespace {

Result<std::string> fetch_bucket_policy(Session& session, const Remote& target) {
  PREDA_TRY(const auto stored,
            session.send(*target.client, target.on_bucket("GET", "policy"), "NoSuchBucketPolicy"));
  return std::string{stored.is_success() ? stored.body.text() : ""};
}

Result<void> print_permission(Session& session, const char* verb, const std::string& permission) {
  const std::string& path = session.arguments.back();
  return session.print_line({{"bucket", path}, {"permission", permission}},
                            "Access permission for `{}` {} `{}`", path, verb, permission);
}

Result<void> set_anonymous(Session& session) {
  std::string level = session.arguments[0] == "none" ? "private" : session.arguments[0];
  if (!list_contains("private download upload public", ' ', level))
    return invalid("the permission must be private, none, download, upload or public");
  PREDA_TRY(const Remote target, session.bucket(session.arguments[1]));
  PREDA_TRY(const std::string stored, fetch_bucket_policy(session, target));
  const AnonymousAccess wanted{target.bucket, target.key, level == "download" || level == "public",
                               level == "upload" || level == "public"};
  PREDA_TRY(const std::string policy, with_anonymous_access(stored, wanted));
  PREDA_CHECK(session.send(*target.client,
                           target.on_bucket(policy.empty() ? "DELETE" : "PUT", "policy", policy)));
  if (level == "private" && !policy.empty()) level = "custom";
  return print_permission(session, "is set to", level);
}

Result<void> set_anonymous_json(Session& session) {
  PREDA_TRY(const std::string policy, load_input(session.arguments[0]));
  PREDA_TRY(const Remote target, session.bucket(session.arguments[1]));
  PREDA_CHECK(session.send(*target.client, target.on_bucket("PUT", "policy", policy)));
  return print_permission(session, "is set from", session.arguments[0]);
}

// MinIO's client has ignored `mc policy` since 2022, so a bucket may have been private for years in
// spite of such a line. It therefore publishes no more than what its script has just stored.
Result<void> set_with_old_spelling(Session& session) {
  constexpr std::int64_t kScriptMaxMs = 600'000;
  if (session.arguments.size() == 1)
    session.arguments.insert(session.arguments.begin(), session.verb);
  const bool is_json = session.verb == "set-json";
  if (!is_json && list_contains("none private", ' ', session.arguments[0]))
    return set_anonymous(session);
  PREDA_TRY(const Remote target, session.bucket(session.arguments[1]));
  PREDA_TRY(const auto objects, fetch_entries(session, target.with_key({}), {.is_sample = true}));
  const auto is_old = [&](const Entry& entry) {
    return entry.modified_ms < session.now_ms() - kScriptMaxMs;
  };
  constexpr std::size_t kPageEntries = 1000;
  if (objects.size() >= kPageEntries || std::ranges::any_of(objects, is_old)) {
    warn(
        "`mc policy` changed nothing, because the bucket is already in use. To change its "
        "anonymous access, use `mc anonymous`");
    return {};
  }
  PREDA_CHECK(is_json ? set_anonymous_json(session) : set_anonymous(session));
  warn(
      "`mc policy` has set the bucket's anonymous access, although MinIO's current client ignores "
      "it. To undo that, remove the line, and run `mc anonymous set private`");
  return {};
}

Result<void> show_anonymous(Session& session) {
  PREDA_TRY(const Remote target, session.bucket(session.arguments[0]));
  PREDA_TRY(const std::string policy, fetch_bucket_policy(session, target));
  if (session.verb == "get-json") {
    PREDA_TRY(const auto document, parse_object(policy.empty() ? "{}" : policy, "the policy"));
    return session.print({printable_json(json::serialize(document))}, {{"anonymous", document}});
  }
  std::size_t granted = 0;
  for (const AnonymousAccess& grant : anonymous_grants(policy, target.bucket)) {
    const std::size_t bits = (grant.may_read ? 1U : 0U) | (grant.may_write ? 2U : 0U);
    if (target.key.starts_with(grant.prefix)) granted |= bits;
    if (session.verb == "get") continue;
    const std::string resource = fmt::format("{}/{}*", grant.bucket, grant.prefix);
    const char* const level = std::array{"none", "readonly", "writeonly", "readwrite"}[bits];
    PREDA_CHECK(session.print_line({{"resource", resource}, {"allow", level}}, "{} => {}", resource,
                                   level));
  }
  if (session.verb != "get") return {};
  const char* const other = policy.empty() ? "private" : "custom";
  return print_permission(session, "is",
                          std::array{other, "download", "upload", "public"}[granted]);
}

}  // namespace

std::span<const CommandRow> anonymous_commands() {
  static constexpr auto kRows = std::to_array<CommandRow>({
      {"anonymous set", "PERMISSION ALIAS/PATH", set_anonymous, "recursive"},
      {"anonymous set-json", "FILE ALIAS/BUCKET", set_anonymous_json},
      {"anonymous get,policy get", "ALIAS/PATH", show_anonymous},
      {"anonymous get-json,policy get-json", "ALIAS/BUCKET", show_anonymous},
      {"anonymous list,policy list", "ALIAS/BUCKET", show_anonymous},
      {"policy set", "PERMISSION ALIAS/PATH", set_with_old_spelling, "recursive"},
      {"policy set-json", "FILE ALIAS/BUCKET", set_with_old_spelling},
      {"policy download,policy upload,policy public,policy none,policy private", "ALIAS/PATH",
       set_with_old_spelling, "recursive"},
  });
  return kRows;
}

}  // namespace predastore::cli::mc
