#include "crypto/key_files.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace predastore::crypto {
namespace {

// Golden data, computed from the format's description without this code. The key is 32 times "k".
constexpr const char* kFirstShareFile =
    "UEtCMZrTokggAAAAYThkN2NiZjFhYWI1ZWRiOTUwNjM4NTA5MWUyMmNkZDYAAAAAAAABACAAAABhOGQ3Y2JmMWFhYjVlZG"
    "I5NTA2Mzg1MDkxZTIyY2RkNgEAAAAAAAAAAQEDIAAAACGSid2eHmRAFjel9w0i2GYqZRWTG8xh0T45UxTUnJoQHAAAAGFh"
    "YWFhYWFhYWFhYbTQjGJPvc3B+tVUYgZ3qag=";
constexpr const char* kThirdShareFile =
    "UEtCMUD2c6IgAAAAYThkN2NiZjFhYWI1ZWRiOTUwNjM4NTA5MWUyMmNkZDYAAAAAAAABACAAAABhOGQ3Y2JmMWFhYjVlZG"
    "I5NTA2Mzg1MDkxZTIyY2RkNgEAAAAAAAAAAQMDIAAAALV9UKxp9HoW7I8k0sGwo3yoeel++591uJSdI+"
    "q3b2XmHAAAAGFhYWFhYWFhYWFhYbTQjGJPvc3B+tVUYgZ3qag=";
constexpr const char* kEncryptedKeyFile =
    "predastore-encrypted 1\nA copy of this file is not a backup. Use `predastore cert decrypt "
    "FILE`.\n"
    "a8d7cbf1aab5edb9506385091e22cdd6YmJiYmJiYmJiYmJiJca4KqQ1qlDLu3xPPHGfvSNSSd3CWg==\n";

TEST(KeyFiles, two_golden_shares_decrypt_a_golden_file) {
  for (const char* const file : {kFirstShareFile, kThirdShareFile}) {
    const KeyBundle bundle = decode_bundle(from_base64(file).value_or("")).value();
    const KeyShare& share = bundle.shares.at(0);
    EXPECT_EQ(share.value, share_of(Secret{std::string(32, 'k')}, share.index));
    process_bundle_keys().add(bundle);
  }
  std::string stored = kEncryptedKeyFile;
  EXPECT_EQ(decrypt_key_file(stored).value(), "secret");
  stored[stored.size() - 10] ^= 1;
  EXPECT_EQ(decrypt_key_file(stored).error().code, ErrorCode::Corruption);
  stored[stored.find(key_id_of_file(stored))] ^= 1;
  EXPECT_EQ(decrypt_key_file(stored).error().code, ErrorCode::Unauthorized);
}

TEST(KeyFiles, damaged_shares_are_rejected) {
  const std::string intact = from_base64(kFirstShareFile).value_or("");
  for (std::size_t i = 0; i < intact.size(); ++i) {
    std::string damaged = intact;
    damaged[i] ^= 1;
    EXPECT_FALSE(decode_bundle(damaged));
    EXPECT_FALSE(decode_bundle(intact.substr(0, i)));
  }
}

}  // namespace
}  // namespace predastore::crypto
