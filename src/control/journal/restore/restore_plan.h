#pragma once

#include <optional>
#include <string>
#include <vector>

#include "journal/storage/catalog.h"

namespace predastore::journal {

struct RestoreTarget {
  std::optional<HistoryId> history{};    // none: the newest
  std::optional<std::uint64_t> until{};  // the first entry to omit
};

struct RestorePlan {
  Chain chain;
  std::uint64_t last_index = 0;
  std::vector<std::string> warnings{};
  std::vector<std::string> other_histories{};
};

// Selects the newest readable checkpoint and the segments after it. Fails rather than stop at a gap
// or use an older history, unless `target` asks for that. Errors are for operators. Pure.
Result<RestorePlan> plan_restore(const Catalog& catalog, const RestoreTarget& target);

std::string describe_piece(const PieceName& name);

}  // namespace predastore::journal
