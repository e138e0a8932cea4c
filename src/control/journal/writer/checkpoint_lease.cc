#include "journal/writer/checkpoint_lease.h"

#include <algorithm>
#include <tuple>

namespace predastore::journal {
namespace {

constexpr std::uint64_t kLeaseMinSeconds = 30;
constexpr std::uint64_t kLeaseMaxSeconds = 600;

// About the time that a new checkpoint needs to get as far.
Duration lease_for(std::uint64_t piece_count) {
  return 1s * static_cast<int>(std::clamp(piece_count, kLeaseMinSeconds, kLeaseMaxSeconds));
}

bool share_checkpoint(const PieceName& a, const PieceName& b) {
  return a.is_checkpoint() && b.is_checkpoint() &&
         std::tie(a.history, a.last, a.run) == std::tie(b.history, b.last, b.run);
}

std::uint64_t count_leading_pieces(const Catalog& catalog, const PieceName& any) {
  std::uint64_t count = 0;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (share_checkpoint(name, any) && name.first == count && piece.is_readable()) ++count;
  }
  return count;
}

}  // namespace

void CheckpointLease::offer(const Catalog& catalog, HistoryId history, Instant now) {
  next_.reset();
  PieceName newest;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.history == history && name.is_checkpoint() && piece.is_readable() &&
        std::tie(name.last, name.time_ms) >= std::tie(newest.last, newest.time_ms))
      newest = name;
  }
  if (newest.kind != PieceKind::checkpoint) return;
  newest.first = count_leading_pieces(catalog, newest);
  if (newest.first < kResumablePiecesMin) return;
  next_ = newest;
  until_ = now + lease_for(newest.first);
}

void CheckpointLease::recount(const Catalog& catalog) {
  if (!next_) return;
  next_->first = std::max(next_->first, count_leading_pieces(catalog, *next_));
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.kind == PieceKind::checkpoint_end && share_checkpoint(name, *next_) &&
        piece.fragment_count() == name.rs.width())
      until_ = {};
  }
}

Result<void> CheckpointLease::admit(const PieceName& piece, Instant now) {
  if (!next_ || !share_checkpoint(piece, *next_))
    return make_error(ErrorCode::Conflict, "the leader no longer waits for this checkpoint");
  if (piece.first > next_->first)
    return make_error(ErrorCode::Unavailable, "the leader has not listed all earlier pieces");
  // A writer that repeats a piece makes no progress.
  if (piece.first < next_->first) return {};
  ++next_->first;
  until_ = now + lease_for(piece.kind == PieceKind::checkpoint_end ? 0 : piece.first);
  return {};
}

bool CheckpointLease::expire(Instant now) {
  if (!next_ || now < until_) return false;
  next_.reset();
  return true;
}

}  // namespace predastore::journal
