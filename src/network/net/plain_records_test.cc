#include "net/plain_records.h"

#include <gtest/gtest.h>

#include "base/codec.h"
#include "digest/crc.h"
#include "net/testing/plain_decoding.h"

namespace predastore::net::testing {
namespace {

TEST(PlainRecords, the_encoding_is_stable) {
  EXPECT_EQ(encode_plain_record(as_bytes("head"), 65536),
            std::string("\x04\x00\x00\x00\x01\x00\x9c\xf6\xf3\xa7\xe2\xce\xc1\x10"
                        "head",
                        18));
}

TEST(PlainRecords, records_of_every_shape_survive_any_split) {
  std::string wire;
  std::string content;
  for (const std::size_t checked_bytes : {0U, 1U, 23U, 4096U}) {
    for (const std::size_t raw_bytes : {0U, 1U, 5000U}) {
      if (checked_bytes + raw_bytes == 0) continue;
      const std::string checked(checked_bytes, 'c');
      const std::string raw(raw_bytes, 'r');
      wire += encode_plain_record(as_bytes(checked), raw_bytes) + raw;
      content += checked + raw;
    }
  }
  for (const std::size_t step : {1U, 14U, 1448U, 100'000U})
    EXPECT_TRUE(decode_plain(wire, step) == (PlainDecoded{content, false})) << step;
}

TEST(PlainRecords, no_byte_of_a_record_with_a_flipped_bit_is_returned) {
  const std::string first = encode_plain_record(as_bytes("first"), 0);
  const std::string second = encode_plain_record(as_bytes("a segment header"), 3);
  for (std::size_t bit = 0; bit < second.size() * 8; ++bit) {
    std::string damaged = second + "raw";
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_TRUE(decode_plain(first + damaged, 5) == (PlainDecoded{"first", true})) << bit;
  }
}

TEST(PlainRecords, empty_and_oversized_records_are_rejected_despite_a_valid_crc) {
  const auto is_rejected = [](std::size_t checked_bytes, std::size_t raw_bytes) {
    Encoder fields;
    fields.le(static_cast<std::uint16_t>(checked_bytes)).le(static_cast<std::uint32_t>(raw_bytes));
    fields.le(std::uint32_t{0});
    const std::string header = std::move(fields).take();
    Encoder crc;
    crc.le(digest::crc32(as_bytes(header)));
    return decode_plain(header + std::move(crc).take(), 100).is_rejected;
  };
  EXPECT_FALSE(is_rejected(kPlainCheckedMaxBytes, kPlainRawMaxBytes));
  EXPECT_TRUE(is_rejected(0, 0));
  EXPECT_TRUE(is_rejected(kPlainCheckedMaxBytes + 1, 0));
  EXPECT_TRUE(is_rejected(0, kPlainRawMaxBytes + 1));
}

}  // namespace
}  // namespace predastore::net::testing
