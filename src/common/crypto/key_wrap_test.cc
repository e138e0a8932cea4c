#include "crypto/key_wrap.h"

#include <gtest/gtest.h>
#include <openssl/err.h>

#include "base/text.h"

namespace predastore::crypto {
namespace {

Secret key_from_hex(std::string_view digits) { return Secret{from_hex(digits).value()}; }

TEST(KeyWrap, matches_the_vector_of_rfc_3394_section_4_6) {
  const Secret kek =
      key_from_hex("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f");
  const Secret key =
      key_from_hex("00112233445566778899aabbccddeeff000102030405060708090a0b0c0d0e0f");
  const std::string wrapped = wrap_key(kek, key).value();
  EXPECT_EQ(to_hex(as_bytes(wrapped)),
            "28c9f404c4b810f4cbccb35cfb87f8263f5786e2d80ed326cbc7f0e71a99f43bfb988b9b7a02dd21");
  EXPECT_TRUE(unwrap_key(kek, wrapped).value() == key);
}

TEST(KeyWrap, detects_a_wrong_key_and_every_modification) {
  const Secret kek = random_key().value();
  const std::string wrapped = wrap_key(kek, random_key().value()).value();
  EXPECT_EQ(unwrap_key(random_key().value(), wrapped).error().code, ErrorCode::Corruption);
  for (std::size_t i = 0; i < wrapped.size(); ++i) {
    std::string modified = wrapped;
    modified[i] = static_cast<char>(modified[i] ^ 1);
    EXPECT_EQ(unwrap_key(kek, modified).error().code, ErrorCode::Corruption);
    EXPECT_EQ(unwrap_key(kek, wrapped.substr(0, i)).error().code, ErrorCode::Corruption);
  }
  EXPECT_EQ(ERR_peek_error(), 0U);
}

TEST(KeyWrap, rejects_keys_of_other_sizes) {
  const Secret key = random_key().value();
  EXPECT_EQ(wrap_key(Secret{"short"}, key).error().code, ErrorCode::InvalidArgument);
  EXPECT_EQ(wrap_key(key, Secret{}).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace predastore::crypto
