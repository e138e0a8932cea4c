#include <span>

#include "base/buffer.h"
#include "base/utf8.h"
#include "events/delivery/brokers/jetstream_reply.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace predastore;
  const auto reply = notify::parse_jetstream_reply(as_text(std::as_bytes(std::span{data, size})));
  PREDA_ASSERT(reply || is_utf8(reply.error().detail));
  return 0;
}
