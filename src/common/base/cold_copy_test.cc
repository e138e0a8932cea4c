#include "base/cold_copy.h"

#include <gtest/gtest.h>

#include <string>

namespace predastore {
namespace {

TEST(ColdCopy, changes_exactly_the_start_of_the_target) {
  std::string source;
  for (std::size_t size = 0; size < 5000; ++size) {
    for (const std::size_t surplus : {0U, 1U, 2047U, 4096U}) {
      std::string target(size + surplus, '-');
      copy_cold(std::as_writable_bytes(std::span{target}), as_bytes(source));
      ASSERT_TRUE(target == source + std::string(surplus, '-')) << size << " " << surplus;
    }
    source += static_cast<char>(size % 251);
  }
}

}  // namespace
}  // namespace predastore
