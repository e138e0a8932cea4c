#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "env/task.h"
#include "meta/state/state_machine.h"
#include "model/layout.h"

namespace predastore::meta {

// The nodes as this replica has them, without a read barrier: it may be behind. For a node that
// knows of nobody else whom it could ask. Empty: there is no state yet.
Task<std::vector<NodeRecord>> nodes_known_to(StateMachine& state);
// The same for a setting. Empty if it is not set.
Task<Result<std::string>> setting_known_to(StateMachine& state, std::string_view name);

}  // namespace predastore::meta
