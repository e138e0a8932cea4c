#include "s3/read_plan.h"

#include <gtest/gtest.h>

#include "copy/source/part_layout.h"
#include "model/limits.h"

namespace predastore::s3 {
namespace {

// SDKs download by part number, and stop at the count that the first response reports.
TEST(ReadPlan, reads_count_the_stored_parts_of_a_divided_version) {
  for (const char* etag :
       {"0123456789abcdef0123456789abcdef", "0123456789abcdef0123456789abcdef-1"}) {
    ObjectRecord record;
    record.etag = etag;
    record.size_bytes = kPutSizeMaxBytes + 1;
    for (const auto& part : copy::divide_into_parts(record.size_bytes, copy::part_count_of(etag)))
      record.parts.emplace_back().part_number = part.number;
    EXPECT_TRUE(is_multipart(record));
    EXPECT_EQ(part_count(record), 6U) << etag;
  }
}

}  // namespace
}  // namespace predastore::s3
