#include "s3/minio/tar_decoder.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <numeric>

namespace predastore::s3 {
namespace {

std::string empty_tar_entry(char type) {
  std::string block(512, '\0');
  block[0] = 'a';
  block[124] = '0';
  block[156] = type;
  block.replace(148, 8, 8, ' ');
  return block.replace(148, 6,
                       fmt::format("{:06o}", std::accumulate(block.begin(), block.end(), 0)));
}

// Sends one file and then repeats `block`. Returns the MiB that were read, at most 16.
std::uint64_t mib_until_rejected(const std::string& block) {
  TarDecoder decoder;
  decoder.add(Buffer::copy_of(empty_tar_entry('0')));
  while (decoder.decompressed_bytes() >> 20 < 16) {
    const auto event = decoder.next();
    if (!event) break;
    if (event->kind == TarEvent::Kind::needs_piece) decoder.add(Buffer::copy_of(block));
  }
  return decoder.decompressed_bytes() >> 20;
}

TEST(TarFiller, endless_padding_and_extended_headers_are_rejected_early) {
  EXPECT_EQ(mib_until_rejected(std::string(512, '\0')), 4U);
  for (const char type : {'g', 'x', 'L', 'K'})
    EXPECT_EQ(mib_until_rejected(empty_tar_entry(type)), 4U) << type;
}

}  // namespace
}  // namespace predastore::s3
