#pragma once

#include "env/clock.h"
#include "meta/meta_service.h"

namespace predastore::repair {

// Makes a planned change of shape and answers with the job that moves what it moves. One command
// from the third feature level on. Below it one step after the other, with the job first, so that a
// failure between two steps leaves work for it rather than a change without it; all of it can be
// repeated.
Task<Result<JobId>> make_change(Clock& clock, meta::MetaService& meta, meta::ShapeChange change);

}  // namespace predastore::repair
