#include "journal/restore/recorded_members.h"

#include <gtest/gtest.h>

#include "meta/commands.pb.h"
#include "meta/state/records.h"

namespace predastore::journal {
namespace {

NodeRecord recorded_node(std::uint64_t id, const std::string& name) {
  return {NodeId{id}, name, "host" + std::to_string(id) + ":7700", "", ""};
}

TEST(RecordedMembers, a_node_that_joined_after_the_checkpoint_is_searched_or_declared_lost) {
  std::vector<NodeRecord> nodes{recorded_node(1, "n1"), recorded_node(2, "n2"),
                                recorded_node(3, "n3")};
  meta::pb::Entry entry;
  const auto add = [&entry] { return entry.add_proposals()->mutable_command(); };
  meta::pb::SetNodeState* removal = add()->mutable_set_node_state();
  removal->set_node(2);
  removal->set_state(3);
  meta::pb::NodeChange* change = add()->mutable_change_shape()->add_nodes();
  change->set_node(3);
  change->set_to(3);
  // The state machine accepts only the last of these.
  for (const auto& node : {recorded_node(2, "n2"), recorded_node(4, "n1"), recorded_node(5, "n3")})
    *add()->mutable_put_node()->mutable_node() = meta::to_message(node);
  follow_members(entry.SerializeAsString(), nodes);

  ScanOptions scan;
  scan.nodes[NodeId{1}] = "n1";
  const Result<void> checked = check_members_searched(nodes, scan, {});
  ASSERT_FALSE(checked);
  EXPECT_TRUE(checked.error().detail.starts_with("failed to reach n3 at host5:7700, which"));
  EXPECT_TRUE(check_members_searched(nodes, scan, {"n3"}));
  scan.optional_nodes.insert(NodeId{5});
  EXPECT_TRUE(check_members_searched(nodes, scan, {}));
  EXPECT_FALSE(check_members_searched(nodes, scan, {"n9"}));
}

}  // namespace
}  // namespace predastore::journal
