#include "features/features.h"
#include "features/settings/settings_sync.h"
#include "meta/client/requests.h"
#include "meta/settings.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class SimulatedSharedSettings : public ObjectCluster {};

// A joining node would record itself as a founder, and inherit nothing.
TEST_F(SimulatedSharedSettings, followers_wait_for_the_leader_to_create_the_record) {
  const std::string name{meta::settings::kGatewaySettingsName};
  const auto record = [&] { return run(meta().get_setting(name, soon())).value(); };
  const auto exists = [&] { return record().has_value(); };
  start(3);
  for (std::size_t i = 0; i < 3; ++i) node(i).tasks().start(*node(i).features().settings);
  ASSERT_TRUE(holds_within(30s, exists));
  meta::MetaService& leader = node(node(0).replica().status().leader.value().value() - 1).meta();
  leader.rewrite_command = [name](meta::pb::Command& command) {
    if (command.change_setting().name() == name)
      command.mutable_change_setting()->set_has_value(false);
  };
  meta::pb::ChangeSetting removal;
  removal.set_name(name);
  removal.set_has_expected(true);
  removal.set_expected(record().value());
  ASSERT_TRUE(run(meta().submit(std::move(removal), soon())));
  EXPECT_FALSE(holds_within(5s, exists));
  leader.rewrite_command = nullptr;
  EXPECT_TRUE(holds_within(30s, exists));
}

}  // namespace
}  // namespace predastore::sim
