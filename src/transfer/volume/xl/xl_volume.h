#pragma once

#include "volume/xl/erasure_set.h"

namespace predastore::volume {

// Searches all sets for each key, so it needs no placement function. NotFound if the deployment has
// more pools than `pool_count`.
Result<VolumePtr> open_xl_volume(std::string deployment, std::vector<ErasureSet> sets,
                                 std::size_t pool_count, std::vector<std::string> notes,
                                 const crypto::Secret& static_key);

}  // namespace predastore::volume
