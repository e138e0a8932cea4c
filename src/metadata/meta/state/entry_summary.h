#pragma once

#include <string>

#include "raft/copies/standalone_history.h"

namespace predastore::meta {

// When a log entry was proposed, and whether it changes buckets, objects or uploads for a client.
// An entry that cannot be parsed counts as a client write.
raft::CommandSummary summarize_entry(const std::string& bytes);

// Whether an entry has only commands that an idle cluster proposes too, such as ticks.
bool is_idle_entry(const std::string& bytes);

}  // namespace predastore::meta
