// Three nodes lose their keys, with and without a recovery secret.
#include <gmock/gmock.h>

#include "admin/api/kms.h"
#include "features/features.h"
#include "kms/recovery/kit_keeper.h"
#include "procedures/recovery/found_keys.h"
#include "sim/config_files.h"
#include "sim/seeded_keys.h"
#include "sim/testing/api_cluster.h"
#include "sim/testing/object_cluster.h"
#include "sim/testing/recover_command.h"
#include "sim/testing/seeds.h"

namespace predastore::sim {
namespace {

class LostKeys : public ObjectCluster {
 protected:
  static constexpr std::size_t kNodes = 3;
  static constexpr std::size_t kDrives = 2;

  void install() {
    tunables_.rs = {2, 1};
    tunables_.drive_count = kDrives;
    tunables_.is_installed = true;
    start(kNodes);
    ASSERT_TRUE(becomes_healthy());
    for (std::size_t i = 0; i < kNodes; ++i) configs_.push_back(node(i).config());
    create_bucket("data", tunables_.rs);
    ASSERT_TRUE(put("data", "first", Form::encrypted));
  }
  Door door() { return Door{cluster_->life(gateway_)}; }
  static std::string saved_on(std::size_t drive, const char* name) {
    return NodeProgram::drive_directory(drive) + "/metadata/node/" + name;
  }
  bool becomes_healthy() {
    pass(4s);
    return holds_within(5min, [this] {
      return cluster_->is_up(gateway_) && verdict().state == cluster::State::healthy;
    });
  }
  // The nodes unwrap the data key, which count_unreadable() takes from the test.
  bool decrypts(const Stored& version) {
    const auto reader = run(node(gateway_).objects().open(version.name, {}));
    if (!reader) return false;
    const auto& record = (*reader)->record().encryption;
    const auto key = run(
        node(gateway_).key_service().unwrap({record.bucket_key_id, record.wrapped_key}, soon()));
    return key && *key == version.data_key;
  }
  Result<admin::api::MasterKey> retire(std::uint32_t version, bool force = true) {
    return call_admin(door(), admin::api::kRetireMasterKey,
                      {.name = "default", .version = version, .force = force});
  }

  std::vector<node::Config> configs_;
};

TEST_F(LostKeys, a_written_off_key_blocks_no_upload_and_returns_with_an_import) {
  using ::testing::HasSubstr;
  ASSERT_NO_FATAL_FAILURE(install());
  const crypto::Secret exported = run(node(0).features().keys->export_keyring(soon())).value().text;
  for (std::size_t i = 0; i < kNodes; ++i) {
    cluster_->kill(i, Cluster::Death::process);
    cluster_->disk(i).wipe(node::keyring_path_of(configs_[i]));
    for (std::size_t drive = 0; drive < kDrives; ++drive)
      cluster_->disk(i).wipe(saved_on(drive, node::kKeyringFile));
  }
  cluster_->start(0);
  cluster_->start(1);
  pass(10s);
  ASSERT_TRUE(call_admin(door(), admin::api::kRotateMasterKey, {.name = "default"}));
  EXPECT_THAT(retire(1).error().detail, HasSubstr("node n3 may have"));
  cluster_->start(2);
  pass(10s);
  EXPECT_FALSE(put("data", "rejected", Form::encrypted));
  EXPECT_THAT(retire(1, false).error().detail, HasSubstr("pass --force"));
  ASSERT_TRUE(retire(1));
  pass(2s);
  ASSERT_TRUE(put("data", "second", Form::encrypted));
  EXPECT_FALSE(decrypts(stored_[0]));
  EXPECT_TRUE(run(node(0).features().keys->export_keyring(soon())));
  EXPECT_TRUE(holds_within(5min, [this] { return are_jobs_over(); }));

  ASSERT_TRUE(run(node(0).features().keys->import_keyring(exported, soon())));
  ASSERT_TRUE(call_admin(door(), admin::api::kRotateMasterKey, {.name = "default"}));
  ASSERT_TRUE(holds_within(2min, [this] { return are_jobs_over() && retire(1) && retire(2); }));
  gateway_ = 2;
  EXPECT_TRUE(decrypts(stored_[0]));
  EXPECT_TRUE(decrypts(stored_[1]));
}

class LostSystemDisks : public LostKeys, public ::testing::WithParamInterface<std::uint64_t> {
 protected:
  // As `secret confirm` and `cert rotate switch` do.
  void confirm_with_new_ca() {
    const auto ca = crypto::CertificateAuthority::create(NodeProgram::cluster_id()).value();
    kms::KitKeeper& keeper = *node(gateway_).features().recovery;
    kms::RecoveryRecord record = run(keeper.fetch_kit(soon())).value().record;
    const std::string expected = std::exchange(record.public_key, secret_.public_key());
    const kms::KitItem item = kms::wrap_authority(record, ca).value();
    run(keeper.confirm({record.public_key, expected, item}, soon())).value();
    ca_key_ = ca.key_pem();
  }
  void write(const std::string& name) {
    create_bucket(name, tunables_.rs);
    ASSERT_TRUE(put(name, "object", Form::encrypted));
    ASSERT_TRUE(
        run(node(gateway_).keys().create({name, crypto::Secret{"secret of " + name}}, soon())));
    names_.push_back(name);
  }
  // A node dies before or during the rotation, and may return with an empty drive.
  void rotate_under_faults() {
    const std::size_t victim = random_.below(kNodes);
    gateway_ = (victim + 1) % kNodes;
    const auto death = random_.chance(0.5) ? Cluster::Death::power : Cluster::Death::process;
    cluster_->life(gateway_)->host.clock.call_at(
        scheduler_.now() + random_.between(Duration{0ms}, Duration{100ms}),
        [this, victim, death] { cluster_->kill(victim, death); });
    (void)call_admin(door(), admin::api::kRotateMasterKey, {.name = "default"});
    pass(3s);
    if (random_.chance(0.5))
      cluster_->disk(victim).wipe(NodeProgram::drive_directory(random_.below(kDrives)));
    cluster_->start(victim);
    ASSERT_TRUE(becomes_healthy());
    if (random_.chance(0.7) && retire(oldest_version_)) ++oldest_version_;
  }
  // Simulated drives do not encrypt their key files, so these are deleted too.
  kms::OpenKit reinstall(std::size_t machine) {
    SimDisk& disk = cluster_->disk(machine);
    SimConfigFiles files{
        *hosts_.emplace_back(std::make_unique<SimHost>(scheduler_, disk, "adopt", machine))};
    const node::Config& config = configs_[machine];
    const std::string members = files.load(config.path + ".members").value();
    disk.wipe(NodeProgram::kHomeDirectory);
    const std::vector<std::string> names = files.list(config.data_dir).value();
    for (const std::string& name : names) {
      if (name != "drives") disk.wipe(config.data_dir + "/" + name);
    }
    for (std::size_t drive = 0; drive < kDrives; ++drive) {
      disk.wipe(saved_on(drive, node::kKeyringFile));
      disk.wipe(saved_on(drive, node::kSealingFile));
    }
    const std::string kit = files.load(saved_on(random_.below(kDrives), kms::kKitFile)).value();
    kms::OpenKit opened = kms::open_kit(kms::decode_kit(kit).value(), secret_).value();
    files.create_directories(NodeProgram::kHomeDirectory).value();
    files.create(config.path + ".members", members, kPrivateFile).value();
    for (const auto& [path, keys] : procedures::key_files_of(config, opened.keys))
      files.create(path, kms::encode_keyring(keys).reveal(), kPrivateFile).value();
    return opened;
  }
  void recover_with_the_secret() {
    for (std::size_t i = 0; i < kNodes; ++i) cluster_->kill(i, Cluster::Death::power);
    kms::OpenKit opened;
    for (std::size_t i = 0; i < kNodes; ++i) {
      opened = reinstall(i);
      ASSERT_FALSE(opened.authorities.empty());
      EXPECT_TRUE(procedures::current_authority(opened, "")->key_pem() == ca_key_);
    }
    cluster_->start(1);
    cluster_->start(2);
    pass(4s);
    command_ = std::make_unique<RecoverCommand>(scheduler_, *cluster_, 0, configs_[0]);
    if (GetParam() % 2 == 0) command_->keys = opened.keys;  // otherwise a peer unwraps
    const auto plan = command_->run(false, soon() + 300s);
    ASSERT_TRUE(plan) << plan.error().detail;
    std::vector<std::string> buckets;
    for (const backup::NeededKey& key : command_->needed) {
      EXPECT_NE(opened.keys.find(key.reference), nullptr) << key.name;
      buckets.insert(buckets.end(), key.buckets.begin(), key.buckets.end());
    }
    EXPECT_THAT(buckets, ::testing::IsSupersetOf(names_));
    cluster_->start(0);
    ASSERT_TRUE(becomes_healthy());
  }
  void run_scenario() {
    ASSERT_NO_FATAL_FAILURE(install());
    ASSERT_TRUE(run(meta().set_default_encryption(true, soon())));
    write("before");
    ASSERT_NO_FATAL_FAILURE(rotate_under_faults());
    confirm_with_new_ca();
    for (int round = 0; round < 3; ++round) {
      ASSERT_NO_FATAL_FAILURE(rotate_under_faults());
      if (random_.chance(0.3)) confirm_with_new_ca();
      write("round" + std::to_string(round));
    }
    pass(15s);  // until the journal has the last write
    ASSERT_NO_FATAL_FAILURE(recover_with_the_secret());
    EXPECT_EQ(count_unreadable(), 0U);
    for (const Stored& version : stored_) EXPECT_TRUE(decrypts(version)) << version.name.bucket;
    for (const std::string& name : names_) {
      const auto found = run(node(gateway_).keys().secret_of(name, soon()));
      EXPECT_TRUE(found && *found == crypto::Secret{"secret of " + name}) << name;
    }
  }

 private:
  SeededKeys seeded_{GetParam()};
  SimRandom random_{GetParam()};
  crypto::RecoveryKey secret_ =
      crypto::RecoveryKey::parse(
          crypto::generate_recovery_secret(NodeProgram::cluster_id()).value().reveal())
          .value();
  std::string ca_key_;
  std::uint32_t oldest_version_ = 1;
  std::vector<std::string> names_;  // of buckets and access keys
  std::vector<std::unique_ptr<SimHost>> hosts_;
  std::unique_ptr<RecoverCommand> command_;
};

TEST_P(LostSystemDisks, the_first_secret_restores_everything) { run_scenario(); }

TEST_P(LostSystemDisks, the_first_secret_restores_an_upgraded_cluster) {
  tunables_.first_level = FeatureLevel::twenty_second;
  run_scenario();
}

INSTANTIATE_TEST_SUITE_P(Seeds, LostSystemDisks, ::testing::ValuesIn(seeds_to_run(4)),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace predastore::sim
