#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "env/clock.h"
#include "meta/meta_service.h"
#include "meta/settings.h"
#include "repair/jobs/ring_change.h"

namespace predastore::cluster {

class RingFitter;

// A change of the ring that an operator reviews before applying it.
struct StagedRing {
  RingRecord ring{};          // its epoch is that of the ring that it replaces
  std::uint32_t version = 0;  // unique among all staged rings
  std::string text{};         // the stored form, which the apply command compares

  std::string encode() const { return text; }
  static std::optional<StagedRing> decode(std::string_view stored_text);
};
inline constexpr meta::Setting<StagedRing> kStagedRing{meta::settings::kStagedRingName};

// Identifies the change from epoch `from` to `ring`.
std::string ring_checksum(const RingRecord& ring, RingEpoch from);

// Whether the staged ring differs from `current` in a node, weight, pin or zone.
bool changes_ring(const StagedRing& staged, const RingRecord& current);

struct RingView {
  meta::Topology topology;
  std::optional<StagedRing> staged;  // absent if the ring has changed since it was staged
};
Task<Result<RingView>> fetch_ring(Clock& clock, meta::MetaService& meta);

struct RingAssignment {
  std::string node;                     // a name or an id
  std::optional<std::uint64_t> weight;  // pins the node; unchanged if absent
  std::optional<std::string> zone;      // unchanged if absent
  bool is_removed = false;
  bool is_dry_run = false;
  bool unpins = false;
};
// Adds the assignment to the staged ring, and fits its weights. Conflict if another one is staged
// concurrently.
Task<Result<RingView>> stage_assignment(Clock& clock, meta::MetaService& meta,
                                        const RingFitter& fitter, RingAssignment assignment);

// The ring of each pool after the staged change, if any. That of `default` comes first.
Task<Result<std::vector<RingRecord>>> fetch_target_rings(Clock& clock, meta::MetaService& meta,
                                                         const RingFitter& fitter, RingView view);

// Counts the shards that the rings would move.
Task<Result<repair::RingPreview::Counts>> preview_ring(Clock& clock, meta::MetaService& meta,
                                                       std::vector<RingRecord> records);

}  // namespace predastore::cluster
