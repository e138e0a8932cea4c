#include "base/json/codec.h"

#include <gtest/gtest.h>

namespace predastore::json_test {

struct Leaf {
  std::uint32_t count = 7;
};
BOOST_DESCRIBE_STRUCT(Leaf, (), (count))

struct Tree : Leaf {
  std::optional<std::uint64_t> size{};
  Nullable<std::string> owner{};
  std::vector<std::string> tags{};
  JsonMap<Leaf> leaves{};
};
BOOST_DESCRIBE_STRUCT(Tree, (Leaf), (size, owner, tags, leaves))

TEST(JsonCodec, omits_an_empty_optional_and_writes_an_empty_nullable) {
  EXPECT_EQ(encode_json(Tree{}), R"({"count":7,"owner":null,"tags":[],"leaves":{}})");
}

TEST(JsonCodec, preserves_64_bit_integers_escapes_and_key_order) {
  const std::string text = R"({"count":1,"size":18446744073709551615,"owner":"a\"\n",)"
                           R"("tags":["x"],"leaves":{"z":{"count":2},"a":{"count":3}}})";
  Tree tree;
  ASSERT_TRUE(decode_json(text, tree, {.is_strict = true}));
  EXPECT_EQ(encode_json(tree), text);
}

TEST(JsonCodec, replaces_invalid_utf8_so_that_its_output_can_be_read) {
  Tree written;
  written.tags = {"caf\xe9", "caf\xc3\xa9", "cut \xe2\x82"};
  written.leaves.emplace_back("\xff", Leaf{});
  Tree tree;
  ASSERT_TRUE(decode_json(encode_json(written), tree, {.is_strict = true}));
  EXPECT_EQ(tree.tags, (std::vector<std::string>{"caf\ufffd", "caf\u00e9", "cut \ufffd\ufffd"}));
  EXPECT_EQ(tree.leaves.at(0).first, "\ufffd");
}

TEST(JsonCodec, ignores_bad_fields_unless_it_is_strict) {
  for (const char* text : {R"({"new":1})", R"({"count":"1"})", R"({"count":-1})",
                           R"({"count":4294967296})", R"({"count":1.5})", R"({"size":null})",
                           R"({"owner":1})", R"({"tags":[1]})", R"({"leaves":{"a":[]}})"}) {
    Tree tree;
    EXPECT_TRUE(decode_json(text, tree)) << text;
    EXPECT_EQ(encode_json(tree), encode_json(Tree{})) << text;
    EXPECT_FALSE(decode_json(text, tree, {.is_strict = true})) << text;
  }
}

TEST(JsonCodec, rejects_anything_but_an_object) {
  Tree tree;
  for (const char* text : {"", "[]", "null", "{", "{} x"})
    EXPECT_FALSE(decode_json(text, tree)) << text;
}

TEST(JsonCodec, filters_strings_and_map_keys) {
  Tree tree;
  const auto mark = [](std::string_view text) { return std::string{text} + "!"; };
  ASSERT_TRUE(decode_json(R"({"tags":["a"],"leaves":{"b":{}}})", tree, {.filter = mark}));
  EXPECT_EQ(tree.tags.at(0), "a!");
  EXPECT_EQ(tree.leaves.at(0).first, "b!");
}

TEST(JsonCodec, a_patch_preserves_unknown_fields) {
  EXPECT_EQ(patch_json(R"({"count":1,"new":[2]})", Leaf{}), R"({"count":7,"new":[2]})");
}

}  // namespace predastore::json_test
