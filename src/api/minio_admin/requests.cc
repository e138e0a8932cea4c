#include "minio_admin/requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "access/policy/date.h"
#include "access/policy/json_tree.h"
#include "base/parse.h"

namespace predastore::minio_admin {
namespace {

using access::policy::JsonNode;

constexpr std::size_t kListEntriesMax = 1000;

// Go clients send the zero value of the fields that they do not use.
bool is_zero_value(const JsonNode& node) {
  if (node.type == JsonNode::Type::literal) return node.text == "0" || node.text == "false";
  return node.text.empty() && node.children.empty();
}

Error invalid_field(std::string_view name, std::string_view expected) {
  return invalid(fmt::format("the field {} must be {}", name, expected));
}

// Reads the fields of an object. A null field is absent.
class Fields {
 public:
  static Result<Fields> parse(std::string_view body,
                              std::initializer_list<std::string_view> known) {
    Result<JsonNode> root = access::policy::parse_json_tree(body);
    if (!root) return invalid("the request body is not valid JSON: " + root.error().detail);
    if (root->type != JsonNode::Type::object)
      return invalid("the request body must be a JSON object");
    for (const JsonNode& member : root->children) {
      if (std::ranges::count(known, member.name) == 0 && !is_zero_value(member))
        return invalid(fmt::format("the field {} is not supported. Omit it", member.name));
    }
    return Fields{*std::move(root)};
  }

  Result<std::string> text(std::string_view name) const {
    const JsonNode* node = find(name);
    if (node == nullptr) return std::string{};
    if (node->type != JsonNode::Type::string) return invalid_field(name, "a string");
    return node->text;
  }

  Result<std::vector<std::string>> list(std::string_view name) const {
    std::vector<std::string> values;
    const JsonNode* node = find(name);
    if (node == nullptr) return values;
    for (const JsonNode& entry : node->children) {
      if (entry.type == JsonNode::Type::string && !entry.text.empty()) values.push_back(entry.text);
    }
    if (node->type != JsonNode::Type::array || values.size() != node->children.size() ||
        values.size() > kListEntriesMax)
      return invalid_field(name, fmt::format("a list of at most {} names", kListEntriesMax));
    return values;
  }

  Result<bool> flag(std::string_view name) const {
    const JsonNode* node = find(name);
    if (node == nullptr) return false;
    if (node->text != "true" && node->text != "false") return invalid_field(name, "true or false");
    return node->text == "true";
  }

  Result<std::uint64_t> number(std::string_view name) const {
    const JsonNode* node = find(name);
    if (node == nullptr) return std::uint64_t{0};
    if (const auto value = parse_integer<std::uint64_t>(node->text)) return *value;
    return invalid_field(name, "a non-negative integer");
  }

  Result<std::optional<bool>> status(std::string_view name) const {
    PREDA_TRY(const std::string value, text(name));
    if (value.empty()) return std::optional<bool>{};
    PREDA_TRY(const bool is_enabled, parse_status(value));
    return std::optional{is_enabled};
  }

  Result<std::optional<std::string>> policy(std::string_view name) const {
    const JsonNode* node = find(name);
    if (node == nullptr) return std::optional<std::string>{};
    if (node->type != JsonNode::Type::object) return invalid_field(name, "a policy document");
    const bool is_none = std::ranges::all_of(node->children, [](const JsonNode& member) {
      return is_zero_value(member) && member.type != JsonNode::Type::array;
    });
    return std::optional{is_none ? std::string{} : access::policy::json_text(*node)};
  }

  // The start of 1970 and Go's zero time both mean "never".
  Result<std::optional<std::int64_t>> expiry(std::string_view name) const {
    PREDA_TRY(const std::string value, text(name));
    if (value.empty()) return std::optional<std::int64_t>{};
    const std::optional<double> seconds = access::policy::parse_iso_date(value);
    if (!seconds) return invalid_field(name, "a time such as 2030-01-31T12:00:00Z");
    const std::int64_t time_ms = static_cast<std::int64_t>(*seconds) * 1000;
    return std::optional<std::int64_t>{value == "0001-01-01T00:00:00Z" ? 0 : time_ms};
  }

 private:
  explicit Fields(JsonNode root) : root_(std::move(root)) {}

  const JsonNode* find(std::string_view name) const {
    const JsonNode* node = root_.find(name);
    return node == nullptr || node->type == JsonNode::Type::null ? nullptr : node;
  }

  JsonNode root_;
};

}  // namespace

Result<UserRequest> parse_user_request(std::string_view text) {
  PREDA_TRY(const Fields fields, Fields::parse(text, {"secretKey", "status"}));
  PREDA_TRY(std::string secret, fields.text("secretKey"));
  PREDA_TRY(const std::optional<bool> is_enabled, fields.status("status"));
  if (secret.empty()) return invalid("the field secretKey is required");
  return UserRequest{std::move(secret), is_enabled.value_or(true)};
}

Result<MembersRequest> parse_members_request(std::string_view text) {
  PREDA_TRY(const Fields fields,
            Fields::parse(text, {"group", "members", "isRemove", "groupStatus"}));
  MembersRequest request;
  PREDA_TRY(request.group, fields.text("group"));
  PREDA_TRY(request.members, fields.list("members"));
  PREDA_TRY(request.is_removal, fields.flag("isRemove"));
  PREDA_TRY(request.is_enabled, fields.status("groupStatus"));
  if (request.group.empty()) return invalid("the field group is required");
  return request;
}

Result<AttachmentRequest> parse_attachment_request(std::string_view text) {
  PREDA_TRY(const Fields fields, Fields::parse(text, {"policies", "user", "group"}));
  PREDA_TRY(const std::string user, fields.text("user"));
  PREDA_TRY(const std::string group, fields.text("group"));
  PREDA_TRY(std::vector<std::string> policies, fields.list("policies"));
  if (user.empty() == group.empty()) return invalid("specify either a user or a group");
  if (policies.empty()) return invalid("specify at least one policy");
  return AttachmentRequest{user.empty() ? group : user, user.empty(), std::move(policies)};
}

Result<KeyRequest> parse_new_key_request(std::string_view text) {
  PREDA_TRY(const Fields fields,
            Fields::parse(text, {"targetUser", "accessKey", "secretKey", "name", "description",
                                 "comment", "status", "policy", "expiration"}));
  KeyRequest request;
  PREDA_TRY(request.user, fields.text("targetUser"));
  PREDA_TRY(request.id, fields.text("accessKey"));
  PREDA_TRY(request.secret, fields.text("secretKey"));
  PREDA_TRY(request.name, fields.text("name"));
  PREDA_TRY(request.description, fields.text("description"));
  if (request.description.empty()) {
    PREDA_TRY(request.description, fields.text("comment"));
  }
  PREDA_TRY(request.is_enabled, fields.status("status"));
  PREDA_TRY(request.policy, fields.policy("policy"));
  PREDA_TRY(request.expires_ms, fields.expiry("expiration"));
  return request;
}

Result<KeyRequest> parse_key_update_request(std::string_view text) {
  PREDA_TRY(const Fields fields, Fields::parse(text, {"newSecretKey", "newName", "newDescription",
                                                      "newStatus", "newPolicy", "newExpiration"}));
  KeyRequest request;
  PREDA_TRY(request.secret, fields.text("newSecretKey"));
  PREDA_TRY(request.name, fields.text("newName"));
  PREDA_TRY(request.description, fields.text("newDescription"));
  PREDA_TRY(request.is_enabled, fields.status("newStatus"));
  PREDA_TRY(request.policy, fields.policy("newPolicy"));
  PREDA_TRY(request.expires_ms, fields.expiry("newExpiration"));
  return request;
}

Result<std::uint64_t> parse_quota_request(std::string_view text) {
  PREDA_TRY(const Fields fields, Fields::parse(text, {"quota", "size", "quotatype"}));
  PREDA_TRY(const std::string type, fields.text("quotatype"));
  if (!type.empty() && type != "hard") return invalid_field("quotatype", "hard");
  PREDA_TRY(const std::uint64_t quota, fields.number("quota"));
  PREDA_TRY(const std::uint64_t size, fields.number("size"));
  return size != 0 ? size : quota;
}

Result<bool> parse_status(std::string_view text) {
  if (text == "enabled" || text == "on") return true;
  if (text == "disabled" || text == "off") return false;
  return invalid("the status must be enabled, disabled, on or off");
}

}  // namespace predastore::minio_admin
