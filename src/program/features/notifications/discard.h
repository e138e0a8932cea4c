#pragma once

#include "admin/route.h"

// Handlers that drop events. They also accept a target that only subscriptions name, and can be
// repeated after an error.
namespace predastore::features {

Error unknown_target(const std::string& name);

Task<Result<admin::api::DiscardedEvents>> discard_events(const admin::Call& call,
                                                         admin::api::DiscardEvents request);
Task<Result<admin::api::DiscardedEvents>> remove_target(const admin::Call& call,
                                                        admin::api::RemoveTarget request);

}  // namespace predastore::features
