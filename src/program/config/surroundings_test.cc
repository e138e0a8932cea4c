#include "config/surroundings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

namespace predastore::node {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

Config two_nodes() {
  Config config;
  config.ca_file = config.certificate_file = config.key_file = "/nowhere/file.pem";
  config.root_key_file = "/nowhere/root_key.toml";
  config.nodes = {{NodeId{1}, "n1", "10.0.0.1:7700", "10.0.0.1:9000", "10.0.0.1:7800"},
                  {NodeId{2}, "n2", "10.0.0.2:7700", "10.0.0.2:9000", "10.0.0.2:7800"}};
  return config;
}

TEST(Surroundings, large_machines_get_a_loop_for_each_processor) {
  Config config = two_nodes();
  config.threads = 0;
  const auto loops = [&config](std::size_t processors, std::uint64_t memory_gib = 64) {
    Config chosen = config;
    choose_loops(chosen, processors, memory_gib << 30);
    return std::pair{chosen.threads, chosen.has_transfer_loop};
  };
  EXPECT_EQ(loops(3), std::pair(1U, false));
  EXPECT_EQ(loops(4), std::pair(4U, false));
  EXPECT_EQ(loops(128), std::pair(kLoopsMax, false));
  EXPECT_EQ(loops(128, 4), std::pair(32U, false));
  EXPECT_EQ(loops(128, 1), std::pair(8U, false));
  config.startup.threads = 3;
  EXPECT_EQ(loops(128), std::pair(3U, false));
  config.threads = 5;
  EXPECT_EQ(loops(128), std::pair(5U, false));
  config.threads = config.startup.threads = 0;
  config.nodes.pop_back();
  EXPECT_EQ(loops(1), std::pair(1U, false));
  EXPECT_EQ(loops(3), std::pair(2U, true));
  config.threads = 2;
  EXPECT_EQ(loops(3), std::pair(2U, false));
}

TEST(Surroundings, addresses_of_nodes_are_reachable_and_their_own) {
  Config config = two_nodes();
  EXPECT_THAT(check_surroundings(config), Not(Contains(HasSubstr("of node"))));
  config.nodes[0].cluster_address = "0.0.0.0:7700";
  config.nodes[1].s3_address = "10.0.0.1:9000";
  config.nodes[1].admin_address = "[::]:7800";
  const auto problems = check_surroundings(config);
  EXPECT_THAT(problems, Contains(HasSubstr("cluster of node n1 is 0.0.0.0:7700")));
  EXPECT_THAT(problems, Contains(HasSubstr("admin of node n2 is [::]:7800")));
  EXPECT_THAT(problems,
              Contains("s3 of node n2 is 10.0.0.1:9000, which conflicts with s3 of node n1"));
}

// QUIC is UDP, the others are TCP.
TEST(Surroundings, one_port_may_be_used_once_for_each_protocol) {
  Config config = two_nodes();
  config.nodes[0].cluster_address = "10.0.0.1:9000";
  EXPECT_THAT(check_surroundings(config), Not(Contains(HasSubstr("of node"))));
}

TEST(Surroundings, files_that_are_missing_are_named) {
  const auto problems = check_surroundings(two_nodes());
  EXPECT_THAT(problems, Contains(HasSubstr("/nowhere/file.pem")));
  EXPECT_THAT(problems, Contains(HasSubstr("/nowhere/root_key.toml")));
}

class SurroundingsOfFiles : public ::testing::Test {
 protected:
  SurroundingsOfFiles() {
    std::string made = (std::filesystem::temp_directory_path() / "surroundings-XXXXXX").string();
    PREDA_ASSERT(::mkdtemp(made.data()) != nullptr);
    directory_ = made;
    config_ = two_nodes();
    config_.data_dir = (directory_ / "data").string();
    config_.root_key_file = (directory_ / "root_key.toml").string();
  }
  ~SurroundingsOfFiles() override { std::filesystem::remove_all(directory_); }
  void write_key() {
    std::ofstream{config_.root_key_file} << "access_key_id = \"a\"\nsecret_access_key = \"b\"\n";
  }

  std::filesystem::path directory_;
  Config config_;
};

TEST_F(SurroundingsOfFiles, a_secret_that_everybody_can_read_is_named) {
  using std::filesystem::perms;
  write_key();
  for (const auto& [mode, is_exposed] :
       {std::pair{0600, false}, {0640, false}, {0644, true}, {0602, true}}) {
    std::filesystem::permissions(config_.root_key_file, perms(mode));
    const auto exposed = exposed_secrets(config_);
    EXPECT_EQ(exposed.size(), is_exposed ? 1U : 0U) << std::oct << mode;
    if (is_exposed) {
      EXPECT_THAT(exposed, Contains(HasSubstr("chmod o-rwx " + config_.root_key_file)));
    }
  }
}

TEST_F(SurroundingsOfFiles, drives_on_one_file_system_are_named) {
  const std::string here = (directory_ / "a").string();
  config_.drives = {{here, here}, {(directory_ / "b").string(), "b"}, {"/proc", "/proc"}};
  EXPECT_TRUE(shared_file_systems(config_).empty());  // two are not there yet
  std::filesystem::create_directories(directory_ / "a");
  EXPECT_TRUE(shared_file_systems(config_).empty());
  std::filesystem::create_directories(directory_ / "b");
  const auto shared = shared_file_systems(config_);
  ASSERT_EQ(shared.size(), 1U);
  EXPECT_THAT(shared[0], HasSubstr("the drives " + here + ", "));
}

TEST_F(SurroundingsOfFiles, the_first_key_is_needed_until_the_node_was_started) {
  EXPECT_FALSE(first_key_of(config_));
  write_key();
  const auto key = first_key_of(config_);
  ASSERT_TRUE(key);
  EXPECT_EQ((*key)->access_key_id, "a");
  std::filesystem::create_directories(directory_ / "data" / "meta");
  EXPECT_TRUE((*first_key_of(config_)).has_value());  // it may not have got through
  std::filesystem::remove(config_.root_key_file);
  const auto later = first_key_of(config_);
  ASSERT_TRUE(later) << later.error().to_string();
  EXPECT_FALSE(later->has_value());
}

}  // namespace
}  // namespace predastore::node
