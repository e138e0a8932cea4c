#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"
#include "journal/restore/recovery_plan.h"

// The output that the recovery commands share.
namespace predastore::cli {

inline constexpr const char* kAfterRecovery =
    "next: start this node. The other nodes fetch the metadata from it. A node that has an old\n"
    "replica exits instead: run `predastore recover --yes` there, and start it again.\n";

void print_field(std::string_view label, std::string_view text);
// The journal, the replicas, and what could not be searched.
void print_sources(const journal::Sources& sources);
// What a recovery or restore on this node does to the votes of the others. Nothing without any.
void print_voter_change(const node::Config& config);
void print_set_aside(const std::vector<std::string>& paths);

}  // namespace predastore::cli
