#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "iam/parameters.h"

// The JSON bodies of requests. All errors are InvalidArgument. An unknown field with a value is an
// error, because ignoring it could drop a restriction.
namespace predastore::minio_admin {

struct UserRequest {
  std::string secret{};
  bool is_enabled = true;
};
Result<UserRequest> parse_user_request(std::string_view text);

struct MembersRequest {
  std::string group{};
  std::vector<std::string> members{};
  bool is_removal = false;
  std::optional<bool> is_enabled{};
};
Result<MembersRequest> parse_members_request(std::string_view text);

struct AttachmentRequest {
  std::string holder{};
  bool is_group = false;
  std::vector<std::string> policies{};
};
Result<AttachmentRequest> parse_attachment_request(std::string_view text);

// Empty strings and nullopt keep the current or default value.
struct KeyRequest {
  std::string user{};
  std::string id{};
  std::string secret{};
  std::string name{};
  std::string description{};
  std::optional<bool> is_enabled{};
  std::optional<std::string> policy{};       // empty: no policy
  std::optional<std::int64_t> expires_ms{};  // 0: never
};
Result<KeyRequest> parse_new_key_request(std::string_view text);
Result<KeyRequest> parse_key_update_request(std::string_view text);

// Bytes; 0 is unlimited.
Result<std::uint64_t> parse_quota_request(std::string_view text);

// Whether a user, group or key is enabled.
Result<bool> parse_status(std::string_view text);

using iam::invalid;

}  // namespace predastore::minio_admin
