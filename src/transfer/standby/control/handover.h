#pragma once

#include "standby/control/start.h"

// The standby's side of a switchover: what a promotion checks at the source.
namespace predastore::standby {

enum class SourceRole : std::uint8_t {
  unknown,   // it does not respond, has no feed, or is no longer the cluster that was copied
  open,      // it accepts writes, and was not compared
  writing,   // it has uncopied or continuing writes
  idle,      // it accepts writes, and all are copied
  draining,  // it is demoted, and has uncopied writes
  demoted,   // and all writes are copied
  diverged,  // it has gone back in time, so each site may lack versions of the other
};
constexpr std::array<std::string_view, 7> json_names(SourceRole /*tag*/) {
  return {"unknown", "open", "writing", "idle", "draining", "demoted", "diverged"};
}
constexpr bool is_caught_up(SourceRole role) {
  return role == SourceRole::idle || role == SourceRole::demoted;
}

// Whether the standby has applied every change of objects that the overview shows.
bool has_copied_all(const Snapshot& snapshot, const Overview& overview);

// Checks the source, and requests the promotion unless this is a preview. Waits for some seconds if
// the source is demoted. A preview does not fail for a standby that is still `draining` then.
Task<Result<SourceRole>> request_promotion(const ControlContext* context, request::Promote wanted,
                                           bool is_preview);

// The settings that a promotion would not install now. Empty if the cluster is no standby.
Task<Result<MirrorNotes>> preview_dropped_settings(MirrorContext context,
                                                   std::optional<std::int64_t> to_ms);

}  // namespace predastore::standby
