#include "kms/recovery/kit.h"

#include <gtest/gtest.h>

#include "crypto/drive_key.h"

namespace predastore::kms {
namespace {

// The keys in these files were wrapped by the HPKE implementation of OpenSSL 3.5, which also
// derived the replaced public key.
constexpr const char* kGoldenKit =
    "predastore-recovery-kit 1 e418cdf8\n{\"record\":{\"cluster\":\"0700000000000000000"
    "0000000000000\",\"public_key\":\"4faf0cd04125b4ddfc3545dda5d64204fc5d97c86da3168"
    "d263d44f1bbedf16e\",\"generation\":5,\"replaced\":[\"ac8c86e5e11723b3ca4becc5c4167"
    "efaaa462802b1ddbac5400a7397cc44e77b\"]},\"items\":[{\"id\":\"ed10a3ff564bca881b2e6"
    "2752ff04d6e\",\"name\":\"default\",\"wrapped\":\"HPqdnSqibI1aAUV+SzZy3e/2pm/T9mUS76g"
    "RYPHo7hhW+afXboEJ9yGKeY7CcOnK3FrJ6mrQ6mpOWJei7H/vbZgWUfjkKF2/CRSLvowUi/Q=\"}]"
    "}";
constexpr const char* kGoldenDriveKey =
    "predastore-drive-key 1 57d661b8\n{\"key_id\":\"id\",\"wrapped\":[\"tmm2M3R/Y0CZ/3Iqo"
    "1LV91sJVKp5PDPDmHVf/T6Jc12D71njr39o9vTx7g9KBD9G69XqWiRT8rgvftwmNE4LG+gkkqIDm"
    "23cLFIxPOUwLS0=\"]}";

class RecoveryKitTest : public ::testing::Test {
 protected:
  static crypto::RecoveryKey new_secret(const ClusterId& cluster) {
    return crypto::RecoveryKey::parse(crypto::generate_recovery_secret(cluster).value().reveal())
        .value();
  }
  bool rejects(const crypto::RecoveryKey& key, const char* reason) const {
    const auto opened = open_kit(kit_, key);
    return !opened && opened.error().detail.find(reason) != std::string::npos;
  }

  const std::string text_ =
      "psr1-07000000-00010203-04050607-08090a0b-0c0d0e0f-10111213-14151617-18191a1b-1c1d1e1f-"
      "3a3b89e7";
  const crypto::RecoveryKey key_ = crypto::RecoveryKey::parse(text_).value();
  RecoveryKit kit_ = decode_kit(kGoldenKit).value();
  const ClusterId cluster_ = open_kit(kit_, key_).value().keys.cluster.value();
};

TEST_F(RecoveryKitTest, golden_files_of_another_implementation_open) {
  const OpenKit opened = open_kit(kit_, key_).value();
  EXPECT_NE(opened.keys.find("ed10a3ff564bca881b2e62752ff04d6e"), nullptr);
  const auto keys = crypto::open_drive_key(crypto::decode_drive_key(kGoldenDriveKey), {key_});
  ASSERT_EQ(keys.size(), 1U);
  EXPECT_EQ(keys[0].reveal(), std::string(32, 'k'));
}

TEST_F(RecoveryKitTest, line_endings_and_case_do_not_matter) {
  for (const std::string& text : {text_ + "\n", " " + text_ + "\r\n", "PSR" + text_.substr(3)})
    EXPECT_EQ(crypto::RecoveryKey::parse(text).value().public_key(), key_.public_key());
}

TEST_F(RecoveryKitTest, every_wrong_or_missing_character_is_reported_as_mistyped) {
  for (std::size_t at = 0; at < text_.size(); ++at) {
    if (text_[at] == '-') continue;
    for (const char* const typed : {"", "O", text_[at] == '5' ? "6" : "5"}) {
      const auto key = crypto::RecoveryKey::parse(std::string{text_}.replace(at, 1, typed));
      ASSERT_FALSE(key) << at;
      EXPECT_NE(key.error().detail.find("mistyped"), std::string::npos) << at;
    }
  }
  EXPECT_FALSE(crypto::RecoveryKey::parse("\n"));
}

TEST_F(RecoveryKitTest, each_kind_of_wrong_secret_has_its_own_error) {
  const auto replaced = crypto::RecoveryKey::parse("0123456789abcdef0123456789abcdef").value();
  EXPECT_TRUE(rejects(replaced, "was replaced"));
  EXPECT_TRUE(rejects(new_secret(ClusterId{}), "secret belongs to another cluster"));
  EXPECT_TRUE(rejects(new_secret(cluster_), "had not been confirmed"));
}

TEST_F(RecoveryKitTest, a_forged_or_renamed_item_is_damaged_and_the_others_open) {
  KeyringEntry forged = generate_keyring_entry("default").value();
  forged.id = std::string(32, '0');
  kit_.add(wrap_entry(kit_.record, forged).value());
  KitItem renamed = wrap_entry(kit_.record, generate_keyring_entry("a").value()).value();
  renamed.name = "b";
  kit_.add(renamed);
  const auto authority = crypto::CertificateAuthority::create(cluster_).value();
  kit_.add(wrap_authority(kit_.record, authority).value());

  const OpenKit opened = open_kit(decode_kit(encode_kit(kit_)).value(), key_).value();
  EXPECT_EQ(opened.damaged_ids, (std::vector{forged.id, renamed.id}));
  EXPECT_EQ(opened.keys.entries.size(), 1U);
  EXPECT_EQ(opened.authorities.at(0).key_pem(), authority.key_pem());
  EXPECT_FALSE(decode_kit(encode_kit(kit_) + " "));
  EXPECT_FALSE(crypto::wrap_for(std::string(64, '0'), forged.key, "a point of small order"));
}

TEST_F(RecoveryKitTest, an_older_kit_does_not_revive_its_secret) {
  RecoveryKit newer{{kit_.record.cluster, new_secret(cluster_).public_key(), 6}};
  const std::string expected = encode_kit(newer);
  newer.merge(kit_);
  kit_.merge(newer);
  EXPECT_EQ(encode_kit(newer), expected);
  EXPECT_EQ(encode_kit(kit_), expected);
}

}  // namespace
}  // namespace predastore::kms
