#pragma once

#include <optional>

#include "env/clock.h"
#include "journal/storage/catalog.h"

namespace predastore::journal {

// A shorter checkpoint is cheaper to repeat than to wait for.
inline constexpr std::uint64_t kResumablePiecesMin = 2;

// Lets the writer of an interrupted checkpoint finish it. While the lease is held, the leader
// keeps the pieces and starts no other checkpoint. Pure.
class CheckpointLease {
 public:
  // For the newest checkpoint of the history, if it is unfinished and long enough to wait for.
  void offer(const Catalog& catalog, HistoryId history, Instant now);
  // Counts the pieces again, because one may have been in flight during the last listing.
  // The lease of a finished checkpoint expires.
  void recount(const Catalog& catalog);
  // Permits the piece, and extends the lease. Unavailable: earlier pieces were not listed.
  // Conflict: the checkpoint has no lease.
  Result<void> admit(const PieceName& piece, Instant now);
  // True if that ends the lease. Must not be called between a listing and its deletions.
  bool expire(Instant now);
  bool is_held() const { return next_.has_value(); }

 private:
  std::optional<PieceName> next_;  // the first piece that is not known to be written
  Instant until_{};
};

}  // namespace predastore::journal
