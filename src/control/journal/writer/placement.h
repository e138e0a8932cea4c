#pragma once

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

// As many fragments as `objects` has shards, and one more for parity if a further drive or node is
// available. With fewer drives, the piece keeps its parity and gets fewer data fragments. Prefers
// the first holders. None if no holder accepts a fragment.
//
// The piece goes to the pool with the most failure domains. A pool is passed over if it is fuller
// or less safe than all drives together, which are the last resort.
std::optional<Placement> place_piece(const std::vector<Holder>& holders, RsConfig objects);

// Whether the chain survives fewer failures of drives, nodes or zones than objects are meant to,
// and a new checkpoint would survive more. Only fragments on `holders` count.
bool is_weakened(const Chain& chain, const std::vector<Holder>& holders, RsConfig objects);

// Whether a piece would have a fragment in the pool. True if there is no place for a piece.
bool may_use_pool(const std::vector<Holder>& holders, RsConfig objects, Pool pool);

bool has_fragment_on(const Chain& chain, DriveAddress drive);

}  // namespace predastore::journal
