#pragma once

#include "jobs/job_runner.h"
#include "standby/control/snapshot.h"
#include "standby/mirror/mirror.h"

// The way back: a demoted cluster becomes the standby of its successor, and keeps its data.
namespace predastore::standby {

// Whether the successor had followed this bucket, and the new standby selects it.
bool is_rejoining(const Succession& succession, const Spec& spec, const std::string& bucket);

// The documents that `start` stores with the spec. Unless confirmed, InvalidArgument with a preview
// if this cluster may have versions or changes of identities that its successor lacks.
Result<void> plan_rejoin(const Demotion& demotion, const Succession& succession, bool is_confirmed,
                         std::string_view identity_changes, meta::StandbyDocuments& documents);
// The text for `identity_changes`. Identities that only this cluster has cannot stay, because the
// source may have revoked them.
Task<Result<std::string>> describe_identity_changes(MirrorContext context,
                                                    const NamedValues* source,
                                                    const Succession* succession,
                                                    const Demotion* demotion);

// Before the first follower: hands the buckets and identities to the standby. It can be repeated.
Task<Result<void>> prepare_rejoin(MirrorContext context, const Spec* spec,
                                  jobs::JobControl* control);
// Once the first copy is complete, a removal no longer shows a divergence. False until then.
Task<Result<bool>> conclude_rejoin(MirrorContext context, const Spec* spec);

}  // namespace predastore::standby
