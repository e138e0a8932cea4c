#include "journal/compare/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "env/utc.h"

namespace predastore::journal {
namespace {

// Older releases store no cutoff, so only their newest history is known to be current.
HistoryId first_current_history(const Catalog& catalog, const Cutoff& cutoff) {
  return cutoff ? HistoryId{cutoff->history + 1} : catalog.newest_history();
}

bool is_later(const PieceName& name, const meta::JournalCutoff& cutoff) {
  return std::cmp_greater(name.time_ms, cutoff.time_ms);
}

}  // namespace

std::optional<PieceName> find_missing(const Catalog& catalog, const Cutoff& cutoff,
                                      std::uint64_t index) {
  const HistoryId current = first_current_history(catalog, cutoff);
  const auto is_missing = [&](const PieceName& name) {
    if (name.history >= current) return name.last > index;
    // The time excludes the entries that an earlier recovery has abandoned.
    return cutoff && !cutoff->is_loss_accepted && name.last > cutoff->index &&
           is_later(name, *cutoff);
  };
  std::optional<PieceName> found;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (is_missing(name) && (!found || name.last >= found->last)) found = name;
  }
  return found;
}

std::vector<PieceName> find_branch_ends(const Catalog& catalog, const Cutoff& cutoff) {
  const HistoryId current = first_current_history(catalog, cutoff);
  std::vector<PieceName> ends;
  std::set<std::pair<std::uint64_t, std::uint32_t>> continued;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.history < current || name.kind != PieceKind::segment) continue;
    ends.push_back(name);
    continued.emplace(name.first - 1, name.run);
  }
  std::erase_if(ends,
                [&](const PieceName& each) { return continued.contains({each.last, each.link}); });
  return ends;
}

std::optional<PieceName> find_abandoned(const Catalog& catalog, const meta::JournalCutoff& cutoff) {
  std::optional<PieceName> found;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.history.value() > cutoff.history || name.kind != PieceKind::segment) continue;
    if (name.last > cutoff.index || is_later(name, cutoff)) found = name;
  }
  return found;
}

std::uint64_t last_history(const Catalog& catalog, WallTime now) {
  return std::max(catalog.newest_history().value(),
                  static_cast<std::uint64_t>(now.time_since_epoch().count()));
}

std::string describe_entry(std::uint64_t index, std::int64_t time_ms) {
  if (time_ms == 0) return fmt::format("entry {}", index);
  return fmt::format("entry {} ({} UTC)", index,
                     utc_text(WallTime{std::chrono::milliseconds{time_ms}}));
}

std::string describe_entry(const PieceName& piece) {
  return describe_entry(piece.last, static_cast<std::int64_t>(piece.time_ms));
}

}  // namespace predastore::journal
