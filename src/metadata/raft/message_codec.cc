#include "raft/message_codec.h"

#include "base/codec.h"
#include "model/wire.h"

namespace predastore::raft {
namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::uint32_t kConfigurationFlag = 1u << 31;  // of an entry's command length
constexpr std::uint64_t kIndexMax = std::uint64_t{1} << 62;
constexpr std::size_t kSharedCommandMinBytes = 1024;

std::uint32_t length_field(const Entry& entry) {
  return static_cast<std::uint32_t>(entry.command.size()) |
         (entry.is_configuration ? kConfigurationFlag : 0);
}

void entry_fields(auto& io, auto& entry) {
  std::uint32_t length = length_field(entry);
  io(entry.term, length);
  io.set(entry.is_configuration, (length & kConfigurationFlag) != 0);
  io.raw(entry.command, length & ~kConfigurationFlag);
  io.check(!entry.is_configuration || decode_configuration(as_bytes(entry.command)).has_value(),
           "invalid configuration entry");
}

}  // namespace

constexpr auto kMessageFields = [](auto& io, auto& message) {
  io.version(kVersion, "unsupported Raft message version");
  io(message.kind);
  io.check(message.kind >= MessageKind::pre_vote && message.kind <= MessageKind::snapshot,
           "unknown type");
  io.flags(message.is_rejected);
  io(message.from, message.to, message.term, message.index, message.index_term, message.commit,
     message.round, message.hint);
  io.check(message.index <= kIndexMax && message.term <= kIndexMax, "number out of range");
  std::uint64_t index = message.index;
  std::uint64_t term = message.index_term;
  io.list(message.entries, wire::Count32{}, [&](auto& entry) {
    io.check(message.kind == MessageKind::append, "invalid entry count");
    entry_fields(io, entry);
    io.set(entry.index, ++index);
    io.check(entry.term >= term && entry.term <= message.term, "term out of sequence");
    term = entry.term;
  });
  io.end();
};

std::string encode_message(const Message& message) {
  PREDA_ASSERT(message.entries.empty() || message.kind == MessageKind::append);
  return wire::encode(kMessageFields, message);
}

BufferChain frame_message(const Message& message, const std::vector<SharedEntry>& entries) {
  PREDA_ASSERT(message.entries.empty());
  const std::string head = encode_message(message);  // ends with the entry count
  std::size_t size_bytes = head.size();
  for (const SharedEntry& entry : entries)
    size_bytes += sizeof(entry->term) + sizeof(std::uint32_t) + entry->command.size();
  Encoder out;
  out.le(static_cast<std::uint32_t>(size_bytes));
  out.raw(as_bytes(head).first(head.size() - sizeof(std::uint32_t)));
  out.le(static_cast<std::uint32_t>(entries.size()));
  BufferChain frame;
  for (const SharedEntry& entry : entries) {
    out.le(entry->term).le(length_field(*entry));
    if (entry->command.size() < kSharedCommandMinBytes) {
      out.raw(as_bytes(entry->command));
    } else {
      frame.append(Buffer::take(std::exchange(out, {}).take()));
      frame.append(Buffer{entry, as_bytes(entry->command)});
    }
  }
  frame.append(Buffer::take(std::move(out).take()));
  return frame;
}

Result<Message> decode_message(ByteSpan bytes) {
  return wire::decode<Message>(kMessageFields, bytes, "invalid Raft message");
}

constexpr auto kReadQuestionFields = [](auto& io, auto& question) {
  io.version(kVersion, "unsupported read index request version");
  io(question.group, question.asker.id, question.asker.term);
  io.check(question.asker.term <= kIndexMax);
  io.end();
};

std::string encode_read_question(const ReadQuestion& question) {
  return wire::encode(kReadQuestionFields, question);
}

Result<ReadQuestion> decode_read_question(ByteSpan bytes) {
  return wire::decode<ReadQuestion>(kReadQuestionFields, bytes, "invalid read index request");
}

constexpr auto kReadPointFields = [](auto& io, auto& point) {
  io.version(kVersion, "unsupported read index response version");
  io(point.term, point.index);
  io.check(point.term <= kIndexMax && point.index <= kIndexMax);
  io.end();
};

std::string encode_read_point(const ReadPoint& point) {
  return wire::encode(kReadPointFields, point);
}

Result<ReadPoint> decode_read_point(ByteSpan bytes) {
  return wire::decode<ReadPoint>(kReadPointFields, bytes, "invalid read index response");
}

}  // namespace predastore::raft
