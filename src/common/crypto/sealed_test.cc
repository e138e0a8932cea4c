#include "crypto/sealed.h"

#include <gtest/gtest.h>

namespace predastore::crypto {
namespace {

TEST(Sealed, opens_with_its_key_only_and_shows_every_change) {
  const std::string key(kSealKeyBytes, 'k');
  for (const std::string& text : {std::string{}, std::string{"a"}, std::string(5000, 'x')}) {
    const auto sealed = seal(key, text);
    ASSERT_TRUE(sealed) << sealed.error().to_string();
    EXPECT_NE(*sealed, *seal(key, text));  // with a nonce of its own
    EXPECT_EQ(*unseal(key, *sealed), text);
    EXPECT_EQ(unseal(std::string(kSealKeyBytes, 'l'), *sealed).error().code, ErrorCode::Corruption);
    for (std::size_t i = 0; i < sealed->size(); i += 7) {
      std::string changed = *sealed;
      changed[i] = static_cast<char>(changed[i] ^ 1);
      EXPECT_FALSE(unseal(key, changed)) << i;
    }
    EXPECT_FALSE(unseal(key, std::string_view{*sealed}.substr(1)));
  }
  EXPECT_FALSE(unseal(key, ""));
  EXPECT_FALSE(seal("short", "text"));
}

}  // namespace
}  // namespace predastore::crypto
