#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"

// The rules of IAM are functions over a Transaction, without I/O. Their errors are NotFound,
// AlreadyExists, InvalidArgument, NoSpace (a limit) and Conflict (the resource is in use).
// After an error the transaction must be discarded.
namespace predastore::access {

// A name of ASCII letters, digits and the given punctuation.
struct NameRule {
  std::size_t length_min = 1;
  std::size_t length_max = 64;
  std::string_view punctuation = "+=,.@_-";

  bool accepts(std::string_view name) const;
  // `what` is the subject of the error message, such as "user name".
  Result<void> check(std::string_view what, std::string_view name) const;
};

// Free text without control characters.
Result<void> check_text(std::string_view what, std::string_view text, std::size_t max_bytes);
// `what` is a plural, such as "users per account".
Result<void> check_limit(std::string_view what, std::ptrdiff_t count, std::ptrdiff_t limit);
Error not_found(std::string_view what, std::string_view name);
Error already_exists(std::string_view what, std::string_view name);

}  // namespace predastore::access
