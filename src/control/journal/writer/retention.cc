#include "journal/writer/retention.h"

#include <algorithm>
#include <tuple>

namespace predastore::journal {

std::vector<Piece> obsolete_pieces(const Catalog& catalog, const Retention& retention) {
  const std::vector<Checkpoint> finished = catalog.checkpoints();
  std::vector<PieceName> kept;
  for (const Checkpoint& checkpoint : finished) {
    if (checkpoint.name.history > retention.history || checkpoint.pieces.empty()) continue;
    // Plaintext must not outlive default encryption, and an old key may be retired.
    const bool is_fallback = kept.size() == 1 && retention.keeps_previous &&
                             kept.front().key_version == checkpoint.name.key_version;
    if (!kept.empty() && !is_fallback) break;
    kept.push_back(checkpoint.name);
  }

  const bool has_checkpoint = std::ranges::any_of(
      finished, [&](const Checkpoint& each) { return each.name.history == retention.history; });
  const std::optional<Piece> tip = catalog.tip_of(retention.history);
  PieceName newest_mark;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.kind == PieceKind::overrun) newest_mark = name;
  }

  const auto is_obsolete = [&](const PieceName& name) {
    if (name.history > retention.history) return false;
    if (name.history < retention.history && retention.keeps_other_histories) return false;
    const auto contains = [&name](const PieceName& end) {
      return std::tie(end.history, end.last, end.run) ==
             std::tie(name.history, name.last, name.run);
    };
    if (std::ranges::any_of(kept, contains)) return false;
    if (!kept.empty() &&
        std::tie(name.history, name.last) <= std::tie(kept.back().history, kept.back().last))
      return true;
    if (name.kind == PieceKind::overrun) return name != newest_mark;
    if (!retention.is_listing_complete) return false;
    // The remains of an interrupted checkpoint, and segments that follow no checkpoint.
    if (name.is_checkpoint()) return std::ranges::none_of(finished, contains, &Checkpoint::name);
    return !has_checkpoint && name.history == retention.history && tip &&
           name.last < tip->name.last;
  };
  std::vector<Piece> obsolete;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (is_obsolete(name)) obsolete.push_back(piece);
  }
  return obsolete;
}

bool retains_damage(const Catalog& catalog, const std::vector<Piece>& obsolete, HistoryId history) {
  return std::ranges::any_of(catalog.pieces(), [&](const auto& each) {
    return each.second.has_damaged_fragment && each.first.history == history &&
           !std::ranges::binary_search(obsolete, each.first, {}, &Piece::name);
  });
}

}  // namespace predastore::journal
