#include "base/assert.h"
#include "events/delivery/brokers/nats_frame.h"

// A frame consumes more input than it contains, and anything else consumes none.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (std::string input{reinterpret_cast<const char*>(data), size};; size = input.size()) {
    const auto frame = predastore::notify::take_nats_frame(input);
    if (!frame || !frame->has_value()) {
      PREDA_ASSERT(input.size() == size);
      return 0;
    }
    PREDA_ASSERT(input.size() + (*frame)->headers.size() + (*frame)->body.size() < size);
  }
}
