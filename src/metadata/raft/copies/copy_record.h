#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "base/result.h"
#include "model/ids.h"

namespace predastore::raft {

// A copy of the metadata, or the record of a drive. The id is random, made with it and lost with
// it, so that what comes back old is never taken for what there is now.
struct CopyName {
  std::uint64_t id = 0;
  std::string place;  // for people
  friend bool operator==(const CopyName&, const CopyName&) = default;
};

// Among the whole copies: enough other nodes have the metadata as well. When no copy is left here,
// this node gets it from them. Builds that do not know this id look for a copy that has it.
inline constexpr std::uint64_t kOtherNodes = ~std::uint64_t{0};

// What the drives of a node agree on: which copies of its metadata have all that was acknowledged.
// Of two the later one counts, by run and then by step.
struct CopyAgreement {
  std::uint64_t run = 0;  // of the process that wrote it; 0: nothing was agreed yet
  std::uint64_t step = 0;
  std::vector<CopyName> witnesses;  // the records, a majority of which has to have it
  std::vector<CopyName> whole;      // the copies; the first one is in use
  bool is_later_than(const CopyAgreement& other) const {
    return run != other.run ? run > other.run : step > other.step;
  }
  bool has_other_nodes() const { return !whole.empty() && whole.back().id == kOtherNodes; }
};

// On every drive of a node that has copies (docs/internals/formats/metadata_copies.md).
struct CopyRecord {
  ClusterId cluster;
  NodeId node;
  std::uint64_t id = 0;
  std::uint64_t promised = 0;  // nothing of an earlier run is written here any more
  CopyAgreement agreed;
};

std::string encode_copy_record(const CopyRecord& record);
// Corruption for what encode_copy_record() does not make; Unsupported: of another version.
Result<CopyRecord> decode_copy_record(ByteSpan bytes);

// The file that says which copy a directory has.
std::string encode_copy_id(std::uint64_t id);
Result<std::uint64_t> decode_copy_id(ByteSpan bytes);

// A log entry that was committed. Every drive stores a recent mark, so that a copy that was rolled
// back or has diverged is detected even when no other copy is available to compare it with.
struct CommitMark {
  std::uint64_t replica = 0;  // the mark applies to this replica only; see load_replica_digest()
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint64_t checksum = 0;  // of index, term and command
};
std::string encode_commit_mark(const CommitMark& mark);
Result<CommitMark> decode_commit_mark(ByteSpan bytes);

// The CRC-64 of each file of a standby copy's state, in the order of its manifest.
std::string encode_state_checksums(const std::vector<std::uint64_t>& checksums);
Result<std::vector<std::uint64_t>> decode_state_checksums(ByteSpan bytes);

}  // namespace predastore::raft
