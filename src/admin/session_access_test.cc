#include "admin/session_access.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "access/policy/admin_actions.h"
#include "admin/dispatcher.h"

namespace predastore::admin {
namespace {

// A Deny of an action that is missing there would be rejected.
TEST(AdminActions, the_policy_checks_know_the_action_and_resource_of_every_route) {
  std::set<std::string_view> on_buckets;
  std::set<std::string_view> on_cluster;
  for (const Route& route : routes()) {
    (route.path.starts_with("/v1/buckets/{") ? on_buckets : on_cluster)
        .insert(route.action.substr(access::policy::kAdminService.size()));
  }
  const auto as_set = [](auto names) { return std::set(names.begin(), names.end()); };
  EXPECT_EQ(as_set(access::policy::admin_actions_on_buckets()), on_buckets);
  EXPECT_EQ(as_set(access::policy::admin_actions_on_cluster()), on_cluster);
}

}  // namespace
}  // namespace predastore::admin
