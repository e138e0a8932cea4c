#pragma once

#include <compare>
#include <cstdint>

#include "model/ids.h"
#include "model/limits.h"

namespace predastore {

// Some roles of one chunk.
class RoleSet {
 public:
  constexpr RoleSet() = default;
  explicit constexpr RoleSet(std::uint32_t bits) : bits_(bits) {}  // bit i: role i

  constexpr std::uint32_t bits() const { return bits_; }
  constexpr bool empty() const { return bits_ == 0; }
  constexpr bool contains(ShardRole role) const { return (bits_ & bit(role)) != 0; }
  constexpr void add(ShardRole role) { bits_ |= bit(role); }
  constexpr void remove(ShardRole role) { bits_ &= ~bit(role); }
  friend constexpr auto operator<=>(RoleSet, RoleSet) = default;

 private:
  static constexpr std::uint32_t bit(ShardRole role) { return std::uint32_t{1} << role.value(); }
  std::uint32_t bits_ = 0;
};
static_assert(kDataShardsMax + kParityShardsMax <= 32);

}  // namespace predastore
