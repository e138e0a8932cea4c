#include "s3/forms/post_policy.h"

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/text.h"
#include "http/message.h"
#include "s3wire/dates.h"
#include "s3wire/range.h"

namespace predastore::s3 {
namespace {

namespace json = boost::json;
using Values = std::map<std::string, std::string, std::less<>>;

template <class Text>
std::string_view view(const Text& text) {
  return {text.data(), text.size()};
}

S3Error invalid(const std::string& what) {
  return S3Error{S3Code::InvalidPolicyDocument, "Invalid Policy: " + what};
}
S3Error denied(const std::string& what) {
  return S3Error{S3Code::AccessDenied, "Invalid according to Policy: " + what};
}

// Policies may have two escapes that JSON does not know.
std::string as_json(std::string_view policy) {
  std::string text;
  for (std::size_t i = 0; i < policy.size(); ++i) {
    if (policy[i] != '\\' || i + 1 == policy.size()) {
      text += policy[i];
      continue;
    }
    const char escaped = policy[++i];
    if (escaped == 'v')
      text += "\\u000b";
    else if (escaped == '$')
      text += '$';
    else
      text.append(1, '\\').append(1, escaped);
  }
  return text;
}

bool needs_no_condition(std::string_view name) {
  return name == "file" || name == "policy" || name == "x-amz-signature" || name == "signature" ||
         name == "awsaccesskeyid" || name.starts_with("x-ignore-");
}

std::optional<std::uint64_t> size_of(const json::value& value) {
  if (value.is_string()) return parse_decimal(view(value.get_string()));
  if (value.is_uint64()) return value.get_uint64();
  if (value.is_int64() && value.get_int64() >= 0)
    return static_cast<std::uint64_t>(value.get_int64());
  return std::nullopt;
}

// Lists of types, as browsers may send them, need the prefix in each item.
bool begins_with(std::string_view name, std::string_view value, std::string_view prefix) {
  if (name != "content-type") return value.starts_with(prefix);
  while (true) {
    const std::size_t end = std::min(value.find(','), value.size());
    if (!value.substr(0, end).starts_with(prefix)) return false;
    if (end == value.size()) return true;
    value.remove_prefix(end + 1);
    while (value.starts_with(' ')) value.remove_prefix(1);
  }
}

class Conditions {
 public:
  explicit Conditions(Values values) : values_(std::move(values)) {}

  S3Result<void> check(const json::value& condition) {
    if (const json::object* pairs = condition.if_object()) {
      if (pairs->empty()) return invalid("Invalid Simple-Condition: a property is missing.");
      for (const auto& pair : *pairs) {
        if (!pair.value().is_string()) return invalid("Invalid JSON.");
        PREDA_CHECK(compare("eq", view(pair.key()), view(pair.value().get_string()), condition));
      }
      return {};
    }
    const json::array* words = condition.if_array();
    if (words == nullptr || words->size() != 3 || !(*words)[0].is_string())
      return invalid("Invalid Condition: " + json::serialize(condition));
    const std::string operation = http::to_lower(view((*words)[0].get_string()));
    if (operation == "content-length-range") return limit((*words)[1], (*words)[2]);
    if ((operation != "eq" && operation != "starts-with") || !(*words)[1].is_string() ||
        !(*words)[2].is_string() || !view((*words)[1].get_string()).starts_with('$'))
      return invalid("Invalid Condition: " + json::serialize(condition));
    return compare(operation, view((*words)[1].get_string()).substr(1),
                   view((*words)[2].get_string()), condition);
  }

  S3Result<FileSizes> finish() const {
    for (const auto& [name, value] : values_) {
      if (!needs_no_condition(name) && !checked_.contains(name))
        return denied("Extra input fields: " + name);
    }
    return sizes_;
  }

 private:
  S3Result<void> compare(std::string_view operation, std::string_view field, std::string_view value,
                         const json::value& condition) {
    const std::string name = http::to_lower(field);
    const auto at = values_.find(name);
    const std::string_view sent = at == values_.end() ? std::string_view{} : at->second;
    checked_.insert(name);
    if (operation == "eq" ? sent == value : begins_with(name, sent, value)) return {};
    return denied("Policy Condition failed: " + json::serialize(condition));
  }

  S3Result<void> limit(const json::value& min, const json::value& max) {
    const std::optional<std::uint64_t> least = size_of(min);
    const std::optional<std::uint64_t> most = size_of(max);
    if (!least || !most) return invalid("Invalid content-length-range.");
    sizes_.min = std::max(sizes_.min, *least);
    sizes_.max = std::min(sizes_.max, *most);
    return {};
  }

  Values values_;
  std::set<std::string> checked_;
  FileSizes sizes_;
};

S3Result<void> check_expiration(const json::value* expiration, WallTime now) {
  if (expiration == nullptr || !expiration->is_string())
    return invalid("Policy missing expiration.");
  const std::string_view text = view(expiration->get_string());
  const bool is_iso8601 = text.size() > 10 && text[10] == 'T' && text.ends_with('Z');
  const std::optional<std::int64_t> seconds = parse_http_date(text);
  if (!is_iso8601 || !seconds)
    return invalid("Invalid 'expiration' value: '" + std::string(text) + "'");
  const auto now_s = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  if (now_s > *seconds) return denied("Policy expired.");
  return {};
}

Values values_of(const std::vector<FormField>& fields, std::string_view bucket) {
  Values values;
  for (const FormField& field : fields) values.emplace(field.name, field.value);
  values.insert_or_assign("bucket", std::string(bucket));
  return values;
}

}  // namespace

S3Result<FileSizes> check_policy(std::string_view policy, const std::vector<FormField>& fields,
                                 std::string_view bucket, WallTime now) {
  const std::optional<std::string> decoded = from_base64(policy);
  if (!decoded) return invalid("Invalid Base64 encoding.");
  boost::system::error_code problem;
  const json::value document = json::parse(as_json(*decoded), problem);
  const json::object* root = problem ? nullptr : document.if_object();
  if (root == nullptr) return invalid("Invalid JSON.");
  for (const auto& member : *root) {
    const std::string_view name = view(member.key());
    if (name != "expiration" && name != "conditions")
      return invalid("Unexpected: '" + std::string(name) + "'");
  }
  PREDA_CHECK(check_expiration(root->if_contains("expiration"), now));
  const json::value* conditions = root->if_contains("conditions");
  if (conditions == nullptr || !conditions->is_array())
    return invalid("Policy missing conditions.");
  Conditions checks{values_of(fields, bucket)};
  for (const json::value& condition : conditions->get_array()) {
    PREDA_CHECK(checks.check(condition));
  }
  return checks.finish();
}

}  // namespace predastore::s3
