#pragma once

#include <string_view>

#include "base/reason.h"

namespace predastore {

// An Unavailable error whose cause is load. Nothing is broken, and the client should slow down.
inline Error make_overload_error(std::string_view reason) {
  return make_error(Reason::overloaded, reason);
}

inline bool is_overload(const Error& error) { return reason_of(error) == Reason::overloaded; }

}  // namespace predastore
