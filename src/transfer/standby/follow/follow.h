#pragma once

#include "copy/orders/order_sender.h"
#include "jobs/job_runner.h"
#include "standby/mirror/mirror.h"

namespace predastore::standby {

// Follows the source and serves `standby verify`, on the leader's home loop. Returns when there is
// no spec or it has an operation, and all orders have ended or were cancelled. What the arguments
// refer to outlives the call.
Task<Result<void>> follow(MirrorContext mirror, importer::OrderSender::Parts workers,
                          jobs::JobControl* control);

}  // namespace predastore::standby
