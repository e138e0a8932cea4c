#include "kms/keyring_file.h"

#include <gtest/gtest.h>

namespace predastore::kms {
namespace {

// The bytes 0 to 31, and their id.
constexpr const char* kSampleKey = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
constexpr const char* kSampleId = "ed10a3ff564bca881b2e62752ff04d6e";

std::string keyring_with(const std::string& lines) { return "predastore-keyring 1\n" + lines; }

TEST(KeyringFile, has_a_fixed_format) {
  const std::string text =
      keyring_with(std::string{"# Master keys. Encrypted objects cannot be read without them.\n"} +
                   "cluster 07000000000000000000000000000000\nkey default " + kSampleKey + " " +
                   kSampleId + "\n");
  const Keyring keyring = decode_keyring(text).value();
  EXPECT_EQ(keyring.cluster.value().bytes[0], std::byte{7});
  ASSERT_NE(keyring.find(kSampleId), nullptr);
  EXPECT_EQ(keyring.find(kSampleId)->key.reveal().back(), '\x1f');
  EXPECT_EQ(encode_keyring(keyring).reveal(), text);
}

TEST(KeyringFile, may_be_written_by_hand_without_cluster_and_ids) {
  const Keyring keyring =
      decode_keyring(keyring_with(std::string{"\r\n  key\tapp/logs "} + kSampleKey)).value();
  EXPECT_FALSE(keyring.cluster.has_value());
  ASSERT_EQ(keyring.entries.size(), 1U);
  EXPECT_EQ(keyring.entries[0].name, "app/logs");
  EXPECT_EQ(keyring.entries[0].id, kSampleId);
}

TEST(KeyringFile, errors_name_the_line_and_never_quote_a_key) {
  const std::string key = kSampleKey;
  for (const std::string& line :
       {key, "key " + key, "key a*b " + key, "key a " + key.substr(4), "key a " + key + " 00",
        "key a B" + key.substr(1) + " " + kSampleId, "key a " + key + " " + kSampleId + " more",
        "cluster " + key, std::string{"cluster 07"}}) {
    const Result<Keyring> keyring = decode_keyring(keyring_with(line));
    ASSERT_FALSE(keyring.has_value()) << line;
    EXPECT_EQ(keyring.error().code, ErrorCode::Corruption);
    EXPECT_TRUE(keyring.error().detail.starts_with("line 2: ")) << keyring.error().detail;
    EXPECT_EQ(keyring.error().detail.find(key.substr(8, 16)), std::string::npos);
  }
}

TEST(KeyringFile, rejects_other_files_later_versions_and_oversized_input) {
  EXPECT_EQ(decode_keyring("").error().code, ErrorCode::Corruption);
  EXPECT_EQ(decode_keyring("[cluster]\n").error().code, ErrorCode::Corruption);
  EXPECT_EQ(decode_keyring("predastore-keyring 2\n").error().code, ErrorCode::Unsupported);
  EXPECT_FALSE(decode_keyring(keyring_with(std::string(kKeyringMaxBytes, '\n'))).has_value());
}

}  // namespace
}  // namespace predastore::kms
