#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "console/browser.h"
#include "console/session_store.h"

// Signs S3 and IAM requests for a session, with Signature Version 4. The gateway therefore
// authenticates and authorizes console users exactly as it does other clients.
namespace predastore::console {

struct SigningScope {
  std::string_view region;
  WallTime time;
  std::string_view service = "s3";
};

// Adds Host and the signature. `payload_hash` is in hexadecimal, or UNSIGNED-PAYLOAD.
// InvalidArgument if the gateway would reject the query.
Result<void> sign_request(http::RequestHead& head, const Session& session, SigningScope scope,
                          std::string_view payload_hash = "UNSIGNED-PAYLOAD");

struct PresignedGet {
  Origin endpoint{};
  std::string bucket{};
  std::string key{};
  std::string version_id{};
  std::chrono::seconds lifetime{};
};
// A role session gets a separate token, because its own is the cookie.
Result<std::string> presign(const PresignedGet& request, const Session& session,
                            SigningScope scope);

}  // namespace predastore::console
