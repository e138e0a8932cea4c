#pragma once

#include "admin/api/targets.h"

namespace predastore::cli {

void print_stored_target(const admin::api::StoredTarget& target);
void print_targets(const admin::api::TargetList& list);
// With its subscriptions in `list`.
void print_target(const admin::api::TargetDetails& target, admin::api::TargetList list);
void print_target_test(const admin::api::TargetTest& test);
void print_losses(const admin::api::DiscardedEvents& discarded);
// For `predastore status`.
std::string notification_line(const admin::api::NotificationStatus& status);

}  // namespace predastore::cli
