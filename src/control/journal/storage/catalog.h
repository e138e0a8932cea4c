#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <vector>

#include "journal/format/piece_name.h"

namespace predastore::journal {

struct DriveAddress {
  NodeId node;
  std::uint64_t drive = 0;
  friend auto operator<=>(const DriveAddress&, const DriveAddress&) = default;
};

struct Piece {
  PieceName name;
  std::multimap<ShardRole, DriveAddress> fragments{};
  bool is_damaged = false;            // a read has failed
  bool has_damaged_fragment = false;  // according to a scrub

  int fragment_count() const;  // of different roles
  bool is_readable() const { return !is_damaged && fragment_count() >= name.rs.data_shards; }
};

struct Checkpoint {
  PieceName name;               // of its last piece
  std::vector<Piece> pieces{};  // in order; empty if any is unreadable
};

// What a restore reads: a checkpoint, and the segments that follow it without a gap.
struct Chain {
  Checkpoint checkpoint;
  std::vector<Piece> segments{};  // can overlap

  const PieceName& end() const { return segments.empty() ? checkpoint.name : segments.back().name; }
};

inline constexpr std::uint64_t kLastIndex = std::numeric_limits<std::uint64_t>::max();

// The fragments that a listing of the drives has found. The leader and the restore both decide from
// it, so `status` reports what a restore would find. Pure.
class Catalog {
 public:
  void add(const FragmentName& fragment, DriveAddress drive);
  void mark_fragment_damaged(const PieceName& name) {
    pieces_.at(name).has_damaged_fragment = true;
  }
  void mark_damaged(const PieceName& name) { pieces_.at(name).is_damaged = true; }

  const std::map<PieceName, Piece>& pieces() const { return pieces_; }  // by history and index
  std::uint64_t stored_bytes() const;
  // Oldest first. Omits a history that ended before it stored a segment or finished a checkpoint.
  std::vector<HistoryId> histories() const;
  HistoryId newest_history() const;  // 0 if there is none
  // Those whose last piece was written, newest first.
  std::vector<Checkpoint> checkpoints() const;
  // Ends at the first gap, or with the segment that contains `through`.
  Chain chain_from(Checkpoint checkpoint, std::uint64_t through = kLastIndex) const;
  // The readable segment with the highest index, or else the end of the newest checkpoint.
  std::optional<Piece> tip_of(HistoryId history) const;

 private:
  std::vector<Piece> pieces_of(const PieceName& end) const;

  std::map<PieceName, Piece> pieces_;
};

}  // namespace predastore::journal
