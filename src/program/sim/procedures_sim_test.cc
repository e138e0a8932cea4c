// Each procedure loses power before each of its disk operations, and is then repeated.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <optional>

#include "cluster/identity/join_record.h"
#include "crypto/sealed.h"
#include "crypto/trust.h"
#include "procedures/join/join.h"
#include "procedures/keys/ca_files.h"
#include "procedures/keys/rotation_steps.h"
#include "procedures/keys/stored_keys.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/start/first_node.h"
#include "sim/config_files.h"

namespace predastore::sim {
namespace {

using ::testing::UnorderedElementsAre;

// Each round draws which unsynced changes survive.
constexpr std::uint64_t kRoundsPerCut = 3;

class CommandMachine {
 public:
  CommandMachine() { boot(); }

  // Returns false if the command ended before the cut. The power fails in both cases.
  bool run_until_cut(std::uint64_t cut, const std::function<Result<void>()>& command) {
    std::uint64_t count = 0;
    disk_.hook = [&](DiskOperation operation, const std::string& /*path*/) -> Result<void> {
      if (operation != DiskOperation::open && operation != DiskOperation::read) ++count;
      if (count <= cut) return {};
      return make_error(ErrorCode::Io, "the machine is off");
    };
    const Result<void> done = command();
    EXPECT_TRUE(done || count > cut) << done.error().detail;
    disk_.hook = nullptr;
    lose_power();
    return count > cut;
  }

  // Every round starts from the current files, and verifies after another power loss.
  void cut_everywhere(const std::function<Result<void>()>& command,
                      const std::function<void()>& verify) {
    lose_power();
    const auto before = disk_.snapshot();
    for (std::uint64_t round = 0; !::testing::Test::HasFailure(); ++round) {
      SCOPED_TRACE(round);
      disk_.roll_back(before, "/etc");
      const bool was_cut = run_until_cut(round / kRoundsPerCut, command);
      if (was_cut) run_until_cut(UINT64_MAX, command);
      verify();
      ASSERT_TRUE(was_cut || round > 0);
      if (!was_cut) return;
    }
  }

  ConfigFiles& files() { return *files_; }

 private:
  void boot() {
    files_.reset();
    files_.emplace(host_.emplace(scheduler_, disk_, "command", 1));
  }
  void lose_power() {
    disk_.lose_power();
    boot();
  }

  Scheduler scheduler_{1};
  SimDisk disk_{scheduler_, 1};
  std::optional<SimHost> host_;
  std::optional<SimConfigFiles> files_;
};

// Applies the cluster's rule for claims to one token.
struct TokenRegistry final : procedures::JoinSite {
  Result<void> check() override { return {}; }
  Result<void> prepare() override { return {}; }
  Result<std::string> claim(const std::string& /*config_file*/,
                            const std::string& machine) override {
    if (is_revoked) return make_error(ErrorCode::Conflict, "the token was revoked");
    PREDA_TRY(record, cluster::claim_join(record, {record.token, machine}, 0));
    return identity;
  }
  Result<void> take_drives() override { return {}; }
  void confirm(const std::string& /*config_file*/, const std::string& machine) override {
    is_revoked = machine == record.machine;
  }

  cluster::JoinRecord record{"0123456789abcdef", 1, ""};
  std::string identity;
  bool is_revoked = false;
};

class ProceduresSim : public ::testing::Test, public CommandMachine {
 protected:
  void SetUp() override { ASSERT_TRUE(files().create_directories("/etc")); }

  Result<void> first_start() {
    procedures::FirstNode wanted;
    wanted.directory = home_;
    wanted.address.host = "10.0.0.1";
    if (!has_finished(".predastore-begun")) {
      PREDA_CHECK(procedures::make_first_node(files(), wanted));
    }
    return procedures::finish_first_node(files(), home_);
  }
  // The last sync may be cut although the removal of the mark survives.
  bool has_finished(const std::string& mark) {
    return files().exists(home_ + "/predastore.toml") && !files().exists(home_ + "/" + mark);
  }
  std::string text(const std::string& name) {
    const auto stored = files().load(home_ + "/" + name);
    EXPECT_TRUE(stored) << name;
    return stored ? *stored : "";
  }
  node::Config config() {
    return node::check_config(text("predastore.toml"), home_ + "/predastore.toml").config.value();
  }
  void expect_first_node() {
    EXPECT_THAT(files().list(home_).value(),
                UnorderedElementsAre("ca.key", "ca.pem", "node.key", "node.pem", "operator.key",
                                     "operator.pem", "predastore.toml", "root_key.toml"));
    for (const std::string stem : {"ca", "node", "operator"}) {
      EXPECT_TRUE(crypto::check_pair({text(stem + ".pem"), text(stem + ".key")})) << stem;
      EXPECT_TRUE(crypto::is_signed_by(text(stem + ".pem"), text("ca.pem"))) << stem;
    }
    EXPECT_EQ(crypto::node_of_certificate(text("node.pem")).value(), config().node_id);
  }

  const std::string home_ = "/etc/node";
};

TEST_F(ProceduresSim, a_first_start_survives_a_power_cut_at_each_operation) {
  cut_everywhere([this] { return first_start(); }, [this] { expect_first_node(); });
}

TEST_F(ProceduresSim, a_lost_key_is_reissued_despite_a_power_cut_at_each_operation) {
  ASSERT_TRUE(first_start());
  ASSERT_TRUE(files().remove(home_ + "/node.key"));
  const node::Config node = config();
  cut_everywhere([&] { return procedures::reissue_lost_certificate(files(), node); },
                 [this] { expect_first_node(); });
}

TEST_F(ProceduresSim, a_join_survives_a_power_cut_at_each_operation) {
  TokenRegistry registry;
  procedures::JoinPlan plan{.directory = home_};
  procedures::JoinToken& token = plan.token;
  token.number = registry.record.token;
  token.cluster.bytes.fill(std::byte{1});
  token.node = procedures::entry_at({"10.0.0.2"}, "n2");
  token.peers.emplace_back(procedures::entry_at({"10.0.0.1"}, "n1")).has_meta = true;
  token.is_rs_automatic = true;
  token.region = "us-east-1";
  token.seal_key.assign(crypto::kSealKeyBytes, 'k');
  const auto authority = crypto::CertificateAuthority::create(token.cluster).value();
  token.ca_pem = authority.cert_pem();
  token.certificate = authority.issue(token.node.id, {"localhost"}).value();
  const auto own = authority.issue(token.node.id, {"localhost"}).value();
  registry.identity = crypto::seal(token.seal_key, own.cert_pem + own.key_pem).value();
  int attempt = 0;
  const auto join = [&]() -> Result<void> {
    if (has_finished("joining")) return {};
    plan.machine = fmt::format("{:032x}", ++attempt);
    PREDA_CHECK(procedures::join_cluster(files(), registry, plan));
    return procedures::finish_join(files(), home_);
  };
  cut_everywhere(join, [&] {
    EXPECT_THAT(files().list(home_).value(),
                UnorderedElementsAre("ca.pem", "node.key", "node.pem", "predastore.toml"));
    EXPECT_EQ(text("node.pem") + text("node.key"), own.cert_pem + own.key_pem);
    EXPECT_EQ(config().node_id, token.node.id);
    EXPECT_TRUE(registry.is_revoked);
    registry.record = TokenRegistry{}.record;
    registry.is_revoked = false;
  });
}

TEST_F(ProceduresSim, a_stale_join_mark_does_not_cost_the_key_of_a_member) {
  TokenRegistry registry;
  procedures::JoinPlan plan{.directory = home_, .machine = std::string(32, '1')};
  plan.token.number = registry.record.token;
  ASSERT_TRUE(files().create_directories(home_));
  ASSERT_TRUE(files().create(home_ + "/joining", "fedcba9876543210 " + plan.machine, kPrivateFile));
  ASSERT_TRUE(files().create(home_ + "/node.key", "old key", kPrivateFile));
  EXPECT_EQ(procedures::join_cluster(files(), registry, plan).error().code,
            ErrorCode::AlreadyExists);
  EXPECT_EQ(text("node.key"), "old key");
}

TEST_F(ProceduresSim, a_ca_rotation_survives_a_power_cut_at_each_operation) {
  ASSERT_TRUE(first_start());
  const node::Config node = config();
  const std::string old_ca = text("ca.pem");
  const auto authority = crypto::CertificateAuthority::create(node.cluster_id).value();
  const std::string& new_ca = authority.cert_pem();
  const auto create = [&] {
    if (files().exists("/etc/ca/ca.key")) return Result<void>{};
    return procedures::create_authority_files(files(), "/etc/ca", authority);
  };
  cut_everywhere(create, [&] {
    EXPECT_THAT(files().list("/etc/ca").value(),
                UnorderedElementsAre("ca.key", "ca.pem", "operator.key", "operator.pem"));
    EXPECT_TRUE(procedures::load_authority("/etc/ca", files()));
  });
  const auto rotation = [&] {
    return procedures::CaRotation{files(), node, "/etc/ca", [](const auto& check) {
                                    return crypto::check_pair(check.identity);
                                  }};
  };
  cut_everywhere([&] { return rotation().trust(); },
                 [&] { EXPECT_EQ(text("ca.pem"), old_ca + new_ca); });
  const auto expect_trusted = [&](const std::string& cas) {
    expect_first_node();
    EXPECT_TRUE(crypto::is_signed_by(text("node.pem"), new_ca));
    EXPECT_EQ(text("ca.pem"), cas);
  };
  cut_everywhere([&] { return rotation().switch_keys("", 0); },
                 [&] { expect_trusted(new_ca + old_ca); });
  cut_everywhere([&] { return rotation().finish(); }, [&] { expect_trusted(new_ca); });
}

TEST_F(ProceduresSim, an_adoption_keeps_the_previous_keys_after_a_power_cut_at_each_operation) {
  ASSERT_TRUE(first_start());
  procedures::AdoptionFiles adoption;
  adoption.home = home_;
  adoption.config = config();
  adoption.config_text = text("predastore.toml") + "# adopted\n";
  adoption.contents = {{"node.key", "new key"}, {"node.pem", "new certificate"}, {"s3.key", "s3"}};
  adoption.obsolete = {"ca.key"};
  const std::string previous = text("ca.key") + text("node.key");
  cut_everywhere([&] { return procedures::write_adoption(files(), adoption); },
                 [&] {
                   for (const auto& [name, contents] : adoption.contents)
                     EXPECT_EQ(text(name), contents);
                   EXPECT_EQ(text("predastore.toml"), adoption.config_text);
                   EXPECT_EQ(text("ca.key.old1") + text("node.key.old1"), previous);
                   EXPECT_TRUE(has_finished(procedures::kAdoptionMark));
                 });
}

}  // namespace
}  // namespace predastore::sim
