#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "journal/format/piece_name.h"
#include "raft/replica.h"

// The plaintext of a journal segment. It has every index from `first` to `last`:
//
//   segment := (index:u64 term:u64 command:string)*      Raft's own entries have no command
namespace predastore::journal {

void append_entry(std::string& segment, const raft::CommittedEntry& entry);
Result<std::vector<raft::CommittedEntry>> decode_segment(const PieceName& name,
                                                         ByteSpan segment);  // Corruption

// Proves that a log or a segment continues the journal. Index and term alone repeat after a
// rollback or a restore.
std::uint32_t link_of(const raft::CommittedEntry& entry);

// For a segment that contains the entry after `previous`. False if it is from a diverged log.
bool continues(const PieceName& previous, const PieceName& segment,
               const std::vector<raft::CommittedEntry>& entries);

}  // namespace predastore::journal
