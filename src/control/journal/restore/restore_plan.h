#pragma once

#include <optional>
#include <string>
#include <vector>

#include "journal/storage/catalog.h"

namespace predastore::journal {

// The remedy for an incomplete journal that loses nothing.
inline constexpr const char* kFindDrives =
    "If drives or nodes are missing, bring them back. If a node cannot run, attach its drives to "
    "this machine, and pass each to `predastore meta restore --from-drives --drive DIR`";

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
