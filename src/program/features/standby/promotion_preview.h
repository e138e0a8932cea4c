#pragma once

#include "admin/api/standby.h"
#include "standby/control/snapshot.h"

namespace predastore::features {

// Adds what the pending promotion of `decided` would do to each bucket of `status`.
Task<Result<void>> add_promotion_preview(const standby::MirrorContext* context,
                                         const standby::Snapshot* decided,
                                         admin::api::StandbyStatus* status);

}  // namespace predastore::features
