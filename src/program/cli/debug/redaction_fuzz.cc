#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "cli/debug/redaction.h"

// No surrounding text may let a known secret through.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string secret = "KNOWN-VALUE";
  std::string text(data, data + size);
  text.insert(size / 2, secret);
  PREDA_ASSERT(predastore::cli::redact(text, {secret}).find(secret) == std::string::npos);
  PREDA_ASSERT(predastore::cli::without_toml_comments(text).size() <= text.size() + 1);
  return 0;
}
