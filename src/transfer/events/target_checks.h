#pragma once

#include "events/target.h"

// Errors are InvalidArgument. They quote no value, because any of them may be a misplaced secret.
namespace predastore::events {

inline constexpr std::size_t kTargetsMax = 100;
inline constexpr std::string_view kSigningSecretPrefix = "whsec_";

Result<void> check_target_name(std::string_view name);

struct TargetUrl {
  TargetType type = TargetType::webhook;
  std::string url{};         // without the credentials
  std::string recipients{};  // the scheme, the host and further brokers
  std::string shown{};       // also without a webhook's path and query, which often authenticate
  std::optional<std::string> user{};
  std::optional<std::string> password{};
  std::optional<std::string> token{};  // of nats://TOKEN@HOST
};
Result<TargetUrl> parse_target_url(std::string_view text);

// The rules and limits that need no client library. notify::make_sink() checks the others.
Result<void> check_target(const Target& target);

}  // namespace predastore::events
