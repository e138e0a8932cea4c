#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "access/identity/identity.h"
#include "crypto/holder.h"

namespace predastore::admin {

// An admin request and its outcome. It omits the bodies, which may contain secrets. Valid during
// the call that receives it.
struct AuditedRequest {
  std::string_view method{};
  std::string_view path{};
  std::string_view address{};
  std::string_view action{};  // empty without a route
  std::optional<crypto::Holder> holder{};
  const access::Identity* identity = nullptr;  // of a console user
  bool is_allowed = false;
  std::string reason{};
  unsigned status = 0;
};

using AuditHook = std::function<void(const AuditedRequest&)>;

}  // namespace predastore::admin
