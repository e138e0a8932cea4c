#pragma once

#include <string>
#include <vector>

#include "admin/api/standby.h"
#include "admin/health.h"
#include "standby/control/snapshot.h"
#include "standby/mirror/mirror.h"

// Describes the standby to its operator. Nothing here contains the source's credentials.
namespace predastore::features {

admin::api::StandbyStatus describe_standby(const standby::Snapshot& snapshot,
                                           const standby::Store::Verifications& verifications);
// The failed and skipped versions of a bucket and, with a promotion, its inexact keys.
admin::api::StandbyProblemPage list_bucket_problems(const standby::Snapshot& snapshot,
                                                    const std::string& bucket);
void append_standby_problems(std::vector<admin::api::StandbyProblem>& problems,
                             const std::string& bucket,
                             const std::vector<standby::Difference>& differences);

// For `status` and the metrics.
admin::FeatureHealth judge_standby(const standby::Snapshot& snapshot,
                                   const standby::MirrorNotes& notes = {});
void judge_emptied_source(const standby::Snapshot& snapshot,
                          const std::vector<meta::BucketUse>& uses, admin::FeatureHealth& health);

// The clusters that follow this one.
using Standbys = std::vector<admin::api::StandbyContact>;
Task<Result<Standbys>> fetch_standbys(meta::SettingsService* meta, Instant deadline);
admin::FeatureHealth judge_standbys(const Standbys& standbys);

}  // namespace predastore::features
