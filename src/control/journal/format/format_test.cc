#include <gtest/gtest.h>

#include <random>

#include "base/text.h"
#include "journal/format/envelope.h"
#include "journal/format/fragment.h"
#include "journal/format/segment.h"

namespace predastore::journal {
namespace {

constexpr const char* kGoldenName = "psj1-s-1700000000000-7-8-0-11-12-1700000000500-0-43-2+1.2";

TEST(JournalFormat, version_1_does_not_change) {
  const FragmentName name = parse_file_name(kGoldenName).value();
  const PieceName expected{HistoryId{1'700'000'000'000},
                           8,
                           0,
                           7,
                           PieceKind::segment,
                           11,
                           12,
                           1'700'000'000'500,
                           0,
                           43,
                           {2, 1}};
  EXPECT_EQ(name, (FragmentName{expected, ShardRole{2}}));
  std::string segment;
  append_entry(segment, {7, 2, ""});
  append_entry(segment, {8, 2, "abc"});
  const auto files = split_piece(ClusterId{}, name.piece, Buffer::copy_of(segment));
  EXPECT_EQ(to_hex(files.at(1).flatten()),
            "c7acb06c39b35aec000000000000020000000000000003000000616263");
  EXPECT_EQ(link_of({8, 2, "abc"}), 1101067771U);

  const auto envelope = parse_envelope(
      name.piece,
      Buffer::take(from_hex("010000007001000000720100000077000102030405060708090a0b0c0d0e0f1011"
                            "12131415161718191a1b1c1d1e1f9e740e4b9db24710f18fb1ef4a8e154180b43b")
                       .value()));
  EXPECT_EQ(envelope.value().key, (WrappedJournalKey{0, "p", "r", "w"}));
  EXPECT_EQ(decrypt_piece(crypto::Secret{"key"}, name.piece, *envelope).value().text(), "abc");
}

TEST(JournalFormat, other_names_are_rejected) {
  for (const char* text : {"", "incoming", "psj1", "../drive.id", "psj1-s-1-7-8-0-0-0-0-0-1-2+1.3",
                           "psj1-s-1-9-8-0-0-0-0-0-1-2+1.0", "psj1-x-1-7-8-0-0-0-0-0-1-2+1.0",
                           "psj1-s-1-7-8-0-0-0-0-0-1-0+1.0", "psj1-s-1/7-8-0-0-0-0-0-1-2+1.0",
                           "psj1-s-1-7-8-0-0-0-0-0-4000000000-2+1.0"})
    EXPECT_EQ(parse_file_name(text).error().code, ErrorCode::InvalidArgument) << text;
  EXPECT_EQ(parse_file_name("psj2-anything").error().code, ErrorCode::Unsupported);
}

TEST(JournalFormat, any_k_fragments_give_the_piece) {
  std::mt19937 generator{57};
  for (int round = 0; round < 300; ++round) {
    std::string bytes(1 + generator() % (round % 2 == 0 ? 20 : 3000), '\0');
    for (char& each : bytes) each = static_cast<char>(generator());
    const RsConfig rs{static_cast<std::uint8_t>(1 + generator() % 8),
                      static_cast<std::uint8_t>(generator() % 5)};
    const PieceName name{.size_bytes = static_cast<std::uint32_t>(bytes.size()), .rs = rs};
    const auto files = split_piece(ClusterId{}, name, Buffer::copy_of(bytes));
    std::map<ShardRole, Buffer> fragments;
    while (fragments.size() < rs.data_shards) {
      const ShardRole role{static_cast<std::uint8_t>(generator() % rs.width())};
      fragments[role] =
          verify_fragment(ClusterId{}, {name, role}, files[role.value()].flatten()).value();
    }
    ASSERT_EQ(join_fragments(name, fragments).value().text(), bytes) << round;
  }
}

TEST(JournalFormat, a_fragment_is_bound_to_its_cluster_and_name) {
  const FragmentName name{{.size_bytes = 4, .rs = {1, 1}}, ShardRole{0}};
  const Buffer file = split_piece(ClusterId{}, name.piece, Buffer::copy_of("data"))[0].flatten();
  ASSERT_TRUE(verify_fragment(ClusterId{}, name, file));
  EXPECT_FALSE(verify_fragment(ClusterId{{std::byte{1}}}, name, file));
  EXPECT_FALSE(verify_fragment(ClusterId{}, {name.piece, ShardRole{1}}, file));
  for (std::size_t i = 0; i < file.size(); ++i) {
    std::string damaged{file.text()};
    ++damaged[i];
    EXPECT_FALSE(verify_fragment(ClusterId{}, name, Buffer::take(damaged)));
    EXPECT_FALSE(verify_fragment(ClusterId{}, name, file.slice(0, i)));
  }
}

TEST(JournalFormat, a_piece_decrypts_only_with_its_key_and_at_its_position) {
  const JournalKey key{{1, "keyring", "id", "wrapped"}, crypto::Secret{"key"}};
  PieceName name{.last = 9, .first = 5, .key_version = 1};
  const Buffer piece = encrypt_piece(key, name, as_bytes("secret")).value();
  const Envelope envelope = parse_envelope(name, piece).value();
  EXPECT_EQ(envelope.key, key.stored);
  EXPECT_NE(encrypt_piece(key, name, as_bytes("secret")).value().text(), piece.text());
  EXPECT_EQ(decrypt_piece(key.plaintext, name, envelope).value().text(), "secret");
  EXPECT_FALSE(decrypt_piece(crypto::Secret{"other"}, name, envelope));
  ++name.first;
  EXPECT_FALSE(decrypt_piece(key.plaintext, name, envelope));
}

TEST(JournalFormat, a_segment_has_every_index_of_its_name) {
  std::string segment;
  append_entry(segment, {7, 2, "a"});
  EXPECT_TRUE(decode_segment({.last = 7, .first = 7}, as_bytes(segment)));
  EXPECT_FALSE(decode_segment({.last = 8, .first = 7}, as_bytes(segment)));
  append_entry(segment, {9, 2, "b"});
  EXPECT_FALSE(decode_segment({.last = 9, .first = 7}, as_bytes(segment)));
}

TEST(JournalFormat, a_segment_of_a_diverged_log_continues_nothing) {
  const PieceName previous{.last = 7, .link = link_of({7, 2, "a"})};
  EXPECT_TRUE(continues(previous, {.last = 8, .first = 7}, {{7, 2, "a"}, {8, 2, "b"}}));
  EXPECT_FALSE(continues(previous, {.last = 8, .first = 7}, {{7, 2, "x"}, {8, 2, "b"}}));
  EXPECT_TRUE(continues(previous, {.last = 8, .run = previous.link, .first = 8}, {{8, 2, "b"}}));
  EXPECT_FALSE(continues(previous, {.last = 8, .run = 1, .first = 8}, {{8, 2, "b"}}));
}

}  // namespace
}  // namespace predastore::journal
