#include "importer/iam/iam_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <string_view>
#include <utility>

#include "access/policy/date.h"
#include "base/parse.h"
#include "base/text.h"

namespace predastore::importer {
namespace {

using ExportFields = boost::json::object;

constexpr std::string_view kExportFolder = "iam-assets/";
// A parsed value needs many times the memory of its text.
constexpr std::ptrdiff_t kExportValuesMax = 2'000'000;
constexpr std::size_t kExportNameMaxBytes = 1024;

Error malformed_export(std::string detail) {
  return make_error(ErrorCode::InvalidArgument, std::move(detail));
}

// Null if the field is absent or null.
const boost::json::value* export_field(const ExportFields& fields, std::string_view name) {
  const boost::json::value* value = fields.if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

Result<std::string> export_text(const ExportFields& fields, std::string_view name) {
  const boost::json::value* value = export_field(fields, name);
  if (value == nullptr) return std::string{};
  if (!value->is_string()) return malformed_export(fmt::format("{} must be a string", name));
  return std::string{value->get_string().subview()};
}

Result<std::set<std::string>> export_names(const ExportFields& fields, std::string_view name) {
  std::set<std::string> names;
  const boost::json::value* value = export_field(fields, name);
  if (value == nullptr) return names;
  const auto is_string = [](const boost::json::value& each) { return each.is_string(); };
  if (!value->is_array() || !std::ranges::all_of(value->get_array(), is_string))
    return malformed_export(fmt::format("{} must be a list of strings", name));
  for (const boost::json::value& each : value->get_array())
    names.emplace(each.get_string().subview());
  return names;
}

Result<bool> export_status(const ExportFields& fields) {
  PREDA_TRY(const std::string status, export_text(fields, "status"));
  if (status == "disabled" || status == "off") return false;
  if (status == "enabled" || status == "on" || status.empty()) return true;
  return malformed_export("status must be enabled or disabled");
}

Result<std::int64_t> export_expiry(const ExportFields& fields) {
  PREDA_TRY(const std::string text, export_text(fields, "expiration"));
  if (text.empty() || text == "0001-01-01T00:00:00Z") return 0;
  const auto seconds = access::policy::parse_iso_date(text);
  if (!seconds) return malformed_export("expiration must be a date");
  const auto expires_ms = static_cast<std::int64_t>(*seconds * 1000);
  return expires_ms < 0 ? 1 : expires_ms;  // the start of 1970 means none in both systems
}

Result<void> read_exported_policy(IamExport& all, std::string name, const ExportFields& fields) {
  all.policies.emplace(std::move(name), boost::json::serialize(fields));
  return {};
}

Result<void> read_exported_user(IamExport& all, std::string name, const ExportFields& fields) {
  ExportedUser& user = all.users[std::move(name)];
  PREDA_TRY(std::string secret, export_text(fields, "secretKey"));
  user.secret = crypto::Secret{std::move(secret)};
  PREDA_TRY(user.is_enabled, export_status(fields));
  return {};
}

Result<void> read_exported_group(IamExport& all, std::string name, const ExportFields& fields) {
  ExportedGroup& group = all.groups[std::move(name)];
  PREDA_TRY(group.members, export_names(fields, "members"));
  PREDA_TRY(group.is_enabled, export_status(fields));
  return {};
}

// A policy without a version and without statements stands for none. If the account expires, MinIO
// treats it as a session, to which such a policy allows nothing.
Result<std::string> exported_session_policy(const ExportFields& fields, bool is_required,
                                            bool expires) {
  const boost::json::value* policy = export_field(fields, "sessionPolicy");
  if (policy == nullptr && !is_required) return std::string{};
  if (policy == nullptr || !policy->is_object())
    return malformed_export("sessionPolicy must be a policy");
  PREDA_TRY(const std::string version, export_text(policy->get_object(), "Version"));
  PREDA_TRY(const std::string id, export_text(policy->get_object(), "ID"));
  if (version.empty() && id.empty() && export_field(policy->get_object(), "Statement") == nullptr)
    return std::string{expires ? R"({"Statement":[]})" : ""};
  return boost::json::serialize(*policy);
}

Result<void> read_exported_account(IamExport& all, std::string name, const ExportFields& fields) {
  ExportedServiceAccount& account = all.service_accounts[std::move(name)];
  PREDA_TRY(std::string secret, export_text(fields, "secretKey"));
  account.secret = crypto::Secret{std::move(secret)};
  PREDA_TRY(account.is_enabled, export_status(fields));
  PREDA_TRY(account.parent, export_text(fields, "parent"));
  PREDA_TRY(account.groups, export_names(fields, "groups"));
  PREDA_TRY(account.expires_ms, export_expiry(fields));
  account.is_expiry_known = export_field(fields, "expiration") != nullptr;
  PREDA_TRY(const std::string title, export_text(fields, "name"));
  PREDA_TRY(const std::string details, export_text(fields, "description"));
  account.description = title + (title.empty() || details.empty() ? "" : ": ") + details;

  std::string policy_type;
  if (const boost::json::value* claims = export_field(fields, "claims")) {
    if (!claims->is_object()) return malformed_export("claims must be a JSON object");
    for (const char* claim : {"ldapUser", "roleArn", "iss", "sub"}) {
      if (claims->get_object().contains(claim)) account.has_external_parent = true;
    }
    PREDA_TRY(policy_type, export_text(claims->get_object(), "sa-policy"));
  }
  PREDA_TRY(account.policy, exported_session_policy(fields, policy_type == "embedded-policy",
                                                    account.expires_ms != 0));
  return {};
}

template <PolicyMappings IamExport::* kMappings>
Result<void> read_exported_mapping(IamExport& all, std::string name, const ExportFields& fields) {
  if (!fields.contains("policy")) return malformed_export("the field policy is missing");
  PREDA_TRY(const std::string list, export_text(fields, "policy"));
  std::set<std::string>& policies = (all.*kMappings)[std::move(name)];
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view policy = take_until(rest, ',');
    if (!trim_blanks(policy).empty()) policies.emplace(policy);
  }
  return {};
}

struct ExportFile {
  std::string_view name;
  Result<void> (*read_entry)(IamExport& all, std::string name, const ExportFields& fields);
  bool is_required = true;  // without it, a Deny could be lost
};

constexpr auto kExportFiles = std::to_array<ExportFile>({
    {"policies.json", read_exported_policy},
    {"users.json", read_exported_user},
    {"groups.json", read_exported_group},
    {"svcaccts.json", read_exported_account},
    {"user_mappings.json", read_exported_mapping<&IamExport::user_policies>},
    {"group_mappings.json", read_exported_mapping<&IamExport::group_policies>},
    {"stsuser_mappings.json", read_exported_mapping<&IamExport::sts_user_policies>, false},
});

Result<void> read_export_file(IamExport& all, const ExportFile& file, std::string_view text) {
  const auto starts_value = [](char c) { return c == ',' || c == '[' || c == '{'; };
  if (std::ranges::count_if(text, starts_value) > kExportValuesMax)
    return malformed_export(fmt::format("it has more than {} values", kExportValuesMax));
  boost::system::error_code code;
  const boost::json::value root = boost::json::parse(text, code);
  if (code) return malformed_export("invalid JSON: " + code.message());
  if (root.is_null()) return {};
  if (!root.is_object()) return malformed_export("expected a JSON object");
  for (const boost::json::key_value_pair& entry : root.get_object()) {
    Result<void> read = malformed_export("expected a JSON object");
    if (entry.key().size() > kExportNameMaxBytes)
      read = malformed_export(fmt::format("the name exceeds {} bytes", kExportNameMaxBytes));
    else if (entry.value().is_object())
      read = file.read_entry(all, std::string{entry.key()}, entry.value().get_object());
    if (!read)
      return malformed_export(fmt::format("entry {:?}: {}", std::string{entry.key().substr(0, 128)},
                                          read.error().detail));
  }
  return {};
}

}  // namespace

Result<IamExport> parse_iam_export(const ArchiveFiles& files) {
  IamExport all;
  for (const ExportFile& file : kExportFiles) {
    const std::string path = std::string{kExportFolder}.append(file.name);
    const auto found = files.find(path);
    if (found == files.end() && !file.is_required) continue;
    if (found == files.end())
      return malformed_export(
          fmt::format("the archive is not a complete MinIO IAM export: it has no {}. Create one "
                      "with `mc admin cluster iam export ALIAS`",
                      path));
    if (const Result<void> read = read_export_file(all, file, found->second); !read)
      return malformed_export(fmt::format("cannot read {}: {}", path, read.error().detail));
  }
  for (const auto& [path, text] : files) {
    if (!path.starts_with(kExportFolder) || text.empty() || text == "{}" || text == "null")
      continue;
    const std::string_view name = std::string_view{path}.substr(kExportFolder.size());
    if (std::ranges::count(kExportFiles, name, &ExportFile::name) == 0)
      all.unknown_files.push_back(path);
  }
  return all;
}

}  // namespace predastore::importer
