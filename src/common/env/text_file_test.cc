#include "env/text_file.h"

#include <gtest/gtest.h>
#include <sys/mman.h>

#include <string>

#include "env/open_path.h"

namespace predastore {
namespace {

TEST(TextFile, a_file_is_read_whole) {
  for (const std::size_t size : {0U, 1U, 16'384U, 100'000U}) {
    std::string text(size, '\0');
    for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>(i % 251);
    const Descriptor file{::memfd_create("text", MFD_CLOEXEC)};
    ASSERT_EQ(::write(file.get(), text.data(), size), static_cast<ssize_t>(size));
    EXPECT_EQ(load_text("/proc/self/fd/" + std::to_string(file.get())).value(), text);
  }
}

TEST(TextFile, a_failed_read_is_an_error_and_not_a_short_text) {
  // Both can be opened. No process has memory at address 0.
  for (const char* path : {"/", "/proc/self/mem"}) {
    const Result<std::string> text = load_text(path);
    ASSERT_FALSE(text) << path;
    EXPECT_EQ(text.error().code, ErrorCode::InvalidArgument);
  }
  EXPECT_EQ(load_text("/proc/self/absent").error().code, ErrorCode::NotFound);
}

}  // namespace
}  // namespace predastore
