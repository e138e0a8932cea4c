#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/strong.h"
#include "model/layout.h"

// Checkpoints and the journal are stored as erasure-coded pieces. Each fragment of a piece is a
// file whose name describes the piece, so a directory listing is the only index. See
// docs/internals/formats/journal.md.
namespace predastore::journal {

// Identifies an unbroken sequence of log entries. A later history has a higher id.
using HistoryId = Strong<std::uint64_t, struct HistoryIdTag>;

inline constexpr std::size_t kPieceGoalBytes = 4U << 20;
inline constexpr std::size_t kPieceMaxBytes = 15U << 20;  // the goal, and one entry of 8 MiB

enum class PieceKind : char {
  checkpoint = 'c',
  checkpoint_end = 'e',  // the last piece of a checkpoint
  overrun = 'o',         // empty: garbage up to `last` was collected without the journal
  segment = 's',         // consecutive log entries
};

struct PieceName {
  HistoryId history{};
  std::uint64_t last = 0;  // the index of the last entry in the segment or checkpoint
  // A checkpoint: random, and the same for all its pieces. A segment: the link before `first`.
  std::uint32_t run = 0;
  // The first index of a segment, or the position of the piece in its checkpoint.
  std::uint64_t first = 0;
  PieceKind kind = PieceKind::segment;
  std::uint32_t attempt = 0;      // random
  std::uint32_t link = 0;         // link_of() the entry `last`; 0: unknown
  std::uint64_t time_ms = 0;      // of the entry `last`, or of the checkpoint
  std::uint32_t key_version = 0;  // of the default master key; 0: not encrypted
  std::uint32_t size_bytes = 0;
  RsConfig rs{1, 0};

  bool is_checkpoint() const {
    return kind == PieceKind::checkpoint || kind == PieceKind::checkpoint_end;
  }
  std::size_t fragment_bytes() const {
    return (std::size_t{size_bytes} + rs.data_shards - 1) / rs.data_shards;
  }
  friend auto operator<=>(const PieceName&, const PieceName&) = default;
};

struct FragmentName {
  PieceName piece;
  ShardRole role;
  friend bool operator==(const FragmentName&, const FragmentName&) = default;
};

std::string file_name_of(const FragmentName& fragment);
// Accepts only the output of file_name_of(). Unsupported for a later format, else InvalidArgument.
Result<FragmentName> parse_file_name(std::string_view text);

}  // namespace predastore::journal
