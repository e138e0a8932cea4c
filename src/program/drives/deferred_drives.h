#pragma once

#include <set>
#include <string>

#include "shard/drives/drive_set.h"

namespace predastore::drives {

// The directories of the new drives that would give an existing node its first pool labels. They
// must wait for kLowestServedLevel: releases without pools reject a label.
Task<std::set<std::string>> find_first_labels(Environment env,
                                              const shard::DriveSetOptions* options);

}  // namespace predastore::drives
