#include "base/assert.h"
#include "base/codec.h"
#include "events/token.h"

// The input is a token, and also the fields of one, because a fuzzer rarely finds a checksum.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace events = predastore::events;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (const auto decoded = events::decode_token(text)) {
    PREDA_ASSERT(events::encode_token(*decoded) == text);
  }
  predastore::Decoder in{predastore::as_bytes(text)};
  const events::FeedToken token{in.le<std::uint32_t>(), in.le<std::uint64_t>(),
                                in.le<std::uint64_t>(), in.le<std::uint64_t>(),
                                in.le<std::uint64_t>()};
  PREDA_ASSERT(events::decode_token(events::encode_token(token)) == token);
  return 0;
}
