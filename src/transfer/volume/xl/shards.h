#pragma once

#include "volume/xl/xl_meta.h"

namespace predastore::volume {

// One drive's share of a version.
struct Shard {
  std::uint64_t index = 0;
  std::shared_ptr<const ReadOnlyTree> drive{};
  ReadOnlyFile meta{};  // open only for an inline shard
  std::optional<Extent> inline_shard{};
};

// Verifies the hash of every piece, and replaces missing and damaged ones from parity. `path` is
// the directory of xl.meta.
std::shared_ptr<const Content> make_sharded_content(std::string path, Layout layout,
                                                    std::vector<Part> parts,
                                                    std::vector<Shard> shards);

// The 32 bytes that precede a piece.
std::string hash_piece(ByteSpan piece);

}  // namespace predastore::volume
