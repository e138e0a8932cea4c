// Sealed secrets on three nodes.
#include <gtest/gtest.h>

#include "access/access_keys.h"
#include "features/features.h"
#include "kms/sealing/reseal_pass.h"
#include "meta/access_records.h"
#include "meta/client/requests.h"
#include "meta/queries.pb.h"
#include "meta/secret_filter.h"
#include "meta/standby.h"
#include "sim/testing/object_cluster.h"

namespace predastore::sim {
namespace {

class SealedSecrets : public ObjectCluster {
 protected:
  static constexpr const char* kSecret = "a-telling-secret";
  static constexpr const char* kSetting = "secret/test";
  static constexpr const char* kPiece = "standby/mirror/data/account/1/1/000000";

  static std::string largest_piece() {
    std::string piece = kSecret;
    piece.resize(meta::kSettingMaxBytes, 'x');
    return piece;
  }
  void store_secrets() {
    run(node(0).keys().create({"KEY", crypto::Secret{kSecret}}, soon())).value();
    run(meta().put_setting(kSetting, kSecret, soon())).value();
    meta::StandbyDocuments documents;
    documents.values.emplace_back(kPiece, largest_piece());
    run(meta::put_standby_documents(&meta(), documents, soon())).value();
  }
  bool can_read(std::size_t machine) {
    const auto key = run_on(machine, node(machine).keys().secret_of("KEY", soon()));
    const auto piece = run_on(machine, node(machine).meta().get_setting(kPiece, soon()));
    return key && *key == crypto::Secret{kSecret} && piece && *piece == largest_piece();
  }
  // Whether the stored access records or secret settings contain the text.
  bool is_stored(const std::string& text) {
    std::vector<meta::pb::Query> queries(3);
    queries[0].mutable_list_access();
    queries[1].mutable_setting()->set_name(kSetting);
    queries[2].mutable_setting()->set_name(kPiece);
    return std::ranges::any_of(queries, [&](const meta::pb::Query& query) {
      meta::pb::QueryAnswer answer;
      run(meta().query(query, soon(), answer)).value();
      return answer.SerializeAsString().find(text) != std::string::npos;
    });
  }
  kms::SealingKeys& sealing() { return *node(0).features().sealing; }
  Environment env_of(std::size_t machine) { return cluster_->life(machine)->host.environment(); }
  void restart_without_keys(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      cluster_->kill(i, Cluster::Death::process);
      cluster_->disk(i).wipe("/data/secrets.seal");
      cluster_->disk(i).wipe("/data/drives/0/metadata/node");
    }
    pass(1s);
    for (std::size_t i = 0; i < count; ++i) cluster_->start(i);
    pass(15s);
  }
  Result<void> discard_lost() {
    PREDA_CHECK(run(sealing().rotate(soon())));
    kms::ResealPass reseal{env_of(0).clock, meta(), sealing(),
                           kms::ResealPass::Unreadable::discard};
    return run(reseal.run());
  }
};

TEST_F(SealedSecrets, callers_read_and_compare_plaintext_that_is_never_stored) {
  start(3);
  store_secrets();
  EXPECT_FALSE(is_stored(kSecret));
  EXPECT_TRUE(can_read(1) && can_read(2));
  EXPECT_EQ(run(meta().change_setting({kSetting, "other", "new"}, soon())).error().code,
            ErrorCode::Conflict);
  EXPECT_TRUE(run(meta().change_setting({kSetting, kSecret, "new"}, soon())));
  EXPECT_EQ(run(meta().list_settings("sec", "", 9, soon())).value().settings.at(0).second, "new");
  EXPECT_FALSE(run(meta().put_setting(kSetting, largest_piece() + "x", soon())));
  EXPECT_FALSE(run(sealing().fetch_record(soon())).value().had_plaintext);
}

TEST_F(SealedSecrets, the_plaintext_of_an_earlier_release_is_sealed) {
  start(3);
  meta::pb::AccessRecord record;
  record.mutable_key()->set_id("KEY");
  record.mutable_key()->set_is_enabled(true);
  record.mutable_key()->set_secret(kSecret);
  std::vector<meta::pb::Command> commands(2);
  meta::pb::ChangeAccess& change = *commands[0].mutable_change_access();
  change.set_generation(run(meta().fetch(meta::pb::ListAccess{}, soon())).value().generation());
  meta::pb::Pair& row = *change.add_rows();
  row.set_key(meta::access_records::name_of(record));
  row.set_value(record.SerializeAsString());
  commands[1].mutable_put_setting()->set_name(kPiece);
  commands[1].mutable_put_setting()->set_value(largest_piece());
  // execute() bypasses the secret filter.
  for (const meta::pb::Command& command : commands)
    ASSERT_TRUE(run(meta().execute(command, soon())));
  ASSERT_TRUE(is_stored(kSecret));
  EXPECT_TRUE(holds_within(180s, [this] { return !is_stored(kSecret); }));
  EXPECT_TRUE(can_read(0) && can_read(2));
  EXPECT_TRUE(run(sealing().fetch_record(soon())).value().had_plaintext);
}

TEST_F(SealedSecrets, a_rotation_seals_nothing_until_every_node_has_the_key) {
  start(3);
  store_secrets();
  const std::string first = run(sealing().current(soon())).value().id;
  cluster_->kill(2, Cluster::Death::process);
  ASSERT_TRUE(run(sealing().rotate(soon())));
  pass(30s);
  ASSERT_TRUE(run(meta().put_setting(kSetting, "new", soon())));
  EXPECT_FALSE(is_stored(run(sealing().fetch_record(soon())).value().next_id));
  cluster_->start(2);
  ASSERT_TRUE(holds_within(60s, [&] { return !is_stored(first); }));
  restart_without_keys(2);
  EXPECT_TRUE(can_read(0) && can_read(1));
  EXPECT_NE(sealing().present().find(first), nullptr);  // for older backups
}

TEST_F(SealedSecrets, a_node_stores_the_key_before_it_becomes_a_voter) {
  start(3);
  store_secrets();
  const auto equip = [&] {
    return run(node(0).members().before_promotion(cluster_->node_of(2), soon()));
  };
  cluster_->disk(2).wipe("/data/secrets.seal");
  ASSERT_TRUE(equip());
  EXPECT_TRUE(run_on(2, read_file(env_of(2).files, "/data/secrets.seal", 4096)));
  cluster_->kill(2, Cluster::Death::process);
  EXPECT_FALSE(equip());
}

TEST_F(SealedSecrets, a_demoted_cluster_reseals_the_keys_of_users) {
  start(3);
  const auto store_key = [&](std::int64_t changed_ms) {
    meta::pb::AccessRecord record;
    record.mutable_key()->set_id("USERKEY");
    record.mutable_key()->set_user("alice");
    record.mutable_key()->set_secret(kSecret);
    record.mutable_key()->set_changed_ms(changed_ms);
    meta::pb::ChangeAccess change;
    change.set_generation(run(meta().fetch(meta::pb::ListAccess{}, soon())).value().generation());
    meta::pb::Pair& row = *change.add_rows();
    row.set_key(meta::access_records::name_of(record));
    row.set_value(record.SerializeAsString());
    return run(meta().submit(std::move(change), soon()));
  };
  ASSERT_TRUE(store_key(1));
  meta::StandbyDocuments demotion;
  demotion.values.emplace_back(meta::kDemotionName, "{}");
  ASSERT_TRUE(run(meta::put_standby_documents(&meta(), demotion, soon())));
  EXPECT_FALSE(store_key(2));
  const std::string first = run(sealing().current(soon())).value().id;
  ASSERT_TRUE(run(sealing().rotate(soon())));
  EXPECT_TRUE(holds_within(60s, [&] { return !is_stored(first); }));
}

TEST_F(SealedSecrets, lost_secrets_are_discarded_only_if_every_node_lacks_their_key) {
  start(3);
  store_secrets();
  restart_without_keys(3);
  EXPECT_EQ(run(node(0).keys().secret_of("KEY", soon())).error().code, ErrorCode::Unavailable);
  EXPECT_FALSE(run(meta().put_setting(kSetting, kSecret, soon())));
  cluster_->kill(2, Cluster::Death::process);
  EXPECT_FALSE(discard_lost());
  cluster_->start(2);
  pass(15s);
  ASSERT_TRUE(discard_lost());
  EXPECT_EQ(run(meta().get_setting(kSetting, soon())).value(), std::nullopt);
  EXPECT_TRUE(run(sealing().fetch_missing(soon())).value().empty());
  const access::AccessKey key = run(node(0).keys().rotate("KEY", soon())).value();
  EXPECT_TRUE(run_on(2, node(2).keys().secret_of("KEY", soon())).value() == key.secret);
}

}  // namespace
}  // namespace predastore::sim
