#include "journal/storage/catalog.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace predastore::journal {
namespace {

// Among attempts at the same entries, prefer the one that survives the most failures.
auto rank_of(const Piece& piece) {
  return std::pair{piece.fragment_count() - piece.name.rs.data_shards, piece.name.last};
}

bool is_same_checkpoint(const PieceName& a, const PieceName& b) {
  return std::tie(a.history, a.last, a.run) == std::tie(b.history, b.last, b.run);
}

}  // namespace

int Piece::fragment_count() const {
  int count = 0;
  for (auto at = fragments.begin(); at != fragments.end(); at = fragments.upper_bound(at->first))
    ++count;
  return count;
}

void Catalog::add(const FragmentName& fragment, DriveAddress drive) {
  Piece& piece = pieces_[fragment.piece];
  piece.name = fragment.piece;
  piece.fragments.emplace(fragment.role, drive);
}

std::uint64_t Catalog::stored_bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [name, piece] : pieces_) sum += name.fragment_bytes() * piece.fragments.size();
  return sum;
}

std::vector<HistoryId> Catalog::histories() const {
  std::vector<HistoryId> found;
  for (const auto& [name, piece] : pieces_) {
    if (name.kind != PieceKind::segment && name.kind != PieceKind::checkpoint_end) continue;
    if (found.empty() || found.back() != name.history) found.push_back(name.history);
  }
  return found;
}

HistoryId Catalog::newest_history() const {
  const std::vector<HistoryId> all = histories();
  return all.empty() ? HistoryId{} : all.back();
}

std::vector<Checkpoint> Catalog::checkpoints() const {
  std::vector<Checkpoint> found;
  for (const auto& [name, piece] : pieces_) {
    if (name.kind != PieceKind::checkpoint_end) continue;
    if (found.empty() || !is_same_checkpoint(found.back().name, name))
      found.push_back({name, pieces_of(name)});
  }
  std::ranges::sort(found, std::greater{}, [](const Checkpoint& each) {
    return std::tie(each.name.history, each.name.last, each.name.time_ms, each.name.run);
  });
  return found;
}

std::vector<Piece> Catalog::pieces_of(const PieceName& end) const {
  std::vector<Piece> found;
  const PieceName start{end.history, end.last, end.run, 0, PieceKind::checkpoint};
  for (auto at = pieces_.lower_bound(start);
       at != pieces_.end() && is_same_checkpoint(at->first, end); ++at) {
    const Piece& piece = at->second;
    if (!piece.name.is_checkpoint() || !piece.is_readable()) continue;
    if (piece.name.first > found.size()) break;
    if (piece.name.first == found.size())
      found.push_back(piece);
    else if (rank_of(piece) > rank_of(found.back()))
      found.back() = piece;
  }
  if (!found.empty() && found.back().name.kind != PieceKind::checkpoint_end) found.clear();
  return found;
}

Chain Catalog::chain_from(Checkpoint checkpoint, std::uint64_t through) const {
  std::vector<const Piece*> segments;
  for (const auto& [name, piece] : pieces_) {
    if (name.history == checkpoint.name.history && name.kind == PieceKind::segment &&
        piece.is_readable())
      segments.push_back(&piece);
  }
  std::ranges::stable_sort(segments, {}, [](const Piece* piece) { return piece->name.first; });
  Chain chain{std::move(checkpoint)};
  std::vector<const Piece*> candidates;  // contain the next entry
  for (auto unseen = segments.begin(); chain.end().last < through;) {
    const std::uint64_t index = chain.end().last + 1;
    while (unseen != segments.end() && (*unseen)->name.first <= index)
      candidates.push_back(*unseen++);
    std::erase_if(candidates, [index](const Piece* piece) { return piece->name.last < index; });
    if (candidates.empty()) break;
    chain.segments.push_back(
        *std::ranges::max(candidates, {}, [](const Piece* piece) { return rank_of(*piece); }));
  }
  return chain;
}

std::optional<Piece> Catalog::tip_of(HistoryId history) const {
  for (const PieceKind kind : {PieceKind::segment, PieceKind::checkpoint_end}) {
    const auto tip = std::find_if(pieces_.rbegin(), pieces_.rend(), [&](const auto& each) {
      return each.first.history == history && each.first.kind == kind && each.second.is_readable();
    });
    if (tip != pieces_.rend()) return tip->second;
  }
  return std::nullopt;
}

}  // namespace predastore::journal
