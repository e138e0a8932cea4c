#pragma once

#include <span>
#include <string>
#include <string_view>

#include "access/identity/identity.h"

namespace predastore::s3 {

// The decision about one action on one resource.
struct AccessCheck {
  std::string action{};
  std::string resource{};
  bool is_allowed = false;
  std::string reason{};  // names the deciding statement
};

// A finished S3, IAM or STS request, for auditing. Valid during the call that receives it.
struct DecidedRequest {
  std::string_view request_id;
  std::string_view operation;
  const access::Identity* identity;  // null if the request was not authenticated
  std::string_view source_ip;
  std::span<const AccessCheck> checks;  // empty if the request failed before the decision
  unsigned status;
  std::string_view error_code;
};

}  // namespace predastore::s3
