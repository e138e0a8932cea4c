#include "journal/writer/retention.h"

#include <algorithm>
#include <tuple>

namespace predastore::journal {

std::vector<Piece> obsolete_pieces(const Catalog& catalog, const Retention& retention) {
  const std::vector<Checkpoint> finished = catalog.checkpoints();
  std::vector<PieceName> kept;
  for (const Checkpoint& checkpoint : finished) {
    if (checkpoint.name.history > retention.history || checkpoint.pieces.empty()) continue;
    // Once encryption is on, the plaintext does not stay as a fallback.
    const bool is_fallback = kept.size() == 1 && retention.keeps_previous &&
                             (kept.front().key_version == 0 || checkpoint.name.key_version != 0);
    if (!kept.empty() && !is_fallback) break;
    kept.push_back(checkpoint.name);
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
    // The remains of a checkpoint that was interrupted.
    return name.is_checkpoint() && retention.is_listing_complete &&
           std::ranges::none_of(finished, contains, &Checkpoint::name);
  };
  std::vector<Piece> obsolete;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (is_obsolete(name)) obsolete.push_back(piece);
  }
  return obsolete;
}

}  // namespace predastore::journal
