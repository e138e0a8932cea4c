#pragma once

#include "standby/mirror/mirror.h"

// The source's default encryption. A promotion turns it on, and never off.
namespace predastore::standby {

Task<Result<void>> record_cluster_settings(MirrorContext context, const Overview* overview,
                                           MirrorTimes times);
// What promote_cluster_settings() would not install now.
Task<Result<MirrorNotes>> preview_cluster_settings(MirrorContext context,
                                                   std::int64_t rewound_to_ms);
// Before the buckets open.
Task<Result<void>> promote_cluster_settings(MirrorContext context, std::int64_t rewound_to_ms);

}  // namespace predastore::standby
