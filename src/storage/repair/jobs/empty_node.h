#pragma once

#include <functional>

#include "env/clock.h"
#include "meta/meta_service.h"

namespace predastore::repair {

// Succeeds if the metadata journal needs no drive of a drained node. Empty: there is no journal.
using JournalCheck = std::function<Task<Result<void>>(NodeId, Instant deadline)>;

struct EmptyNodeOptions {
  std::uint32_t page_layouts = 4096;  // looked at in one read of the metadata
  Duration look_for = 8s;
};

// Whether a node that is closed may be let go: no error when no chunk has a shard there. Nothing is
// placed on it any more, so what was looked at stays so. Conflict: there are shards. Unavailable:
// it cannot be told yet. All references outlive the call.
Task<Result<void>> check_node_is_empty(Clock& clock, meta::MetaService& meta, NodeId node,
                                       EmptyNodeOptions options = {});

}  // namespace predastore::repair
