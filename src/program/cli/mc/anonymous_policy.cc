#include "cli/mc/anonymous_policy.h"

#include <algorithm>

#include "cli/mc/session.h"

namespace predastore::cli::mc {
namespace {

constexpr const char* kLocate = "s3:GetBucketLocation";
constexpr const char* kListUploads = "s3:ListBucketMultipartUploads";

// A policy may have a single value in place of a list. Converts it. Null if the field is absent.
json::array* list_at(json::value& root, const char* pointer) {
  boost::system::error_code error;
  json::value* const field = root.find_pointer(pointer, error);
  if (field == nullptr) return nullptr;
  if (!field->is_array()) *field = json::array(1, *field);
  return &field->get_array();
}

bool lists(json::value statement, const char* pointer, std::string_view item) {
  const json::array* const items = list_at(statement, pointer);
  return items != nullptr && std::count(items->begin(), items->end(), json::value(item)) > 0;
}

// Returns whether that has emptied the list.
bool erase_item(json::value& statement, const char* pointer, std::string_view item) {
  json::array* const items = list_at(statement, pointer);
  if (items == nullptr) return false;
  items->erase(std::remove(items->begin(), items->end(), json::value(item)), items->end());
  return items->empty();
}

bool allows_everyone(const json::value& statement) {
  return text_at(statement, "Effect") == "Allow" &&
         (lists(statement, "/Principal", "*") || lists(statement, "/Principal/AWS", "*"));
}

std::string bucket_arn(const AnonymousAccess& wanted) { return "arn:aws:s3:::" + wanted.bucket; }
std::string objects_arn(const AnonymousAccess& wanted) {
  return fmt::format("{}/{}*", bucket_arn(wanted), wanted.prefix);
}

// Returns whether nothing remains of the statement.
bool revoke_prefix(json::value& statement, const AnonymousAccess& wanted) {
  constexpr const char* kPrefixes = "/Condition/StringEquals/s3:prefix";
  if (erase_item(statement, "/Resource", objects_arn(wanted))) return true;
  if (list_at(statement, kPrefixes) != nullptr)
    return erase_item(statement, kPrefixes, wanted.prefix);
  if (wanted.prefix.empty()) return erase_item(statement, "/Resource", bucket_arn(wanted));
  return erase_item(statement, "/Action", kLocate) ||
         erase_item(statement, "/Action", kListUploads);
}

json::object& allow(json::array& statements, const json::array& actions, const std::string& arn) {
  json::object& statement = statements.emplace_back(json::object{}).get_object();
  statement["Effect"] = "Allow";
  statement["Principal"].emplace_object()["AWS"].emplace_array().emplace_back("*");
  statement["Action"] = actions;
  statement["Resource"].emplace_array().emplace_back(arn);
  return statement;
}

}  // namespace

Result<std::string> with_anonymous_access(std::string_view policy, const AnonymousAccess& wanted) {
  if (policy.empty()) policy = R"({"Version":"2012-10-17","Statement":[]})";
  PREDA_TRY(json::value document, parse_object(policy, "the bucket's policy"));
  json::array* const stored = list_at(document, "/Statement");
  if (stored == nullptr) return invalid("the bucket's policy has no statements");
  // All prefixes share two actions on the bucket. They stay for as long as one prefix needs them.
  bool had_location = false;
  bool had_uploads = false;
  bool has_readers = false;
  bool has_writers = false;
  json::array kept;
  for (json::value& statement : *stored) {
    if (allows_everyone(statement)) {
      if (!statement.get_object().contains("Condition")) {
        had_location = had_location || lists(statement, "/Action", kLocate);
        had_uploads = had_uploads || lists(statement, "/Action", kListUploads);
      }
      if (revoke_prefix(statement, wanted)) continue;
      has_readers = has_readers || lists(statement, "/Action", "s3:GetObject");
      has_writers = has_writers || lists(statement, "/Action", "s3:PutObject");
    }
    kept.push_back(statement);
  }
  if (wanted.may_read || wanted.may_write || (had_location && (has_readers || has_writers)))
    allow(kept, json::array(1, kLocate), bucket_arn(wanted));
  if (wanted.may_write || (had_uploads && has_writers))
    allow(kept, json::array(1, kListUploads), bucket_arn(wanted));
  if (wanted.may_read) {
    allow(kept, json::array(1, "s3:GetObject"), objects_arn(wanted));
    json::object& listing = allow(kept, json::array(1, "s3:ListBucket"), bucket_arn(wanted));
    if (!wanted.prefix.empty())
      listing["Condition"].emplace_object()["StringEquals"].emplace_object()["s3:prefix"] =
          wanted.prefix;
  }
  if (wanted.may_write)
    allow(kept,
          {"s3:AbortMultipartUpload", "s3:DeleteObject", "s3:ListMultipartUploadParts",
           "s3:PutObject"},
          objects_arn(wanted));
  *stored = kept;
  return kept.empty() ? std::string{} : json::serialize(document);
}

std::vector<AnonymousAccess> anonymous_grants(std::string_view policy, const std::string& bucket) {
  std::vector<AnonymousAccess> grants;
  const auto document = parse_object(policy, {});
  if (!document) return grants;
  const std::string start = bucket_arn({bucket}) + '/';
  for (const json::value& statement : items_at(*document, "/Statement")) {
    for (const std::string& arn : texts_at(statement, "/Resource")) {
      if (!allows_everyone(statement) || !arn.starts_with(start) || !arn.ends_with('*')) continue;
      const std::string prefix = arn.substr(start.size(), arn.size() - start.size() - 1);
      auto grant = std::ranges::find(grants, prefix, &AnonymousAccess::prefix);
      if (grant == grants.end()) grant = grants.insert(grant, AnonymousAccess{bucket, prefix});
      const bool has_all = lists(statement, "/Action", "s3:*");
      if (has_all || lists(statement, "/Action", "s3:GetObject")) grant->may_read = true;
      if (has_all || lists(statement, "/Action", "s3:PutObject")) grant->may_write = true;
    }
  }
  return grants;
}

}  // namespace predastore::cli::mc
