#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "net/testing/plain_decoding.h"

// Decoding does not depend on how the network splits the input, and reverses encoding.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace net = predastore::net;
  using net::testing::decode_plain;
  const std::string_view input = predastore::as_text(std::as_bytes(std::span{data, size}));
  const auto whole = decode_plain(input, size + 1);
  for (const std::size_t step : {1U, 13U, 300U}) PREDA_ASSERT(decode_plain(input, step) == whole);

  // Mutations rarely keep a CRC valid, so the input also selects the sizes of valid records.
  std::string wire;
  for (std::string_view rest = input; !rest.empty();) {
    const std::size_t choice = static_cast<std::uint8_t>(rest.front());
    const std::string_view checked = rest.substr(0, 1 + choice % 16 * 273);
    const std::string_view raw = rest.substr(checked.size(), choice / 16 * 40);
    wire += net::encode_plain_record(predastore::as_bytes(checked), raw.size());
    wire += raw;
    rest.remove_prefix(checked.size() + raw.size());
  }
  PREDA_ASSERT(decode_plain(wire, 1 + size % 500).bytes == input);
  return 0;
}
