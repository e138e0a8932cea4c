#include "journal/format/segment.h"

#include "base/codec.h"
#include "digest/crc.h"

namespace predastore::journal {

void append_entry(std::string& segment, const raft::CommittedEntry& entry) {
  const auto size_bytes = static_cast<std::uint32_t>(entry.command.size());
  segment += Encoder{}.le(entry.index).le(entry.term).le(size_bytes).str();
  segment += entry.command;
}

Result<std::vector<raft::CommittedEntry>> decode_segment(const PieceName& name, ByteSpan segment) {
  Decoder in{segment};
  std::vector<raft::CommittedEntry> entries;
  for (std::uint64_t index = name.first; in.remaining() > 0; ++index) {
    raft::CommittedEntry& entry = entries.emplace_back();
    entry.index = in.le<std::uint64_t>();
    entry.term = in.le<std::uint64_t>();
    entry.command = in.string();
    if (!in.ok() || entry.index != index)
      return make_error(ErrorCode::Corruption, "invalid log entry");
  }
  if (entries.empty() || entries.back().index != name.last)
    return make_error(ErrorCode::Corruption, "the entries do not match the file name");
  return entries;
}

std::uint32_t link_of(const raft::CommittedEntry& entry) {
  const std::string position = Encoder{}.le(entry.index).le(entry.term).str();
  return digest::crc32(as_bytes(entry.command), digest::crc32(as_bytes(position)));
}

bool continues(const PieceName& previous, const PieceName& segment,
               const std::vector<raft::CommittedEntry>& entries) {
  const std::uint32_t link = segment.first > previous.last
                                 ? segment.run
                                 : link_of(entries.at(previous.last - segment.first));
  return link == previous.link || link == 0 || previous.link == 0;
}

}  // namespace predastore::journal
