#pragma once

#include <vector>

#include "meta/state/state.h"
#include "model/storage_class.h"

namespace predastore::meta {

// The classes that an operator has set, by name. They share one row, so that a write context needs
// only one more point read.
std::vector<StorageClass> load_storage_classes(State& state);

}  // namespace predastore::meta
