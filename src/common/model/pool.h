#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace predastore {

inline constexpr std::size_t kPoolNameMaxBytes = 15;
inline constexpr std::size_t kPoolsMax = 16;  // including `default`

// The label of a drive. `Pool{}` is the pool `default`, which sorts first. Trivially copyable.
class Pool {
 public:
  // Lower-case letters, digits and hyphens, starting with a letter. `none` is reserved.
  // InvalidArgument, with a message for the user.
  static Result<Pool> parse(std::string_view name);
  // The inverse of stored(). Corruption.
  static Result<Pool> from_stored(std::string_view stored);

  bool is_default() const { return name_[0] == '\0'; }
  std::string name() const { return is_default() ? "default" : stored(); }
  // For records and messages. Empty for `default`, so that they do not change without pools.
  std::string stored() const { return name_.data(); }

  friend auto operator<=>(const Pool&, const Pool&) = default;

 private:
  std::array<char, kPoolNameMaxBytes + 1> name_{};
};

}  // namespace predastore
