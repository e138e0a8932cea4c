#include <cstddef>
#include <cstdint>
#include <string>

#include "kv/file_check.h"

// An intact blob file is rejected if a byte is appended or removed.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto is_intact = [](const std::string& bytes) {
    return predastore::kv::is_blob_file_intact(predastore::as_bytes(bytes));
  };
  const std::string file(data, data + size);
  if (!is_intact(file)) return 0;
  PREDA_ASSERT(!is_intact(file + "x"));
  PREDA_ASSERT(!is_intact(file.substr(0, size - 1)));
  return 0;
}
