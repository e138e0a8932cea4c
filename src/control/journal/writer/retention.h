#pragma once

#include <vector>

#include "journal/storage/catalog.h"

namespace predastore::journal {

struct Retention {
  HistoryId history{};                 // the current one
  bool is_listing_complete = false;    // an unreadable checkpoint cannot be on other drives
  bool keeps_previous = true;          // two checkpoints instead of one
  bool keeps_other_histories = false;  // an operator may still repeat a restore
};

// The pieces that no retained checkpoint needs. While a checkpoint is in progress, no listing
// counts as complete. Pure.
std::vector<Piece> obsolete_pieces(const Catalog& catalog, const Retention& retention);

// A piece of `history` that is not obsolete has a damaged fragment. Two checkpoints end that.
bool retains_damage(const Catalog& catalog, const std::vector<Piece>& obsolete, HistoryId history);

}  // namespace predastore::journal
