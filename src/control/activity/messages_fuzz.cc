#include <cstddef>
#include <cstdint>
#include <string>

#include "activity/messages.h"
#include "base/assert.h"

namespace {

template <class Decode, class Encode>
void check_round_trip(predastore::ByteSpan bytes, Decode decode, Encode encode) {
  const auto message = decode(bytes);
  if (!message) return;
  const std::string encoded = encode(*message);
  const auto again = decode(predastore::as_bytes(encoded));
  PREDA_ASSERT(again && encode(*again) == encoded);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace activity = predastore::activity;
  const predastore::ByteSpan bytes(reinterpret_cast<const std::byte*>(data), size);
  check_round_trip(bytes, activity::decode_slot_report, activity::encode_slot_report);
  check_round_trip(bytes, activity::decode_trace_read, activity::encode_trace_read);
  check_round_trip(bytes, activity::decode_trace_batch, activity::encode_trace_batch);
  const auto decode_cursor = [](predastore::ByteSpan text) {
    return activity::decode_trace_cursor(predastore::as_text(text));
  };
  check_round_trip(bytes, decode_cursor, activity::encode_trace_cursor);
  return 0;
}
