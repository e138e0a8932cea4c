#pragma once

#include <map>
#include <optional>
#include <vector>

#include "journal/storage/catalog.h"
#include "model/pool.h"
#include "ring/placement.h"

// Chooses the scheme and the drives of a piece. Pure.
namespace predastore::journal {

// A drive that can hold fragments.
struct Holder {
  DriveAddress address;
  ring::Zone zone = 0;
  ring::Space space = ring::Space::ample;  // none: it accepts no fragment now
  Pool pool{};
  friend bool operator==(const Holder&, const Holder&) = default;
};

struct Placement {
  RsConfig rs;
  std::vector<DriveAddress> drives{};  // by role
};

// Each pool stores every piece, so that its drives restore the metadata without any other pool.
std::map<Pool, std::vector<Holder>> holders_by_pool(const std::vector<Holder>& holders);

// As many fragments as `objects` has shards, and one more for parity if a further drive or node is
// available. With fewer drives, the piece keeps its parity and gets fewer data fragments. Prefers
// the first holders. None if no holder accepts a fragment.
std::optional<Placement> place_piece(const std::vector<Holder>& holders, RsConfig objects);

// Whether the chain survives fewer failures of drives, nodes or zones than objects are meant to,
// and a new checkpoint would survive more. Only fragments on `holders` count.
bool is_weakened(const Chain& chain, const std::vector<Holder>& holders, RsConfig objects);

// What a restore would read if only `holders` were left. It may end before `index`, or in an
// earlier history. None without a complete checkpoint.
std::optional<Chain> chain_in_pool(const Catalog& catalog, const std::vector<Holder>& holders,
                                   std::uint64_t index);

// Whether the drive has a fragment of this checkpoint or of a later segment.
bool has_fragment_since(const Catalog& catalog, const PieceName& checkpoint, DriveAddress drive);

}  // namespace predastore::journal
