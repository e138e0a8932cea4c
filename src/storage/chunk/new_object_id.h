#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "env/environment.h"
#include "model/layout.h"
#include "model/object_id.h"

namespace predastore::chunk {

// For an object, or a part of one, whose chunks are about to be written.
inline ObjectId new_object_id(const Environment& env, const BucketRecord& bucket) {
  std::array<std::byte, 18> suffix{};
  env.random.fill(suffix);
  const auto time_ms = static_cast<std::uint64_t>(env.clock.wall_now().time_since_epoch().count());
  return make_ordered_id(bucket.incarnation, time_ms, suffix);
}

}  // namespace predastore::chunk
