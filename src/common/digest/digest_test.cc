#include <gtest/gtest.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <cstdlib>
#include <random>

#include "base/text.h"
#include "digest/crc.h"
#include "digest/crc_fold.h"
#include "digest/hash.h"

namespace predastore::digest {
namespace {

constexpr std::string_view kCheck = "123456789";  // the catalogue's check input

std::string hex(std::string_view raw) { return to_hex(as_bytes(raw)); }

std::string random_bytes(std::size_t size_bytes) {
  std::mt19937 random(static_cast<unsigned>(size_bytes));
  std::string bytes(size_bytes, '\0');
  for (char& c : bytes) c = static_cast<char>(random());
  return bytes;
}

TEST(Crc, folding_and_the_plain_way_agree_for_every_length_and_offset) {
  std::string bytes(5000, '\0');
  std::uint64_t state = 1;
  for (char& byte : bytes) {
    state = state * 6364136223846793005ULL + 1442695040888963407ULL;
    byte = static_cast<char>(state >> 56);
  }
  for (std::size_t size = 0; size <= 1700; ++size) {
    const ByteSpan some = as_bytes(bytes).subspan(size % 17, size);
    ASSERT_EQ(crc64nvme(some, size * 77), crc64nvme_by_table(some, size * 77)) << size;
    const auto before = static_cast<std::uint32_t>(size * 0x9e3779b9u);
    ASSERT_EQ(crc32(some, before), crc32_by_isal(some, before)) << size;
  }
  EXPECT_EQ(crc64nvme(as_bytes(bytes)), crc64nvme_by_table(as_bytes(bytes), 0));
  EXPECT_EQ(crc32(as_bytes(bytes)), crc32_by_isal(as_bytes(bytes), 0));
}

TEST(Crc, every_register_width_of_this_cpu_gives_the_same_checksums) {
  const std::string bytes = random_bytes(10'000);
  for (const auto vectors : {CrcVectors::bits128, CrcVectors::bits256, CrcVectors::bits512}) {
    if (!has_vectors(vectors)) continue;
    SCOPED_TRACE(static_cast<int>(vectors));
    for (std::uint32_t size = 64; size < 9'900; size += 64) {
      const ByteSpan some = as_bytes(bytes).subspan(size % 17, size);
      const std::uint64_t before = size * 0x9e3779b97f4a7c15U;
      ASSERT_EQ(crc64nvme_by_table(fold_crc64nvme(vectors, some, ~before), ~std::uint64_t{0}),
                crc64nvme_by_table(some, before))
          << size;
      ASSERT_EQ(crc32_by_isal(fold_crc32(vectors, some, ~size), ~0U), crc32_by_isal(some, size))
          << size;
    }
  }
}

TEST(Crc, check_values_are_those_of_the_catalogue) {
  EXPECT_EQ(crc32(as_bytes(kCheck)), 0xcbf43926u);
  EXPECT_EQ(crc32c(as_bytes(kCheck)), 0xe3069283u);
  EXPECT_EQ(crc64nvme(as_bytes(kCheck)), 0xae8b14860a799888u);
  EXPECT_EQ(crc32({}), 0u);
  EXPECT_EQ(crc32c({}), 0u);
  EXPECT_EQ(crc64nvme({}), 0u);
}

TEST(Crc, pieces_and_combination_equal_the_whole) {
  const std::string bytes = random_bytes(1003);
  for (const std::size_t cut : {std::size_t{0}, std::size_t{1}, std::size_t{7}, std::size_t{8},
                                std::size_t{500}, bytes.size()}) {
    const ByteSpan whole = as_bytes(bytes), a = whole.first(cut), b = whole.subspan(cut);
    EXPECT_EQ(crc32(b, crc32(a)), crc32(whole));
    EXPECT_EQ(crc32c(b, crc32c(a)), crc32c(whole));
    EXPECT_EQ(crc64nvme(b, crc64nvme(a)), crc64nvme(whole));
    EXPECT_EQ(crc32_combine(crc32(a), crc32(b), b.size()), crc32(whole)) << cut;
    EXPECT_EQ(crc32c_combine(crc32c(a), crc32c(b), b.size()), crc32c(whole)) << cut;
    EXPECT_EQ(crc64nvme_combine(crc64nvme(a), crc64nvme(b), b.size()), crc64nvme(whole)) << cut;
  }
}

TEST(Hash, golden_values) {
  EXPECT_EQ(hex(md5("")), "d41d8cd98f00b204e9800998ecf8427e");
  EXPECT_EQ(hex(md5("abc")), "900150983cd24fb0d6963f7d28e17f72");
  EXPECT_EQ(hex(sha1("abc")), "a9993e364706816aba3e25717850c26c9cd0d89d");
  EXPECT_EQ(hex(sha256("abc")), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(Hash, hmac_sha256_is_that_of_rfc_4231) {
  const auto repeated = [](char c, std::size_t count) { return std::string(count, c); };
  const std::string counting = [] {
    std::string key;
    for (char c = 1; c <= 25; ++c) key.push_back(c);
    return key;
  }();
  EXPECT_EQ(hex(hmac_sha256(repeated('\x0b', 20), "Hi There")),
            "b0344c61d8db38535ca8afceaf0bf12b881dc200c9833da726e9376c2e32cff7");
  EXPECT_EQ(hex(hmac_sha256("Jefe", "what do ya want for nothing?")),
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
  EXPECT_EQ(hex(hmac_sha256(repeated('\xaa', 20), repeated('\xdd', 50))),
            "773ea91e36800e46854db8ebd09181a72959098b3ef8c122d9635514ced565fe");
  EXPECT_EQ(hex(hmac_sha256(counting, repeated('\xcd', 50))),
            "82558a389a443c0ea4cc819899f2083a85f0faa3e578f8077a2e3ff46729665b");
  EXPECT_EQ(hex(hmac_sha256(repeated('\xaa', 131),
                            "Test Using Larger Than Block-Size Key - Hash Key First")),
            "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54");
  EXPECT_EQ(hex(hmac_sha256(repeated('\xaa', 131),
                            "This is a test using a larger than block-size key and a larger than "
                            "block-size data. The key needs to be hashed before being used by the "
                            "HMAC algorithm.")),
            "9b09ffa71b942fcb27635fbcd5b0e944bfdc63644f0713938a7f51535c3a35e2");
}

// Around the size of a block, where a key is hashed first.
TEST(Hash, hmac_sha256_is_openssls_for_every_size_of_key) {
  for (std::size_t size = 0; size <= 130; ++size) {
    const std::string key = random_bytes(size), text = random_bytes(3 * size);
    std::array<unsigned char, 32> value{};
    HMAC(EVP_sha256(), key.data(), static_cast<int>(size),
         reinterpret_cast<const unsigned char*>(text.data()), text.size(), value.data(), nullptr);
    EXPECT_EQ(hex(hmac_sha256(key, text)), to_hex(std::as_bytes(std::span{value}))) << size;
  }
}

TEST(Hash, pieces_equal_the_whole_and_finish_begins_anew) {
  Sha256 hash;
  hash.update("a");
  hash.update("bc");
  EXPECT_EQ(hash.finish(), sha256("abc"));
  EXPECT_EQ(hash.finish(), sha256(""));
}

TEST(ConstantTimeEqual, compares_length_and_bytes) {
  EXPECT_TRUE(constant_time_equal("abc", "abc"));
  EXPECT_FALSE(constant_time_equal("abc", "abd"));
  EXPECT_FALSE(constant_time_equal("abc", "ab"));
  EXPECT_TRUE(constant_time_equal("", ""));
}

// In a process of its own, for the implementations are looked up once.
TEST(HashDeathTest, md5_is_there_on_a_machine_that_is_set_to_fips) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto hash_under_fips = [] {
    EVP_set_default_properties(nullptr, "fips=yes");
    std::exit(hex(md5(as_bytes("a"))) == "0cc175b9c0f1b6a831c399e269772661" ? 0 : 1);
  };
  EXPECT_EXIT(hash_under_fips(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace predastore::digest
