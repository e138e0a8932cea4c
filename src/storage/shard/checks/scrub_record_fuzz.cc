#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "digest/crc.h"
#include "shard/checks/scrub_record.h"

// Also appends a valid checksum, so that mutated fields are accepted.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace shard = predastore::shard;
  const std::string input{reinterpret_cast<const char*>(data), size};
  const std::uint32_t crc = predastore::digest::crc32(predastore::as_bytes(input));
  for (const std::string& text : {input, input + "\"crc32\":" + std::to_string(crc) + "}"}) {
    const auto record = shard::decode_scrub_record(text);
    if (!record) continue;
    const std::string encoded = shard::encode_scrub_record(*record);
    const auto again = shard::decode_scrub_record(encoded);
    PREDA_ASSERT(again && shard::encode_scrub_record(*again) == encoded);
  }
  return 0;
}
