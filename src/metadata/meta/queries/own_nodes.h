#pragma once

#include <vector>

#include "env/task.h"
#include "meta/state/state_machine.h"
#include "model/layout.h"

namespace predastore::meta {

// The nodes as this replica has them, without a read barrier: it may be behind. For a node that
// knows of nobody else whom it could ask. Empty: there is no state yet.
Task<std::vector<NodeRecord>> nodes_known_to(StateMachine& state);

}  // namespace predastore::meta
