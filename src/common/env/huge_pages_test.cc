#include "env/huge_pages.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string_view>

namespace predastore {
namespace {

TEST(HugePages, resident_memory_is_zeroed_and_aligned_for_its_page_size) {
  for (const std::size_t size_bytes : {kHugePageBytes / 8, kHugePageBytes, 4 * kHugePageBytes}) {
    const std::shared_ptr<void> memory = allocate_resident(size_bytes);
    const std::size_t alignment = size_bytes < kHugePageBytes ? 4096 : kHugePageBytes;
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(memory.get()) % alignment, 0U);
    const std::string_view bytes{static_cast<const char*>(memory.get()), size_bytes};
    EXPECT_EQ(bytes.find_first_not_of('\0'), std::string_view::npos);
  }
}

}  // namespace
}  // namespace predastore
