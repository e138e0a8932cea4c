#include "features/keys/key_health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace predastore::features {
namespace {

kms::KeyReport three_nodes_with_one_key(bool is_used) {
  kms::KeyReport report;
  const kms::KeyVersion version{.number = 1, .provider = "keyring", .reference = "id"};
  report.keys.push_back({"default", {version}, is_used});
  for (const char* name : {"n1", "n2", "n3"})
    report.nodes.push_back({NodeId{report.nodes.size() + 1}, name, true, true});
  return report;
}

TEST(KeyHealth, a_key_that_protects_nothing_causes_no_finding) {
  kms::KeyReport report = three_nodes_with_one_key(false);
  report.nodes[0].keyring.is_on_drive = true;
  report.nodes[1].missing = {{"default", 1}};
  const KeyHealth health = judge_keys(report);
  EXPECT_TRUE(health.problems.empty());
  EXPECT_TRUE(health.needs.empty());
}

TEST(KeyHealth, a_used_key_causes_a_warning_until_it_is_exported) {
  kms::KeyReport report = three_nodes_with_one_key(true);
  const KeyHealth health = judge_keys(report);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_TRUE(health.problems[0].is_warning());
  EXPECT_STREQ(health.problems[0].advice->code, "keyring_export");
  report.keys[0].versions[0].is_exported = true;
  EXPECT_TRUE(judge_keys(report).problems.empty());
}

TEST(KeyHealth, only_stored_keys_of_running_nodes_count_as_copies) {
  kms::KeyReport report = three_nodes_with_one_key(true);
  EXPECT_EQ(judge_keys(report).needs.at(0).spare, 2);
  report.nodes[0].is_up = false;
  report.nodes[1].not_stored = {{"default", 1}};
  EXPECT_EQ(judge_keys(report).needs.at(0).spare, 0);
  report.nodes[2].missing = {{"default", 1}};
  const KeyHealth health = judge_keys(report);
  EXPECT_EQ(health.needs.at(0).spare, -1);
  EXPECT_EQ(health.nodes_missing_keys, 1U);
}

TEST(KeyHealth, a_node_without_vault_degrades_a_cluster_whose_key_is_in_vault) {
  kms::KeyReport report = three_nodes_with_one_key(true);
  report.keys[0].versions[0].provider = "vault";
  report.nodes[0].keyring.provider = report.nodes[1].keyring.provider = "vault";
  const KeyHealth health = judge_keys(report);
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_FALSE(health.problems[0].is_warning());
  EXPECT_THAT(health.problems[0].text, ::testing::HasSubstr("node n3 cannot use Vault"));
}

TEST(KeyHealth, the_failure_of_a_lost_version_ends_with_its_retirement) {
  kms::KeyReport report = three_nodes_with_one_key(false);
  std::vector<kms::KeyVersion>& versions = report.keys[0].versions;
  versions[0].provider = "vault";
  versions.push_back({.number = 2, .provider = "keyring", .reference = "id"});
  report.nodes[0].keyring.provider_error = "encryption key not found";
  EXPECT_EQ(judge_keys(report).problems.size(), 1U);
  versions[0].is_retired = true;
  EXPECT_TRUE(judge_keys(report).problems.empty());
  report.nodes[0].keyring.access_error = "Vault is sealed";
  EXPECT_EQ(judge_keys(report).problems.size(), 1U);
}

}  // namespace
}  // namespace predastore::features
