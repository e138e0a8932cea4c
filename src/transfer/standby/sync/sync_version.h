#pragma once

#include <cstdint>

#include "copy/versions/version_tasks.h"

// The tasks of a standby. They act on what the source has now, so the order in which they run does
// not matter, as long as only one of them runs for a version. See docs/internals/standby.md.
namespace predastore::standby {

copy::TaskFunction select_task(const copy::VersionTask& task);

// The source's response to a request for the version.
enum class AtSource : std::uint8_t { absent, replaced_by_marker, present };
// What a listing or the feed has reported about the end of the local version.
enum class EndReport : std::uint8_t { none, unlisted, removed, overwritten };
// When the local version becomes a retained one.
enum class Removal : std::uint8_t { none, now, at_reported_time, at_overwrite };

// A removal needs both a report and the source's denial.
constexpr Removal decide_removal(AtSource source, EndReport report) {
  if (source == AtSource::present || report == EndReport::none) return Removal::none;
  // A promotion must not revive the version after that time.
  if (report == EndReport::overwritten) return Removal::at_overwrite;
  if (source == AtSource::replaced_by_marker) return Removal::none;  // the marker's copy ends it
  return report == EndReport::unlisted ? Removal::now : Removal::at_reported_time;
}

enum class LocalCopy : std::uint8_t { other_or_none, unreadable, other_attributes, equal };
enum class SyncStep : std::uint8_t { none, copy, repair, update };

// After the removal, if any.
constexpr SyncStep decide_sync(AtSource source, LocalCopy local) {
  if (source == AtSource::absent || local == LocalCopy::equal) return SyncStep::none;
  if (local == LocalCopy::other_attributes) return SyncStep::update;
  return local == LocalCopy::unreadable ? SyncStep::repair : SyncStep::copy;
}

}  // namespace predastore::standby
