#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore {

// Overload is marked in the detail, because older nodes reject error codes that they do not know.
inline constexpr std::string_view kOverloadPrefix = "overloaded: ";

// An Unavailable error whose cause is load. Nothing is broken, and the client should slow down.
inline Error make_overload_error(std::string_view reason) {
  return make_error(ErrorCode::Unavailable, std::string{kOverloadPrefix}.append(reason));
}

inline bool is_overload(const Error& error) {
  return error.code == ErrorCode::Unavailable && error.detail.starts_with(kOverloadPrefix);
}

}  // namespace predastore
