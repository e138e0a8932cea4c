#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore::net {

inline constexpr std::string_view kTcpFailurePrefix = "TCP: ";

inline Error make_tcp_failure(std::string_view reason) {
  return make_error(ErrorCode::Unavailable, std::string{kTcpFailurePrefix}.append(reason));
}

// A TCP connection broke. The peer may still be reachable, so an idempotent request can be retried.
inline bool is_tcp_failure(const Error& error) {
  return error.code == ErrorCode::Unavailable && error.detail.starts_with(kTcpFailurePrefix);
}

}  // namespace predastore::net
