#include "procedures/recovery/adoption.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/text.h"
#include "cluster/members/members_file.h"
#include "crypto/self_renewal.h"
#include "drives/drive_edit.h"
#include "drives/drive_sections.h"
#include "env/config_files.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/stored_keys.h"
#include "procedures/recovery/adopt_drives.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/start/drive_survey.h"
#include "procedures/start/first_node.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

// A node with the data directory `lib` and the further drives `a` and `b`. Its configuration
// directory `etc` was moved to `backup`.
class AdoptionTest : public ::testing::Test {
 protected:
  void SetUp() override {
    base_ = (fs::canonical(fs::temp_directory_path()) / "predastore-adopt-XXXXXX").string();
    ASSERT_NE(::mkdtemp(base_.data()), nullptr);
    FirstNode wanted;
    wanted.directory = at("etc");
    wanted.data_dir = at("lib");
    wanted.pools.drives = {{at("a"), {}}, {at("b"), {}}};
    wanted.address.host = "127.0.0.1";
    ASSERT_TRUE(make_first_node(host_files(), wanted));
    files_ = drives::load_home_files(at("etc")).value();
    files_.contents.erase("ca.key");
    files_.contents.erase("operator.key");
    config_ = parse_startup_files(files_).value();
    save();
    fs::rename(at("etc"), at("backup"));
    options_.drives = {at("lib"), at("a"), at("b")};
    options_.config_file = at("etc/predastore.toml");
  }
  void TearDown() override { fs::remove_all(base_); }

  void save(drives::SavedKeys keys = {}) {
    shard::DriveMap map;
    map.node = config_.node_id;
    map.generation = ++generation_;
    map.files_checksum = drives::startup_checksum(files_);
    for (const node::DriveEntry& drive : config_.drives) {
      DriveId& id = map.drives[drive.directory];
      id.bytes.fill(static_cast<std::byte>(map.drives.size()));
    }
    for (const auto& [path, id] : map.drives) {
      fs::create_directories(path);
      std::ofstream{path + "/drive.id"}
          << shard::encode_drive_identity({config_.cluster_id, config_.node_id, id, path});
      ASSERT_TRUE(drives::store_drive_map(map, path));
      ASSERT_TRUE(drives::save_files(files_, path, keys));
    }
    std::ofstream{at("lib/drives.list")}
        << shard::encode_drive_list({config_.cluster_id, config_.node_id, {}, {}});
  }
  void add_peer() {
    files_.contents[drives::kMembersFile] = cluster::encode_known_members(
        {config_.cluster_id, {}, {config_.nodes.front(), entry_at({"127.0.0.2"}, "n2")}});
    save();
  }
  // `etc` and `lib` return to a time before the drive `c` and a new node key.
  void roll_back(drives::SavedKeys keys = {}) {
    fs::copy(at("lib"), at("snapshot"), fs::copy_options::recursive);
    std::string& config = files_.contents.at(drives::kHomeConfigFile);
    config = drives::with_drive(config, config_, at("c"), 0).value() + "# newer\n";
    config_ = parse_startup_files(files_).value();
    const auto pair =
        load_authority(at("backup")).value().issue(config_.node_id, {"localhost"}).value();
    files_.contents["node.pem"] = pair.cert_pem;
    files_.contents["node.key"] = pair.key_pem;
    save(keys);
    fs::remove_all(at("lib"));
    fs::rename(at("snapshot"), at("lib"));
    fs::copy(at("backup"), at("etc"));
    options_.drives.clear();
  }
  static crypto::RecoveryKey new_secret(const ClusterId& cluster) {
    return crypto::RecoveryKey::parse(crypto::generate_recovery_secret(cluster).value().reveal())
        .value();
  }
  // With the CA and one master key.
  kms::RecoveryKit kit_for(const crypto::RecoveryKey& secret) const {
    kms::RecoveryKit kit{.record = {to_hex(config_.cluster_id.span()), secret.public_key(), 1}};
    kit.add(kms::wrap_authority(kit.record, load_authority(at("backup")).value()).value());
    kit.add(kms::wrap_entry(kit.record, kms::generate_keyring_entry("default").value()).value());
    return kit;
  }
  std::string at(const std::string& name) const { return base_ + "/" + name; }
  std::string text(const std::string& name) const { return load_text(at(name)).value(); }
  std::string run() const {
    const auto plan = plan_adoption(options_);
    const Result<void> done = plan ? adopt(*plan) : Result<void>{plan.error()};
    return done ? "" : done.error().detail;
  }
  node::Config adopted() const {
    return drives::ConfigFile::load(options_.config_file).value().config;
  }
  bool is_trusted_by(const std::string& directory) const {
    return crypto::self_renew({text("etc/node.pem"), text("etc/node.key")},
                              text(directory + "/ca.pem"), 0)
        .has_value();
  }
  void expect_rejection(const char* reason) const {
    EXPECT_THAT(run(), HasSubstr(reason));
    EXPECT_FALSE(fs::exists(at("etc")));
  }

  std::string base_;
  std::uint64_t generation_ = 0;
  drives::StartupFiles files_;
  node::Config config_;
  AdoptionOptions options_;
};

TEST_F(AdoptionTest, a_single_node_gets_its_configuration_and_a_new_ca) {
  const Adoption plan = plan_adoption(options_).value();
  EXPECT_FALSE(fs::exists(at("etc")));
  ASSERT_TRUE(adopt(plan));
  EXPECT_EQ(load_text(plan.config.key_file).value(), text("etc/node.key"));
  EXPECT_EQ(text("etc/predastore.toml"), text("backup/predastore.toml"));
  EXPECT_TRUE(is_trusted_by("etc"));
  EXPECT_FALSE(is_trusted_by("backup"));
  EXPECT_TRUE(fs::exists(at("etc/predastore.toml.members")));
  EXPECT_FALSE(plan_adoption(options_).value().is_needed);
}

TEST_F(AdoptionTest, disks_are_found_at_other_paths) {
  fs::rename(at("lib"), at("x"));
  fs::rename(at("a"), at("y"));
  fs::rename(at("b"), at("a"));
  options_.drives = {at("a"), at("y"), at("x")};
  options_.host = "127.0.0.9";
  ASSERT_EQ(run(), "");
  const node::Config config = adopted();
  EXPECT_EQ(config.data_dir, at("x"));
  EXPECT_EQ(config.drives.at(0).directory, at("x/drives/0"));
  EXPECT_EQ(config.drives.at(1).directory, at("y"));
  EXPECT_EQ(config.drives.at(2).directory, at("a"));
  EXPECT_EQ(config.nodes.front().cluster_address, "127.0.0.9:7700");
  EXPECT_FALSE(plan_adoption(options_).value().is_needed);
}

TEST_F(AdoptionTest, keys_on_the_drives_do_not_authorize_a_node_with_peers) {
  files_.contents["ca.key"] = text("backup/ca.key");
  add_peer();
  expect_rejection("cert issue");
  options_.creates_ca = true;
  EXPECT_FALSE(plan_adoption(options_).value().can_reach_peers);
  ASSERT_EQ(run(), "");
  EXPECT_FALSE(is_trusted_by("backup"));
  const std::string first = text("etc/ca.key");
  ASSERT_EQ(run(), "");
  EXPECT_EQ(text("etc/ca.key"), first);
}

TEST_F(AdoptionTest, a_backup_of_the_ca_authorizes_the_node) {
  add_peer();
  options_.ca_directory = at("backup");
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(is_trusted_by("backup"));
  EXPECT_TRUE(fs::exists(at("etc/operator.key")));
  EXPECT_FALSE(fs::exists(at("etc/ca.key")));
}

TEST_F(AdoptionTest, a_ca_that_the_node_does_not_trust_needs_confirmation) {
  const auto other = crypto::CertificateAuthority::create(config_.cluster_id).value();
  ASSERT_TRUE(create_authority_files(host_files(), at("other"), other));
  options_.ca_directory = at("other");
  expect_rejection("no longer or not yet trusts");
  options_.creates_ca = true;
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(is_trusted_by("other"));
}

TEST_F(AdoptionTest, only_the_current_secret_restores_the_ca_and_the_keys) {
  const auto current = new_secret(config_.cluster_id);
  const auto replaced = new_secret(config_.cluster_id);
  kms::RecoveryKit kit = kit_for(current);
  kit.record.generation = 2;
  kit.record.replaced = {replaced.public_key()};
  std::ofstream{at("a/metadata/node/recovery.kit")} << kms::encode_kit(kit);
  std::ofstream{at("b/metadata/node/recovery.kit")} << kms::encode_kit(kit_for(replaced));
  expect_rejection("need its recovery secret");
  add_peer();
  options_.recovery_key = replaced;
  expect_rejection("was replaced");
  options_.recovery_key = new_secret(ClusterId{});
  expect_rejection("another cluster");
  options_.recovery_key = current;
  ASSERT_EQ(run(), "");
  EXPECT_EQ(text("etc/ca.key"), text("backup/ca.key"));
  EXPECT_NE(crypto::holder_of(text("etc/operator.pem")).value().name, "first");
  EXPECT_EQ(load_keyring_file(at("etc/keyring")).value().entries.size(), 1U);
}

TEST_F(AdoptionTest, a_newer_ca_counts_only_if_most_kits_have_it) {
  const auto secret = new_secret(config_.cluster_id);
  options_.recovery_key = secret;
  kms::RecoveryKit kit = kit_for(secret);
  std::ofstream{at("a/metadata/node/recovery.kit")} << kms::encode_kit(kit);
  const auto newer = crypto::CertificateAuthority::create(config_.cluster_id).value();
  kms::KitItem item = kms::wrap_authority(kit.record, newer).value();
  item.added_ms = 1;
  kit.add(item);
  std::ofstream{at("b/metadata/node/recovery.kit")} << kms::encode_kit(kit);
  EXPECT_EQ(plan_adoption(options_).value().files->contents.at("ca.pem"), text("backup/ca.pem"));
  files_.contents["ca.pem"] = newer.cert_pem();
  save();
  expect_rejection("disagree about the current CA");
  files_.contents["ca.pem"] = text("backup/ca.pem");
  save();
  std::ofstream{at("a/metadata/node/recovery.kit")} << kms::encode_kit(kit);
  EXPECT_EQ(plan_adoption(options_).value().files->contents.at("ca.pem"), newer.cert_pem());
}

TEST_F(AdoptionTest, a_backup_configures_the_member_with_this_address) {
  const auto secret = new_secret(config_.cluster_id);
  const node::NodeEntry second = entry_at({"127.0.0.2"}, "n2");
  options_.recovery_key = secret;
  options_.backup = BackedUpCluster{};
  expect_rejection("another cluster");
  options_.backup =
      BackedUpCluster{config_.cluster_id, {config_.nodes.front(), second}, kit_for(secret)};
  options_.drives.clear();
  options_.host = "127.0.0.2";
  ASSERT_EQ(run(), "");
  EXPECT_EQ(adopted().node_id, second.id);
  EXPECT_TRUE(is_trusted_by("backup"));
  EXPECT_TRUE(fs::exists(at("etc/predastore.toml.members")));
}

TEST_F(AdoptionTest, a_certificate_must_name_the_node) {
  add_peer();
  const auto issue = [this](NodeId node) {
    const auto pair = load_authority(at("backup")).value().issue(node, {"localhost"}).value();
    std::ofstream{at("n.pem")} << pair.cert_pem;
    std::ofstream{at("n.key")} << pair.key_pem;
  };
  options_.certificate_file = at("n.pem");
  issue(NodeId{7});
  expect_rejection("is not a certificate of node n1");
  issue(config_.node_id);
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(is_trusted_by("backup"));
}

TEST_F(AdoptionTest, keys_that_an_operator_took_offline_are_not_replaced) {
  ASSERT_TRUE(drives::restore_files(files_));
  EXPECT_FALSE(plan_adoption(options_).value().is_needed);
}

TEST_F(AdoptionTest, a_directory_copied_from_a_drive_regains_an_operator) {
  fs::copy(at("a/metadata/node"), at("etc"));
  options_.drives.clear();
  ASSERT_EQ(run(), "");
  EXPECT_TRUE(crypto::check_pair({text("etc/operator.pem"), text("etc/operator.key")}));
  EXPECT_EQ(text("etc/node.key.old1"), text("backup/node.key"));
}

TEST_F(AdoptionTest, an_adoption_that_failed_at_any_file_can_be_repeated) {
  for (const char* name : {"ca.key", "ca.pem", "node.key", "node.pem", "operator.key",
                           "operator.pem", "root_key.toml", "predastore.toml"}) {
    SCOPED_TRACE(name);
    const std::string obstacle = at("etc/") + name + kTemporarySuffix;
    fs::create_directories(obstacle);
    EXPECT_THAT(run(), HasSubstr(obstacle));
    fs::remove(obstacle);
    ASSERT_EQ(run(), "");
    EXPECT_TRUE(is_trusted_by("etc"));
    EXPECT_TRUE(load_authority(at("etc")));
    EXPECT_TRUE(crypto::check_pair({text("etc/operator.pem"), text("etc/operator.key")}));
    fs::remove_all(at("etc"));
  }
}

TEST_F(AdoptionTest, foreign_or_too_few_drives_change_nothing) {
  shard::DriveIdentity foreign = drives::load_drive_identity(at("b")).value();
  foreign.node = NodeId{7};
  std::ofstream{at("b/drive.id")} << shard::encode_drive_identity(foreign);
  expect_rejection("different nodes");
  foreign.cluster.bytes.fill(std::byte{7});
  std::ofstream{at("b/drive.id")} << shard::encode_drive_identity(foreign);
  expect_rejection("different clusters");
  fs::remove_all(at("a"));
  fs::remove_all(at("b"));
  expect_rejection("too few drives");
  options_.allows_missing_drives = true;
  EXPECT_EQ(run(), "");
}

TEST_F(AdoptionTest, drives_without_a_configuration_get_the_defaults) {
  for (const node::DriveEntry& drive : config_.drives)
    fs::remove_all(drive.directory + "/metadata");
  expect_rejection("--host");
  options_.host = "127.0.0.1";
  ASSERT_EQ(run(), "");
  EXPECT_EQ(adopted().node_id, config_.node_id);
  EXPECT_EQ(adopted().data_dir, at("lib"));
  EXPECT_EQ(adopted().drives.size(), 3U);
  EXPECT_EQ(adopted().root_key_file, "");
  EXPECT_FALSE(fs::exists(at("lib/meta")));
}

TEST_F(AdoptionTest, a_drive_from_beneath_the_lost_home_directory_names_the_members) {
  add_peer();
  for (const node::DriveEntry& drive : config_.drives)
    fs::remove_all(drive.directory + "/metadata");
  fs::create_directories(at("a/metadata/node"));
  std::ofstream{at("a/metadata/node/members")} << files_.contents.at(drives::kMembersFile);
  options_.ca_directory = at("backup");
  ASSERT_EQ(run(), "");
  EXPECT_EQ(adopted().nodes.size(), 2U);
}

TEST_F(AdoptionTest, an_unknown_previous_ca_is_not_reported_as_replaced) {
  for (const node::DriveEntry& drive : config_.drives)
    fs::remove_all(drive.directory + "/metadata");
  options_.host = "127.0.0.1";
  const auto warns = ::testing::Contains(HasSubstr("need certificates of this CA"));
  EXPECT_THAT(plan_adoption(options_).value().lines, warns);
  options_.ca_directory = at("backup");
  EXPECT_THAT(plan_adoption(options_).value().lines, ::testing::Not(warns));
}

TEST_F(AdoptionTest, a_rolled_back_system_disk_gets_the_newer_files) {
  roll_back();
  options_.drives = {at("c")};
  ASSERT_EQ(run(), "");
  for (const auto& [name, contents] : files_.contents) EXPECT_EQ(text("etc/" + name), contents);
  EXPECT_EQ(text("etc/predastore.toml.previous"), text("backup/predastore.toml"));
  EXPECT_FALSE(plan_adoption(options_).value().is_needed);
}

TEST_F(AdoptionTest, an_interrupted_update_after_a_rollback_is_not_taken_for_an_edit) {
  roll_back();
  const std::string obstacle = at("etc/node.pem") + kTemporarySuffix;
  fs::create_directories(obstacle);
  EXPECT_THAT(run(), HasSubstr(obstacle));
  fs::remove(obstacle);
  std::ofstream{options_.config_file, std::ios::app} << "# edited\n";
  EXPECT_THAT(plan_adoption(options_).value().files->config_text, HasSubstr("# edited"));
  std::ofstream{options_.config_file} << text("backup/predastore.toml");
  ASSERT_EQ(run(), "");
  EXPECT_THAT(text("etc/predastore.toml"), HasSubstr("# newer"));
  EXPECT_TRUE(is_trusted_by("backup"));
  EXPECT_FALSE(plan_adoption(options_).value().is_needed);
}

TEST_F(AdoptionTest, a_newer_certificate_does_not_return_without_its_key) {
  roll_back({.has_cluster_access = false});
  ASSERT_EQ(run(), "");
  EXPECT_EQ(adopted().drives.size(), 4U);
  EXPECT_EQ(text("etc/node.pem"), text("backup/node.pem"));
}

TEST_F(AdoptionTest, an_edit_after_a_rollback_stays_and_the_drives_return) {
  roll_back();
  std::ofstream{at("etc/predastore.toml"), std::ios::app} << "# edited\n";
  ASSERT_EQ(run(), "");
  EXPECT_EQ(adopted().drives.size(), 4U);
  EXPECT_THAT(text("etc/predastore.toml"), HasSubstr("# edited"));
  ASSERT_TRUE(drives::keep_previous_config(drives::load_home_files(at("etc")).value(), at("a")));
  EXPECT_THAT(text("a/metadata/node/predastore.toml.previous"), HasSubstr("# newer"));
}

TEST_F(AdoptionTest, a_withheld_node_key_is_deleted_from_the_drives) {
  ASSERT_TRUE(fs::exists(at("a/metadata/node/node.key")));
  save({.has_cluster_access = false});
  EXPECT_FALSE(fs::exists(at("a/metadata/node/node.key")));
}

TEST_F(AdoptionTest, a_new_node_rejects_a_directory_with_a_drive) {
  EXPECT_TRUE(check_no_orphaned_drive(at("etc")));
  for (const char* name : {"lib", "a"})
    EXPECT_THAT(check_no_orphaned_drive(at(name)).error().detail,
                HasSubstr("predastore node adopt"));
}

}  // namespace
}  // namespace predastore::procedures
