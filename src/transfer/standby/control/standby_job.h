#pragma once

#include "copy/orders/order_sender.h"
#include "jobs/job_runner.h"
#include "standby/mirror/mirror.h"

namespace predastore::standby {

// The work of JobKind::standby: follows the source, and performs the spec's operations. Returns
// when the standby has ended. What the arguments refer to outlives the call.
Task<Result<void>> run_standby_job(MirrorContext context, copy::OrderSender::Parts workers,
                                   jobs::JobControl* control);

}  // namespace predastore::standby
