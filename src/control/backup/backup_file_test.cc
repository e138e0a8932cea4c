#include "backup/backup_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>

namespace predastore::backup {
namespace {

using Records = std::map<std::string, std::map<std::string, std::string>>;  // by family and key

BackupHead sample_head() {
  BackupHead head;
  head.cluster.bytes.fill(std::byte{7});
  head.level = FeatureLevel::second;
  head.level_build = "0.1.0+abc";
  head.index = 42;
  head.term = 3;
  head.made_ms = 1'700'000'000'000;
  head.build = "0.1.0+def";
  return head;
}

Records sample_records() {
  Records records;
  for (int i = 0; i < 3000; ++i)
    records["objects"]["key " + std::to_string(i)] = std::string(50, static_cast<char>(i));
  records["object_parts"]["large"] = std::string(300'000, 'p');
  records["system"]["system"] = "";
  return records;
}

std::string encoded(const Records& records) {
  BackupEncoder encoder{sample_head()};
  for (const auto& [family, all] : records) {
    for (const auto& [key, value] : all) encoder.add(family, key, value);
  }
  encoder.finish();
  return encoder.take();
}

// As the reader of a file does it.
Result<Records> decoded(std::string_view bytes, std::optional<BackupHead>* head = nullptr) {
  BackupDecoder decoder;
  Records records;
  const auto take = [&bytes](std::size_t size_bytes) {
    const std::string_view taken = bytes.substr(0, size_bytes);
    bytes.remove_prefix(taken.size());
    return taken;
  };
  PREDA_CHECK(decoder.begin(as_bytes(take(BackupDecoder::kFileHeadBytes))));
  while (!decoder.is_at_end() || !bytes.empty()) {
    PREDA_TRY(const std::size_t size_bytes,
              decoder.begin_block(as_bytes(take(BackupDecoder::kBlockHeadBytes))));
    PREDA_TRY(const BackupDecoder::Block block,
              decoder.end_block(Buffer::copy_of(take(size_bytes))));
    for (const BackupDecoder::Record& record : block.records)
      records[block.family][record.key] = record.value;
  }
  if (head != nullptr) *head = decoder.head();
  return records;
}

TEST(BackupFile, what_is_encoded_comes_back) {
  std::optional<BackupHead> head;
  const auto records = decoded(encoded(sample_records()), &head);
  ASSERT_TRUE(records.has_value()) << records.error().to_string();
  EXPECT_EQ(*records, sample_records());
  EXPECT_EQ(head, sample_head());
  EXPECT_TRUE(decoded(encoded({})).has_value());
}

TEST(BackupFile, one_that_is_cut_off_or_damaged_is_refused) {
  const std::string whole = encoded(sample_records());
  for (std::size_t size = 0; size < whole.size(); size += size < 300 ? 1 : 997)
    EXPECT_FALSE(decoded(std::string_view{whole}.substr(0, size)).has_value()) << size;
  EXPECT_FALSE(decoded(whole + "x").has_value());
  for (std::size_t at = 0; at < whole.size(); at += at < 300 ? 1 : 997) {
    std::string damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
    EXPECT_FALSE(decoded(damaged).has_value()) << at;
  }
}

TEST(BackupFile, blocks_of_two_files_do_not_mix) {
  Records other = sample_records();
  other["object_parts"]["large"][0] = 'x';  // the first of all
  const std::string one = encoded(sample_records());
  const std::string two = encoded(other);
  ASSERT_NE(one, two);
  const std::size_t half = one.size() / 2;
  EXPECT_FALSE(decoded(one.substr(0, half) + two.substr(std::min(half, two.size()))).has_value());
}

}  // namespace
}  // namespace predastore::backup
