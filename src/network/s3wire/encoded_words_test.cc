#include "s3wire/encoded_words.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/utf8.h"

namespace predastore::s3 {
namespace {

TEST(EncodedWords, are_for_what_headers_cannot_carry) {
  EXPECT_EQ(encode_words("plain text, 100 %"), "plain text, 100 %");
  EXPECT_EQ(encode_words(""), "");
  EXPECT_EQ(encode_words("Zo\xc3\xab"), "=?UTF-8?Q?Zo=C3=AB?=");
  EXPECT_EQ(encode_words("a = b_c? \xc3\xab"), "=?UTF-8?Q?a_=3D_b=5Fc=3F_=C3=AB?=");
  EXPECT_EQ(encode_words("\xe6\x97\xa5\xe6\x9c\xac"), "=?UTF-8?B?5pel5pys?=");
  EXPECT_EQ(encode_words("two\nlines"), "=?UTF-8?Q?two=0Alines?=");
}

TEST(EncodedWords, are_read_in_all_their_forms) {
  EXPECT_EQ(decode_words("=?UTF-8?Q?Zo=C3=AB?="), "Zo\xc3\xab");
  EXPECT_EQ(decode_words("=?utf-8?q?100_%?= sure"), "100 % sure");
  EXPECT_EQ(decode_words("=?UTF-8?B?5pel?= =?UTF-8?B?5pys?="), "\xe6\x97\xa5\xe6\x9c\xac");
  EXPECT_EQ(decode_words("by =?iso-8859-1?Q?Zo=EB?= "), "by Zo\xc3\xab ");
  for (const char* other :
       {"=?", "=?\?=", "=?UTF-8?Q?", "=?UTF-8?X?a?=", "=?koi8-r?Q?a?=", "=?UTF-8?Q?=C3?=",
        "=?UTF-8?Q?=?=", "=?UTF-8?B?a?=", "a=?b", "  two  words  "})
    EXPECT_EQ(decode_words(other), other);
}

TEST(EncodedWords, come_back_whole_however_long_and_no_word_is_too_long) {
  for (const std::string piece : {"\xc3\xa4 b_", "\xe6\x97\xa5", "\xf0\x9f\x99\x82x", "=?\x01"}) {
    std::string text;
    for (int i = 0; i < 200; ++i) {
      text += piece;
      const std::string encoded = encode_words(text);
      ASSERT_EQ(decode_words(encoded), text);
      for (std::size_t at = 0; at < encoded.size();) {
        const std::size_t end = std::min(encoded.find(' ', at), encoded.size());
        ASSERT_LE(end - at, 75U);
        at = end + 1;
      }
    }
  }
}

}  // namespace
}  // namespace predastore::s3
