#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "env/environment.h"
#include "model/feature_level.h"
#include "model/layout.h"
#include "model/object_id.h"

namespace predastore::chunk {

// For an object, or a part of one, whose chunks are about to be written.
inline ObjectId new_object_id(const Environment& env, FeatureLevel level,
                              const BucketRecord& bucket, std::string_view key) {
  if (level >= feature::kOrderedObjectIds) {
    std::array<std::byte, 18> suffix{};
    env.random.fill(suffix);
    const auto time_ms =
        static_cast<std::uint64_t>(env.clock.wall_now().time_since_epoch().count());
    return make_ordered_id(bucket.incarnation, time_ms, suffix);
  }
  std::array<std::byte, 16> salt{};
  env.random.fill(salt);
  return make_object_id(bucket.name, key, salt);
}

}  // namespace predastore::chunk
