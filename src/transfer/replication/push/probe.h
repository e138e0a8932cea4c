#pragma once

#include "env/environment.h"
#include "events/target.h"

namespace predastore::push {

// Tests the address and the keys of a target of the type s3. If the target names one bucket, this
// also lists it, and starts and aborts an upload. It stores no object.
Task<Result<void>> probe_target(Environment env, events::Target target);

}  // namespace predastore::push
