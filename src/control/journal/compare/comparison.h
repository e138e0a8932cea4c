#pragma once

#include <optional>
#include <string>
#include <vector>

#include "journal/storage/catalog.h"
#include "meta/state/recovery.h"

// Compares a replica with the names of the journal files. The journal has only committed entries,
// so a single fragment proves that its entries were acknowledged. The leader and the offline
// commands decide with the same functions. Pure.
namespace predastore::journal {

using Cutoff = std::optional<meta::JournalCutoff>;

// The piece with the highest index among those that a replica should have and lacks. `index` is
// that of the replica's last command.
std::optional<PieceName> find_missing(const Catalog& catalog, const Cutoff& cutoff,
                                      std::uint64_t index);

// The segments after the cutoff that no other segment continues. Every branch of a journal that has
// diverged ends with one.
std::vector<PieceName> find_branch_ends(const Catalog& catalog, const Cutoff& cutoff);

// The latest segment that the metadata left behind at the cutoff.
std::optional<PieceName> find_abandoned(const Catalog& catalog, const meta::JournalCutoff& cutoff);

// An id that is not below that of any history, including one that only absent drives have.
std::uint64_t last_history(const Catalog& catalog, WallTime now);

// For example "entry 57 (2026-01-31 12:00:00 UTC)". A time of 0 is omitted.
std::string describe_entry(std::uint64_t index, std::int64_t time_ms);
std::string describe_entry(const PieceName& piece);

}  // namespace predastore::journal
