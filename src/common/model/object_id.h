#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "model/ids.h"

namespace predastore {

// incarnation:8 time:6 random:18, big-endian, with the time in milliseconds since 1970. The ids of
// a bucket are adjacent and roughly in write order. Uniqueness does not depend on the time.
ObjectId make_ordered_id(Incarnation bucket, std::uint64_t time_ms,
                         const std::array<std::byte, 18>& random);

// False for an id of a release before 0.3.0, which is a salted SHA-256 hash.
bool is_ordered_id(const ObjectId& id, Incarnation bucket);

}  // namespace predastore
