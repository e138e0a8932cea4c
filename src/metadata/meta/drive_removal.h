#pragma once

#include <cstddef>

#include "meta/meta_service.h"

namespace predastore::meta {

// Conflict, with advice, if the pool needs more than `drives_left` drives on `node`.
Task<Result<void>> check_drive_removal(MetaService* meta, NodeId node, Pool pool,
                                       std::size_t drives_left, Instant deadline);

}  // namespace predastore::meta
