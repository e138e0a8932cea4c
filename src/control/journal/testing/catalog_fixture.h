#pragma once

#include <gtest/gtest.h>

#include "journal/storage/catalog.h"

namespace predastore::journal {

// Builds a catalog of 2+1 pieces on three nodes.
class CatalogFixture : public ::testing::Test {
 protected:
  PieceName add(PieceName name, std::uint8_t fragments = 3) {
    name.history = history_;
    name.key_version = key_version_;
    name.attempt = ++attempts_;
    name.rs = {2, 1};
    for (std::uint8_t role = 0; role < fragments; ++role)
      catalog_.add({name, ShardRole{role}}, {NodeId{role + 1U}, 1});
    return name;
  }
  PieceName add_segment(std::uint64_t first, std::uint64_t last, std::uint8_t fragments = 3) {
    return add({.last = last, .first = first}, fragments);
  }
  PieceName add_unfinished_checkpoint(std::uint64_t index, std::uint8_t fragments = 3) {
    return add({.last = index, .run = 1, .kind = PieceKind::checkpoint}, fragments);
  }
  // Returns the first of its two pieces.
  PieceName add_checkpoint(std::uint64_t index, std::uint8_t fragments = 3) {
    add({.last = index, .run = 1, .first = 1, .kind = PieceKind::checkpoint_end});
    return add_unfinished_checkpoint(index, fragments);
  }

  Catalog catalog_;
  HistoryId history_{1};
  std::uint32_t key_version_ = 0;
  std::uint32_t attempts_ = 0;
};

}  // namespace predastore::journal
