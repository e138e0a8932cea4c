#pragma once

#include "env/clock.h"
#include "meta/meta_service.h"

namespace predastore::repair {

// Makes a planned change of shape in one command, and returns the job that moves the shards.
Task<Result<JobId>> make_change(Clock& clock, meta::MetaService& meta, meta::ShapeChange change);

}  // namespace predastore::repair
