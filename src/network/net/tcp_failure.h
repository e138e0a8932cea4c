#pragma once

#include <string_view>

#include "base/reason.h"

namespace predastore::net {

inline Error make_tcp_failure(std::string_view reason) {
  return make_error(Reason::tcp_failure, reason);
}

// A TCP connection broke. The peer may still be reachable, so an idempotent request can be retried.
inline bool is_tcp_failure(const Error& error) { return reason_of(error) == Reason::tcp_failure; }

}  // namespace predastore::net
