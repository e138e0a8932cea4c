#pragma once

#include <string>

#include "env/clock.h"
#include "jobs/job_runner.h"
#include "kms/key_report.h"

namespace predastore::kms {
class KeyManager;
}

namespace predastore::features {

// The argument of a JobKind::key_rotation, such as "default:2". Each version has its own job,
// because the job of an earlier version may be in its last pass.
std::string rotation_argument(const kms::VersionName& version);

// Rewraps the bucket keys of one master key with its current version. Objects are not touched.
// Each key is replaced by compare-and-set, so the job can be interrupted at any point.
Task<Result<void>> run_key_rotation(kms::KeyManager* keys, Clock* clock, jobs::JobControl* control);

}  // namespace predastore::features
