#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "model/ids.h"

namespace predastore {

// SHA-256(bucket/path ‖ 0 ‖ salt): with a random salt, an id that no other write has.
ObjectId make_object_id(std::string_view bucket, std::string_view key,
                        const std::array<std::byte, 16>& salt);

// incarnation:8 time:6 random:18, big-endian, with the time in milliseconds since 1970. The ids of
// a bucket are adjacent and roughly in write order. Uniqueness does not depend on the time.
ObjectId make_ordered_id(Incarnation bucket, std::uint64_t time_ms,
                         const std::array<std::byte, 18>& random);

// False for a hashed id.
bool is_ordered_id(const ObjectId& id, Incarnation bucket);

}  // namespace predastore
