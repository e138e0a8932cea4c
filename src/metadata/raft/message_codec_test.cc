#include "raft/message_codec.h"

#include <gtest/gtest.h>

#include "base/codec.h"

namespace predastore::raft {
namespace {

TEST(MessageFrame, has_the_bytes_of_the_encoded_message) {
  const std::string members =
      encode_configuration(configuration_of({{VoterId{1}, NodeId{1}, true}}));
  Message head;
  head.kind = MessageKind::append;
  head.term = 3;
  head.index = 7;
  Message whole = head;
  for (const std::string& command : {std::string(70'000, 'a'), std::string(1024, 'b'), members,
                                     std::string{}, std::string(1023, 'c'), std::string{}}) {
    const Buffer frame = frame_message(head, share_entries(whole.entries)).flatten();
    EXPECT_TRUE(frame.text() == Encoder{}.string(encode_message(whole)).str())
        << whole.entries.size();
    whole.entries.push_back({8 + whole.entries.size(), 3, command, command == members});
  }
}

TEST(MessageFrame, shares_large_commands) {
  Message head;
  head.kind = MessageKind::append;
  const auto entries = share_entries({{1, 0, std::string(4096, 'a')}});
  const BufferChain frame = frame_message(head, entries);
  EXPECT_EQ(frame.buffers().back().data(), as_bytes(entries[0]->command).data());
  EXPECT_EQ(entries[0].use_count(), 2);
}

}  // namespace
}  // namespace predastore::raft
