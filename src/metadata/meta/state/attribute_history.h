#pragma once

#include <cstddef>
#include <cstdint>

#include "model/layout.h"

// The earlier tags and locks of a standby's version (docs/internals/retained_versions.md).
namespace predastore::meta {

inline constexpr std::size_t kAttributeStatesMax = 16;

// Those that clients see, with the time 0.
AttributeState attributes_of(const ObjectRecord& record);
AttributeState attributes_at(const ObjectRecord& record, std::int64_t time_ms);
// Leaves the history unchanged.
void set_attributes(ObjectRecord& record, const AttributeState& state);

// Sets `state`, and adds it to the history. Drops the states that had ended at `horizon_ms`.
void append_attributes(ObjectRecord& record, AttributeState state, std::int64_t horizon_ms);
// For a version that is not rewound. Its history is outdated if it does not end with the present
// state, because the bucket was promoted in between.
void drop_outdated_attributes(ObjectRecord& record);

}  // namespace predastore::meta
