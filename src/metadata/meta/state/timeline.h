#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "meta/state/transaction.h"

// The timeline lets another cluster detect that this one has returned to an earlier state, even if
// it has applied as many other entries since. See docs/internals/timeline.md.
namespace predastore::meta {

inline constexpr std::uint64_t kTimelineSpansMax = 16'384;  // ended branches, and ended periods

// Before the commands of `entry`, whose encoding is `bytes`.
void extend_timeline(Transaction& txn, const pb::Entry& entry, std::string_view bytes,
                     std::uint64_t term);

// An opaque text of hexadecimal digits. Empty until the timeline has an entry.
std::string timeline_position(const pb::Timeline& timeline);
// Whether the state includes all entries up to `position`. False for a malformed one.
bool timeline_contains(StateView& view, const pb::Timeline& timeline, std::string_view position);

}  // namespace predastore::meta
