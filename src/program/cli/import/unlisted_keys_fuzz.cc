#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/import/source_options.h"

// Each accepted key is a line of the file, unchanged.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const std::string text{reinterpret_cast<const char*>(data), size};
  (void)cli::parse_bucket_mappings({text});
  const auto parsed = cli::parse_unlisted_keys(text);
  if (!parsed) return 0;
  const std::string lines = "\n" + text + "\n";
  for (const auto& [bucket, keys] : *parsed) {
    for (const std::string& key : keys) {
      const std::string line = std::string{"\n"}.append(bucket).append("/").append(key) + "\n";
      PREDA_ASSERT(!bucket.empty() && !key.empty() && lines.find(line) != std::string::npos);
    }
  }
  return 0;
}
