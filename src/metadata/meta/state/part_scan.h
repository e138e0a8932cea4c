#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "meta/state/records.h"

namespace predastore::meta {

// Some parts of an object, in order.
struct FoundParts {
  std::vector<pb::Part> parts;
  std::uint64_t begin_bytes = 0;  // of the first of them in the object
};

// Which parts are needed: the one of this number, or, if it is 0, those that hold these bytes.
struct PartsWanted {
  std::uint64_t first_byte = 0;
  std::uint64_t last_byte = 0;
  std::uint32_t number = 0;
};

// Of a stored pb::PartList only the parts that are wanted, and the last one. The others are passed
// over: an object may have 10,000 of them.
Result<FoundParts> find_parts(std::string_view part_list, const PartsWanted& wanted);

}  // namespace predastore::meta
