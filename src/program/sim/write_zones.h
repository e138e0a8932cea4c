#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/linearizability.h"

namespace predastore::sim {

// Where every value is written once, a write and the reads of its value stand together in every
// order that explains them. So two such groups contradict each other when each has an operation
// that ended before one of the other began (Gibbons and Korach, Testing Shared Memories, 1997).
// Unlike a search this always comes to an end, however many operations overlap.

// Whether the history has nothing but reads and unconditional writes.
bool has_zones(const std::vector<RegisterOperation>& history);

// As find_contradiction(), of a history that has zones.
std::optional<std::string> find_contradiction_of_zones(
    const std::vector<RegisterOperation>& history);

}  // namespace predastore::sim
