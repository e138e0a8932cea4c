#include "journal/writer/retention.h"

#include <string>

#include "journal/testing/catalog_fixture.h"

namespace predastore::journal {
namespace {

class JournalRetention : public CatalogFixture {
 protected:
  JournalRetention() {
    add_checkpoint(10);
    add_segment(11, 18);
    add_segment(19, 25);
    add_checkpoint(20);
    add_segment(26, 40);
  }
  // The kind and last index of each piece.
  std::string obsolete(Retention retention = {}) {
    retention.history = history_;
    std::string text;
    for (const Piece& piece : obsolete_pieces(catalog_, retention))
      text += static_cast<char>(piece.name.kind) + std::to_string(piece.name.last) + " ";
    return text;
  }
};

TEST_F(JournalRetention, two_checkpoints_replace_a_damaged_piece_of_the_current_history) {
  const auto has_damage = [this](HistoryId history) {
    return retains_damage(catalog_, obsolete_pieces(catalog_, {.history = history}), history);
  };
  EXPECT_FALSE(has_damage(history_));
  catalog_.mark_fragment_damaged(add_segment(41, 45));
  add_checkpoint(45);
  EXPECT_TRUE(has_damage(history_));
  EXPECT_FALSE(has_damage(next(history_)));
  add_checkpoint(46);
  EXPECT_FALSE(has_damage(history_));
}

TEST_F(JournalRetention, keeps_two_checkpoints_and_the_segments_after_the_older) {
  EXPECT_EQ(obsolete(), "");
  add_checkpoint(30);
  EXPECT_EQ(obsolete(), "c10 e10 s18 ");
  EXPECT_EQ(obsolete({.keeps_previous = false}), "c10 e10 s18 c20 e20 s25 ");
}

TEST_F(JournalRetention, an_unreadable_checkpoint_replaces_nothing) {
  add_checkpoint(30, 1);
  add_unfinished_checkpoint(35);
  EXPECT_EQ(obsolete(), "");
  EXPECT_EQ(obsolete({.is_listing_complete = true}), "c35 ");
}

TEST_F(JournalRetention, an_encrypted_checkpoint_replaces_all_plaintext) {
  key_version_ = 1;
  add_checkpoint(40);
  EXPECT_EQ(obsolete(), "c10 e10 s18 c20 e20 s25 s40 ");
}

TEST_F(JournalRetention, the_history_before_a_restore_stays_until_the_sweep_is_on) {
  history_ = HistoryId{2};
  add_checkpoint(15);
  add_checkpoint(16);
  EXPECT_EQ(obsolete({.keeps_other_histories = true}), "");
  EXPECT_EQ(obsolete(), "c10 e10 s18 c20 e20 s25 s40 ");
  history_ = HistoryId{1};
  EXPECT_EQ(obsolete(), "");
}

TEST_F(JournalRetention, a_history_without_a_checkpoint_does_not_grow) {
  history_ = HistoryId{2};
  for (const std::uint64_t index : {50U, 51U}) {
    add_segment(index, index);
    add({.last = index, .kind = PieceKind::overrun});
  }
  EXPECT_EQ(obsolete({.is_listing_complete = true}), "o50 s50 ");
}

}  // namespace
}  // namespace predastore::journal
