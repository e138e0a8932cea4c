#include "raft/copies/copy_record.h"

#include <gtest/gtest.h>

namespace predastore::raft {
namespace {

TEST(CopyRecord, is_read_as_it_was_written_or_not_at_all) {
  CopyRecord record;
  record.cluster.bytes[3] = std::byte{9};
  record.node = NodeId{7};
  record.id = 11;
  record.promised = 5;
  record.agreed = {4, 2, {{11, "/a"}, {12, "/b"}}, {{21, "/a/data"}}};
  const std::string text = encode_copy_record(record);
  const auto decoded = decode_copy_record(as_bytes(text));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(encode_copy_record(*decoded), text);
  EXPECT_EQ(decoded->agreed.whole, record.agreed.whole);
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] = static_cast<char>(changed[i] ^ 4);
    EXPECT_FALSE(decode_copy_record(as_bytes(changed))) << i;
    EXPECT_FALSE(decode_copy_record(as_bytes(text.substr(0, i)))) << i;
  }
  std::string later = text;
  later[3] = '2';
  EXPECT_EQ(decode_copy_record(as_bytes(later)).error().code, ErrorCode::Unsupported);
  EXPECT_EQ(decode_copy_id(as_bytes(encode_copy_id(77))).value(), 77u);
  EXPECT_FALSE(decode_copy_id(as_bytes(text)));
}

TEST(CopyRecord, the_later_agreement_counts) {
  CopyAgreement first{1, 5, {}, {}};
  CopyAgreement second{2, 1, {}, {}};
  EXPECT_TRUE(second.is_later_than(first));
  EXPECT_FALSE(first.is_later_than(second));
  first.run = 2;
  EXPECT_TRUE(first.is_later_than(second));
  EXPECT_FALSE(first.is_later_than(first));
}

}  // namespace
}  // namespace predastore::raft
