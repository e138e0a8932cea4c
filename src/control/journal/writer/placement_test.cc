#include "journal/writer/placement.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

namespace predastore::journal {
namespace {

std::vector<Holder> holders_of(std::uint64_t nodes, std::uint64_t drives, std::uint64_t zones = 0) {
  std::vector<Holder> holders;
  for (std::uint64_t node = 1; node <= nodes; ++node) {
    const auto zone = static_cast<ring::Zone>(zones == 0 ? 0 : 1 + node % zones);
    for (std::uint64_t drive = 1; drive <= drives; ++drive)
      holders.push_back({{NodeId{node}, drive}, zone});
  }
  return holders;
}

Chain chain_on(const std::vector<Holder>& holders, RsConfig objects) {
  const Placement placement = place_piece(holders, objects).value();
  Piece piece{{.rs = placement.rs}};
  for (std::uint8_t role = 0; role < placement.rs.width(); ++role)
    piece.fragments.emplace(ShardRole{role}, placement.drives[role]);
  return {{piece.name, {piece}}};
}

TEST(JournalPlacement, has_the_parity_of_objects_and_one_more_if_possible) {
  EXPECT_EQ(place_piece(holders_of(1, 1), {1, 0})->rs, (RsConfig{1, 0}));
  EXPECT_EQ(place_piece(holders_of(1, 2), {1, 0})->rs, (RsConfig{1, 1}));
  EXPECT_EQ(place_piece(holders_of(1, 4), {2, 1})->rs, (RsConfig{2, 2}));
  EXPECT_EQ(place_piece(holders_of(2, 1), {2, 1})->rs, (RsConfig{1, 1}));
  EXPECT_EQ(place_piece(holders_of(3, 4), {2, 1})->rs, (RsConfig{2, 1}));
  EXPECT_EQ(place_piece(holders_of(32, 4), {3, 2})->rs, (RsConfig{3, 3}));
  EXPECT_FALSE(place_piece({}, {2, 1}));
}

TEST(JournalPlacement, a_lost_drive_or_growth_weakens_a_chain_but_a_restart_does_not) {
  EXPECT_TRUE(is_weakened(chain_on(holders_of(3, 1), {2, 1}), holders_of(2, 1), {2, 1}));
  EXPECT_TRUE(is_weakened(chain_on(holders_of(1, 3), {2, 1}), holders_of(3, 3), {2, 1}));
  EXPECT_FALSE(is_weakened(chain_on(holders_of(2, 1), {2, 1}), holders_of(3, 1), {2, 1}));
  EXPECT_FALSE(is_weakened(chain_on(holders_of(4, 1), {2, 1}), holders_of(3, 1), {2, 1}));
}

TEST(JournalPlacement, a_pool_needs_its_own_checkpoint_and_every_later_segment) {
  const std::vector<Holder> ssd{Holder{{NodeId{1}, 1}}};
  const std::vector<Holder> hdd{Holder{{NodeId{1}, 2}}};
  const HistoryId history{1};
  Catalog catalog;
  const auto store = [&catalog](PieceName name, const std::vector<Holder>& pool) {
    name.attempt = static_cast<std::uint32_t>(pool[0].address.drive);
    catalog.add({name, ShardRole{0}}, pool[0].address);
  };
  const PieceName checkpoint{.history = history, .last = 5, .kind = PieceKind::checkpoint_end};
  store(checkpoint, ssd);
  EXPECT_FALSE(has_fragment_since(catalog, checkpoint, hdd[0].address));
  store({.history = history, .last = 9, .first = 6}, hdd);
  EXPECT_TRUE(has_fragment_since(catalog, checkpoint, hdd[0].address));
  const auto reach = [&catalog](const std::vector<Holder>& pool) -> std::uint64_t {
    const std::optional<Chain> chain = chain_in_pool(catalog, pool, 9);
    return chain ? chain->end().last : 0;
  };
  EXPECT_EQ(reach(ssd), 5U);
  EXPECT_EQ(reach(hdd), 0U);
  store(checkpoint, hdd);
  EXPECT_EQ(reach(hdd), 9U);
}

// Otherwise the leader would write checkpoints without end.
TEST(JournalPlacement, a_new_piece_is_on_separate_drives_and_never_weakened) {
  std::mt19937 generator{57};
  for (int round = 0; round < 500; ++round) {
    const std::uint64_t nodes = 1 + generator() % 12;
    const std::uint64_t drives = 1 + generator() % 4;
    std::vector<Holder> holders = holders_of(nodes, drives, generator() % 4);
    for (std::size_t i = 1; i < holders.size(); ++i)
      holders[i].space = static_cast<ring::Space>(generator() % 4);
    const RsConfig objects{static_cast<std::uint8_t>(1 + generator() % 16),
                           static_cast<std::uint8_t>(generator() % 9)};
    const Placement placement = place_piece(holders, objects).value();
    const std::set<DriveAddress> distinct{placement.drives.begin(), placement.drives.end()};
    ASSERT_EQ(distinct.size(), placement.rs.width());
    ASSERT_TRUE(placement.rs.parity_shards >= objects.parity_shards ||
                placement.rs.data_shards == 1);
    ASSERT_FALSE(is_weakened(chain_on(holders, objects), holders, objects)) << round;
  }
}

}  // namespace
}  // namespace predastore::journal
