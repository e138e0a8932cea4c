// The feature level of a cluster, and what a build does that does not know it.
#include "meta/testing/meta_fixture.h"
#include "meta/testing/raw_machine.h"

namespace predastore::meta {
namespace {

constexpr auto kFirst = static_cast<std::uint32_t>(FeatureLevel::first);
constexpr auto kSecond = static_cast<std::uint32_t>(FeatureLevel::second);

pb::Command raise(std::uint32_t from, std::uint32_t to) {
  pb::Command command;
  command.mutable_raise_feature_level()->set_from(from);
  command.mutable_raise_feature_level()->set_to(to);
  return command;
}

using MetaFeatureLevel = MetaTest;

TEST_F(MetaFeatureLevel, a_new_cluster_begins_at_the_level_of_its_build) {
  EXPECT_EQ(cluster().feature_level, kBuildFeatureLevel);
  EXPECT_EQ(context().feature_level, kBuildFeatureLevel);
}

TEST(FeatureLevelRules, a_level_rises_from_the_current_one_and_never_falls) {
  RawMachine raw;
  raw.initialise();  // as the first builds did, which knew no levels
  EXPECT_EQ(raw.machine().feature_level(), FeatureLevel::first);
  EXPECT_NE(raw.apply(raise(kSecond, kSecond)).code(), 0U);
  EXPECT_EQ(raw.apply(raise(kFirst, kSecond)).code(), 0U);
  EXPECT_EQ(raw.machine().feature_level(), FeatureLevel::second);
  EXPECT_NE(raw.apply(raise(kSecond, kFirst)).code(), 0U);
  EXPECT_NE(raw.apply(raise(kFirst, kSecond)).code(), 0U);
  EXPECT_EQ(raw.machine().feature_level(), FeatureLevel::second);
}

TEST(FeatureLevelRules, a_replica_stops_at_a_level_that_its_build_does_not_know) {
  RawMachine raw;
  raw.initialise();
  pb::Entry entry;
  entry.set_version(kEntryVersion);
  pb::Command command = raise(kFirst, static_cast<std::uint32_t>(kBuildFeatureLevel) + 1);
  command.set_version(kCommandVersion);
  *entry.add_proposals()->mutable_command() = std::move(command);
  entry.mutable_proposals(0)->mutable_command()->mutable_raise_feature_level()->set_build("9.9");
  const auto applied = raw.apply(entry);
  ASSERT_FALSE(applied);
  EXPECT_EQ(applied.error().code, ErrorCode::Unsupported);
  EXPECT_NE(applied.error().detail.find("install build 9.9 or a later one"), std::string::npos)
      << applied.error().detail;
}

std::string stored_system(RawMachine& raw) {
  return raw.machine().store().get(kSystem, "system").value().value();
}

// The first builds know records of version 1 and refuse all others, without a look at the level.
TEST(FeatureLevelRules, the_first_builds_refuse_a_state_above_their_level_and_no_other) {
  RawMachine raw;
  raw.initialise();
  EXPECT_TRUE(decode_record<pb::System>(stored_system(raw)));
  ASSERT_EQ(raw.apply(raise(kFirst, kSecond)).code(), 0U);
  const auto refused = decode_record<pb::System>(stored_system(raw));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::Unsupported);
  raw.flush();
  raw.open();  // this build goes on
  EXPECT_EQ(raw.machine().feature_level(), FeatureLevel::second);
}

TEST(FeatureLevelRules, a_state_of_a_later_level_names_the_build_that_is_needed) {
  pb::System system;
  system.set_feature_level(static_cast<std::uint32_t>(kBuildFeatureLevel) + 1);
  system.set_feature_level_build("9.9");
  const auto refused = decode_system(encode_system(system));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::Unsupported);
  EXPECT_NE(refused.error().detail.find("install build 9.9 or a later one"), std::string::npos);
}

}  // namespace
}  // namespace predastore::meta
