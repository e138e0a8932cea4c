#pragma once

#include <string>

#include "base/buffer.h"
#include "base/result.h"
#include "raft/shared_entry.h"

namespace predastore::raft {

// Messages between voters as bytes (docs/internals/formats/raft_messages.md). On a stream each one
// follows its length, a u32.

inline constexpr std::size_t kCommandMaxBytes = 8u << 20;
inline constexpr std::size_t kAppendBytesGoal = 1u << 20;  // an append is cut beyond this
inline constexpr std::size_t kMessageMaxBytes = kCommandMaxBytes + kAppendBytesGoal + (64u << 10);

std::string encode_message(const Message& message);
// The length and the bytes of `message` with `entries`. Large commands are not copied.
BufferChain frame_message(const Message& message, const std::vector<SharedEntry>& entries);
// Unsupported for another version, Corruption for what no voter sends. Believes no length.
Result<Message> decode_message(ByteSpan bytes);

// The question for the index of reads (rpc::MessageType::read_index), by a member that was in
// `asker.term` after they had begun.
struct ReadQuestion {
  std::uint64_t group = 0;
  Asker asker;
};
std::string encode_read_question(const ReadQuestion& question);
Result<ReadQuestion> decode_read_question(ByteSpan bytes);  // errors as above

// What a leader answers to it: it led in `term` when it was asked or later, and everything that was
// committed when it was asked is within `index`.
struct ReadPoint {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
};
std::string encode_read_point(const ReadPoint& point);
Result<ReadPoint> decode_read_point(ByteSpan bytes);  // errors as above

}  // namespace predastore::raft
