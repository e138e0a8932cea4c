#include "s3/router.h"

#include <algorithm>
#include <optional>

#include "base/parse.h"
#include "s3wire/names.h"

namespace predastore::s3 {
namespace {

// The host without its port and without a final dot.
std::string_view host_name(std::string_view host) {
  if (host.starts_with('[')) {
    host = host.substr(0, std::min(host.find(']'), host.size() - 1) + 1);
  } else {
    host = host.substr(0, std::min(host.find(':'), host.size()));
  }
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

// "name" or "name=value" of the table against the query.
bool selects(std::string_view selector, const Query& query) {
  if (selector.empty()) return true;
  if (query.parameters().empty()) return false;
  const std::size_t equals = std::min(selector.find('='), selector.size());
  const std::string* value = query.find(selector.substr(0, equals));
  if (value == nullptr) return false;
  return equals == selector.size() || *value == selector.substr(equals + 1);
}

std::string_view selector_name(std::string_view selector) {
  return selector.substr(0, std::min(selector.find('='), selector.size()));
}

int weight_of(const OperationInfo& info) {
  return static_cast<int>(!info.selector.empty()) + static_cast<int>(!info.selector2.empty()) +
         static_cast<int>(!info.selecting_header.empty());
}

bool is_selector_of_any(std::string_view name) {
  return std::ranges::any_of(operation_table(), [&](const OperationInfo& info) {
    return (selector_name(info.selector) == name || selector_name(info.selector2) == name) &&
           !info.reads_feed();
  });
}

// Whether the operation takes account of this parameter, or may leave it out of account: those that
// begin with "x-" are for logs and signatures, and AWS ignores unknown ones. A write with one that
// has no value may mean a sub-resource of tomorrow, and must not become another write.
bool is_accounted_for(const OperationInfo& info, const Query::Parameter& parameter) {
  if (parameter.name == selector_name(info.selector)) return true;
  if (parameter.name == selector_name(info.selector2)) return true;
  if (list_contains(info.parameters, ' ', parameter.name)) return true;
  if (http::to_lower(parameter.name).starts_with("x-")) return true;
  return !is_selector_of_any(parameter.name) && (info.is_read() || !parameter.value.empty());
}

std::string_view resource_type(Level level) {
  switch (level) {
    case Level::service: return "SERVICE";
    case Level::bucket: return "BUCKET";
    case Level::object: return "OBJECT";
    case Level::control: return "TAGS";
    case Level::account: return "ACCOUNT";
  }
  return "OBJECT";
}

S3Error not_implemented(std::string_view name) {
  return S3Error{S3Code::NotImplemented}.with("Header", std::string(name));
}

// The sub-resources that the query names; what selects an operation only beside one is none.
std::vector<std::string_view> sub_resources(const Query& query) {
  constexpr std::string_view kCompanions = "list-type id partNumber select-type annotationName";
  std::vector<std::string_view> found;
  for (const Query::Parameter& parameter : query.parameters()) {
    if (is_selector_of_any(parameter.name) && !list_contains(kCompanions, ' ', parameter.name))
      found.push_back(parameter.name);
  }
  return found;
}

bool has_get(Level level, std::string_view sub_resource) {
  return std::ranges::any_of(operation_table(), [&](const OperationInfo& info) {
    return info.method == "GET" && info.level == level &&
           selector_name(info.selector) == sub_resource;
  });
}

// As AWS refuses them, whatever bucket they are for.
S3Result<void> check_sub_resources(std::string_view method, Level level, const Query& query) {
  const std::vector<std::string_view> named = sub_resources(query);
  if (named.size() > 1) {
    return invalid_argument("Conflicting query string parameters: " + std::string(named[0]) + ", " +
                                std::string(named[1]),
                            "ResourceType", named[0]);
  }
  if (method != "HEAD" || named.empty()) return {};
  S3Error refused{S3Code::MethodNotAllowed};
  if (has_get(level, named[0])) refused.with("Allow", "GET");
  return refused;
}

}  // namespace

std::optional<std::string> bucket_of_host(std::string_view host,
                                          const std::vector<std::string>& domains) {
  const std::string_view name = host_name(host);
  for (const std::string& domain : domains) {
    if (name.size() <= domain.size() + 1) continue;
    const std::size_t bucket_size = name.size() - domain.size() - 1;
    if (name[bucket_size] == '.' && http::equal_ignoring_case(name.substr(bucket_size + 1), domain))
      return http::to_lower(name.substr(0, bucket_size));
  }
  return std::nullopt;
}

S3Result<Address> parse_address(std::string_view host, std::string_view raw_path,
                                const std::vector<std::string>& domains) {
  Address address;
  if (!raw_path.starts_with('/')) return S3Code::InvalidURI;
  raw_path.remove_prefix(1);
  if (std::optional<std::string> bucket = bucket_of_host(host, domains)) {
    address.bucket = std::move(*bucket);
  } else {
    std::optional<std::string> first = decode_path(take_until(raw_path, '/'));
    if (!first) return S3Code::InvalidURI;
    address.bucket = std::move(*first);
    if (address.bucket.empty()) {
      if (!raw_path.empty()) return S3Code::InvalidBucketName;  // "//key"
      return address;
    }
  }
  PREDA_CHECK(check_bucket_name(address.bucket));
  std::optional<std::string> key = decode_path(raw_path);
  if (!key) return S3Code::InvalidURI;
  address.level = key->empty() ? Level::bucket : Level::object;
  if (!key->empty()) {
    PREDA_CHECK(check_key(*key));
  }
  address.key = std::move(*key);
  return address;
}

std::optional<S3Result<Address>> parse_control_address(const http::RequestHead& head) {
  constexpr std::string_view kTags = "/v20180820/tags/";
  constexpr std::string_view kBuckets = ":s3:::";  // no region and no account
  const bool is_account = head.path() == "/v20180820/configuration/publicAccessBlock";
  if (!(is_account || head.path().starts_with(kTags)) ||
      head.headers.find("x-amz-account-id") == nullptr)
    return std::nullopt;
  if (is_account) return Address{Level::account, {}, {}};
  const std::optional<std::string> arn = decode_path(head.path().substr(kTags.size()));
  if (!arn || !arn->starts_with("arn:")) return S3Code::InvalidURI;
  const std::size_t at = arn->find(kBuckets);
  if (at == std::string::npos) return not_implemented("resourceArn");
  Address address;
  address.level = Level::control;
  address.bucket = arn->substr(at + kBuckets.size());
  if (auto checked = check_bucket_name(address.bucket); !checked) return checked.error();
  return address;
}

bool asks_for_bucket(std::string_view method, const Query& query) {
  constexpr std::string_view kOfBuckets =
      "accelerate cors inventory lifecycle location notification policy replication "
      "requestPayment versioning website";
  return method == "GET" && std::ranges::any_of(query.parameters(), [&](const auto& parameter) {
           return list_contains(kOfBuckets, ' ', parameter.name);
         });
}

S3Result<const OperationInfo*> route(std::string_view method, Level level, const Query& query,
                                     const http::Headers& headers) {
  if (level == Level::object && query.has("logging")) return S3Code::NoLoggingStatusForKey;
  PREDA_CHECK(check_sub_resources(method, level, query));
  const OperationInfo* best = nullptr;
  for (const OperationInfo& info : operation_table()) {
    if (info.level != level || info.method != method) continue;
    if (!selects(info.selector, query) || !selects(info.selector2, query)) continue;
    if (!info.selecting_header.empty() && headers.find(info.selecting_header) == nullptr) continue;
    if (best == nullptr || weight_of(info) > weight_of(*best)) best = &info;
  }
  // A sub-resource comes before the method: it may be one that we do not know yet.
  for (const Query::Parameter& parameter : query.parameters()) {
    if (best == nullptr ? is_selector_of_any(parameter.name) : !is_accounted_for(*best, parameter))
      return not_implemented(parameter.name);
  }
  if (best == nullptr) {
    return S3Error{S3Code::MethodNotAllowed}
        .with("Method", std::string(method))
        .with("ResourceType", std::string(resource_type(level)));
  }
  return best;
}

}  // namespace predastore::s3
