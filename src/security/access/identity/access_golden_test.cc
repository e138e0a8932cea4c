#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "access/identity/credentials.h"
#include "access/rules/sign_on.h"
#include "base/text.h"
#include "env/testing/fakes.h"
#include "meta/state/keys.h"

// These bytes are released. A failure means that the code must change, not the test.
namespace predastore::access {
namespace {

// Each line has a record's name, its bytes, and its fields as text.
AccessStatePtr golden_state(int level = 7) {
  const std::string path = "tests/golden/access_records_level_" + std::to_string(level) + ".txt";
  std::filesystem::path root = std::filesystem::current_path();
  while (!exists(root / path) && root.has_relative_path()) root = root.parent_path();
  std::ifstream file{root / path};
  const auto state = std::make_shared<AccessState>();
  for (std::string name, hex, text; std::getline(file >> name >> hex, text);) {
    pb::AccessRecord stored;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &stored)) << name;
    EXPECT_EQ(to_hex(as_bytes(stored.SerializeAsString())), hex) << name;
    const RecordPtr record = compile_record(stored);
    EXPECT_EQ(record->name, name);
    EXPECT_FALSE(record->policy_error) << name;
    state->put(record);
  }
  return state;
}

TEST(AccessGolden, records_keep_their_names_and_bytes) {
  const AccessStatePtr state = golden_state();
  ASSERT_EQ(state->list("").size(), 9U);
  const IdentityPtr user = resolve_credential(state, "KEY", "", 0).identity;
  ASSERT_NE(user, nullptr);
  EXPECT_EQ(user->arn, "arn:aws:iam::123456789012:user/p/Ann");
  EXPECT_EQ(user->identity_policies.at(0)->name, "AmazonS3FullAccess");
  EXPECT_EQ(user->rate_limit.bytes_per_second, 4U);
  EXPECT_EQ(meta::keys::access_record("options"), "iroptions");
  EXPECT_EQ(to_hex(as_bytes(meta::keys::access_change(258))), "69630000000000000102");
}

// The provider of bob was replaced, and that of eve was deleted.
TEST(AccessGolden, only_the_people_of_the_current_provider_have_access) {
  const AccessStatePtr state = golden_state(23);
  ASSERT_EQ(state->list("").size(), 9U);
  EXPECT_EQ(access_end_ms(*state, state->find_by_id("AIDA1")->entity().person()), 259'200'005);
  for (const char* id : {"AIDA2", "AIDA3"})
    EXPECT_EQ(access_end_ms(*state, state->find_by_id(id)->entity().person()), 0);
}

TEST(AccessGolden, people_of_a_replaced_or_deleted_provider_regain_their_users) {
  fakes::TestWorld world;
  Transaction transaction{golden_state(23), WallTime{}, world.random};
  const auto user_of_subject = [&transaction](const char* subject, const char* name) {
    const auto outcome = sign_in_person(transaction, {"AOPA2", subject, name});
    return outcome ? outcome->user_id : outcome.error().detail;
  };
  EXPECT_NE(user_of_subject("2", "bob").find("former identity provider"), std::string::npos);
  EXPECT_EQ(adopt_people(transaction, "https://old.test").value().kept, 1U);
  EXPECT_EQ(transaction.state().find_by_id("AOPA1"), nullptr);
  EXPECT_EQ(user_of_subject("2", "bob"), "AIDA2");
  EXPECT_NE(user_of_subject("3", "eve"), "AIDA3");
  EXPECT_EQ(adopt_people(transaction, "AOPA0").value().kept, 1U);
  EXPECT_EQ(user_of_subject("3", "eve"), "AIDA3");
  EXPECT_EQ(user_of_subject("1", "renamed"), "AIDA1");
}

TEST(AccessGolden, a_token_of_format_1_opens) {
  constexpr const char* kToken =
      "AQIBAAAAAAAAAAECAwQFBgcICQoLPABRcIPfUSj3fuJZew1XSrWRhK7L+u+GyInBScMJ/FWjyamrRFK+nUUn"
      "dufhyfW4j2QWVXqmeaOysdpU24zMeq+BBYezymj0IoSphgdFEbolPfMB9voSnYDveeWmk1fwCJ+9y5rHT0sl"
      "sGmuYvQONgTGz7wzw2LS3b6teAQsUDf/3NmmrB4IGZ0fVLkRfr0qNigWnMlml4g0pE6FVrdk2w==";
  const IdentityPtr identity = resolve_credential(golden_state(), "ASIA1", kToken, 1999).identity;
  ASSERT_NE(identity, nullptr);
  EXPECT_EQ(identity->secret.reveal(), "32e1a859973a850ea724faf77d8918fcd4edd9a7");
  EXPECT_EQ(identity->arn, "arn:aws:sts::123456789012:assumed-role/r/s");
  EXPECT_EQ(identity->expires_ms, 2000);
  EXPECT_EQ(identity->session_policies.at(0).size(), 2U);
  EXPECT_EQ(identity->session->provider(), "AOPA1");
  EXPECT_EQ(identity->session->transitive_tags_size(), 1);
  EXPECT_EQ(identity->context.find("aws:tokenissuetime").at(0), "1970-01-01T00:00:01.001Z");
  EXPECT_EQ(identity->context.find("aws:principaltag/t").at(0), "1");
  EXPECT_EQ(identity->context.find("aws:sourceidentity").at(0), "src");
  EXPECT_EQ(identity->context.find("idp.test:sub").at(0), "ann");
}

TEST(AccessGolden, the_upgrade_always_writes_the_same_records) {
  std::string bytes;
  for (const auto& record :
       records::initial_records("123456789012", {{"KEY", *from_hex("01010100000073")}}, 1))
    bytes += record.SerializeAsString();
  EXPECT_EQ(to_hex(as_bytes(bytes)),
            "0a0e0a0c31323334353637383930313212580a0c3132333435363738393031321204726f6f741a406164"
            "636134613833303136613964376236626334356266346561396366626566313531363563306630316333"
            "396430353765306130653132623736623564646620011a4d121541494441303346433834434433384346"
            "33413933321a0c31323334353637383930313222076b65792d4b45592a012f5a17414e50415f416d617a"
            "6f6e533346756c6c416363657373a80101222f0a034b45591201731a0c31323334353637383930313222"
            "154149444130334643383443443338434633413933322801");
}

}  // namespace
}  // namespace predastore::access
