#include "raft/sealed.h"

#include <utility>

#include "digest/crc.h"

namespace predastore::raft {

std::string sealed(std::string_view magic, const std::string& body) {
  Encoder whole;
  whole.raw(as_bytes(magic)).le(digest::crc32(as_bytes(body))).raw(as_bytes(body));
  return std::move(whole).take();
}

Decoder unsealed(std::string_view magic, ByteSpan bytes) {
  Decoder decoder(bytes);
  const auto found = as_text(decoder.raw(magic.size()));
  const auto crc = decoder.le<std::uint32_t>();
  if (!decoder.ok() || found != magic || crc != digest::crc32(decoder.rest()))
    (void)decoder.raw(bytes.size() + 1);
  return decoder;
}

}  // namespace predastore::raft
