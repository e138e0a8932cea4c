#include "journal/writer/checkpoint_lease.h"

#include "journal/testing/catalog_fixture.h"

namespace predastore::journal {
namespace {

class JournalLease : public CatalogFixture {
 protected:
  PieceName piece(std::uint64_t position) const {
    return {history_, 20, 1, position, PieceKind::checkpoint};
  }
  bool is_offered() {
    lease_.offer(catalog_, history_, now_);
    return lease_.is_held();
  }

  CheckpointLease lease_;
  Instant now_{};
};

TEST_F(JournalLease, covers_only_the_newest_checkpoint_if_it_is_long_and_unfinished) {
  add_checkpoint(10);
  EXPECT_FALSE(is_offered());
  add(piece(0));
  add(piece(2));
  EXPECT_FALSE(is_offered());
  add(piece(1));
  EXPECT_TRUE(is_offered());
  PieceName foreign = piece(3);
  foreign.history = next(history_);
  EXPECT_EQ(lease_.admit(foreign, now_).error().code, ErrorCode::Conflict);
  add_checkpoint(30);
  EXPECT_FALSE(is_offered());
}

TEST_F(JournalLease, admits_no_gap_and_expires_without_progress) {
  add(piece(0));
  add(piece(1));
  ASSERT_TRUE(is_offered());
  EXPECT_EQ(lease_.admit(piece(3), now_).error().code, ErrorCode::Unavailable);
  add(piece(2));
  lease_.recount(catalog_);
  EXPECT_TRUE(lease_.admit(piece(3), now_ + 20s));
  EXPECT_FALSE(lease_.expire(now_ + 45s));
  EXPECT_TRUE(lease_.admit(piece(3), now_ + 45s));
  EXPECT_TRUE(lease_.expire(now_ + 55s));
  EXPECT_EQ(lease_.admit(piece(4), now_ + 55s).error().code, ErrorCode::Conflict);
}

}  // namespace
}  // namespace predastore::journal
