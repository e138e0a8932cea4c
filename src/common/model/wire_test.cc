#include "model/wire.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace predastore::wire {
namespace {

struct Greeting {
  bool is_new = false;
  bool is_leader = false;
  std::vector<ShardRole> roles{};
  std::string name{};
  friend bool operator==(const Greeting&, const Greeting&) = default;
};

constexpr auto kGreetingFields = [](auto& io, auto& greeting) {
  io.version(1, "unsupported greeting");
  io.flags(greeting.is_new, greeting.is_leader);
  io.list(greeting.roles, Count8{2}, io);
  if (io.has_more(!greeting.name.empty())) io.text(greeting.name, 2);
  io.end();
};

Result<Greeting> greeting_of(std::string_view hex) {
  return decode<Greeting>(kGreetingFields, as_bytes(from_hex(hex).value()), "invalid greeting");
}

TEST(Wire, one_field_list_writes_and_reads) {
  const Greeting greeting{false, true, {ShardRole{7}}, "ab"};
  EXPECT_EQ(to_hex(as_bytes(encode(kGreetingFields, greeting))), "01020107020000006162");
  EXPECT_EQ(*greeting_of("01020107020000006162"), greeting);
}

TEST(Wire, an_optional_tail_is_complete_or_absent) {
  EXPECT_EQ(to_hex(as_bytes(encode(kGreetingFields, Greeting{}))), "010000");
  EXPECT_EQ(*greeting_of("010000"), Greeting{});
  EXPECT_FALSE(greeting_of("01000002"));
}

TEST(Wire, the_reader_enforces_limits) {
  EXPECT_TRUE(greeting_of("0100020708"));
  EXPECT_FALSE(greeting_of("010003070809"));
  EXPECT_FALSE(greeting_of("01000003000000616263"));
  EXPECT_EQ(greeting_of("010000020000006162ff").error().detail,
            "invalid greeting: length mismatch");
}

TEST(Wire, the_first_failure_decides_the_error) {
  EXPECT_EQ(greeting_of("").error().code, ErrorCode::Corruption);
  EXPECT_EQ(greeting_of("02ff").error().code, ErrorCode::Unsupported);
  EXPECT_EQ(greeting_of("0104ff").error().detail, "invalid greeting: unknown flag");
}

TEST(Wire, the_writer_truncates_only_where_the_message_allows_it) {
  const std::vector<std::uint8_t> numbers{7, 8, 9};
  Encoder out;
  Writer writer{out};
  writer.list(numbers, Count8{2}, writer);
  writer.truncated_list(numbers, Count8{2}, writer);
  writer.text("abc", 2);
  EXPECT_EQ(to_hex(as_bytes(out.str())), "03070809020708020000006162");
}

TEST(Wire, a_false_count_allocates_no_memory_for_missing_items) {
  const std::string bytes(4 + 8, '\xff');
  Reader reader{as_bytes(bytes)};
  std::vector<NodeId> nodes;
  reader.list(nodes, Count32{}, reader);
  EXPECT_FALSE(reader.ok());
  EXPECT_LE(nodes.capacity(), 2U);
}

}  // namespace
}  // namespace predastore::wire
