#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy/context.h"
#include "access/policy/ip_range.h"
#include "s3/authorization/access_request.h"
#include "s3/authorization/client.h"
#include "s3/xml_requests.h"
#include "s3wire/tagging.h"

namespace predastore::s3 {

struct Endpoint {
  std::string region{};
  std::vector<access::policy::IpRange> trusted_proxies{};
};

// What differs between the actions of one request.
struct ActionScope {
  ObjectFact* object = nullptr;  // null unless the action applies to an existing object
  std::optional<std::string_view> version{};
  std::optional<std::string_view> prefix{};  // replaces the query parameter
};

// The aws: and s3: condition keys that describe a request. A key has the value that the operation
// will use, so a parameter that the operation ignores satisfies no condition.
class ConditionKeys final : public access::policy::Context {
 public:
  ConditionKeys(const Endpoint& endpoint, const AccessRequest& request, RequestFacts& facts,
                const ActionScope& scope, Versioning versioning)
      : endpoint_(endpoint),
        request_(request),
        facts_(facts),
        scope_(scope),
        versioning_(versioning) {}

  Values find(std::string_view key) const override;

 private:
  Values global_key(std::string_view key) const;
  Values s3_key(std::string_view name) const;
  Values signature_key(std::string_view name) const;
  Values header_key(std::string_view name) const;
  Values encryption_key(std::string_view name) const;
  Values lock_key(std::string_view name) const;
  ObjectLock requested_lock() const;
  Tags requested_object_tags() const;
  const CreateBucketDocument& requested_bucket() const;
  const Client& client() const;
  std::string_view document() const;

  const Endpoint& endpoint_;
  const AccessRequest& request_;
  RequestFacts& facts_;
  const ActionScope& scope_;
  Versioning versioning_;  // of the bucket that the action applies to
  // A policy can test hundreds of keys, so each input is parsed once.
  mutable std::optional<Tags> existing_tags_;
  mutable std::optional<Tags> requested_tags_;
  mutable std::optional<CreateBucketDocument> requested_bucket_;
  mutable std::optional<ObjectLock> requested_lock_;
  mutable std::optional<Client> client_;
  mutable std::optional<access::RequestContext> global_keys_;
};

}  // namespace predastore::s3
