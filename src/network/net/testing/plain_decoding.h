#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "net/plain_records.h"

namespace predastore::net::testing {

struct PlainDecoded {
  std::string bytes;
  bool is_rejected = false;

  bool operator==(const PlainDecoded&) const = default;
};

// Decodes `wire` as if a socket returned at most `step_bytes` at a time.
inline PlainDecoded decode_plain(std::string_view wire, std::size_t step_bytes) {
  PlainRecordReader reader;
  PlainDecoded decoded;
  std::array<std::byte, 700> into{};
  for (;;) {
    Result<std::size_t> count = reader.read(into);
    decoded.is_rejected = !count;
    if (!count || (*count == 0 && wire.empty())) return decoded;
    if (*count == 0) {
      const PlainRecordReader::Space space = reader.prepare(into);
      std::size_t received_bytes = 0;
      for (const MutableByteSpan target : {space.direct, space.buffered}) {
        const auto piece = wire.substr(0, std::min(target.size(), step_bytes - received_bytes));
        std::ranges::copy(as_bytes(piece), target.begin());
        wire.remove_prefix(piece.size());
        received_bytes += piece.size();
      }
      PREDA_ASSERT(received_bytes > 0);
      count = reader.commit(space, received_bytes);
    }
    decoded.bytes += as_text(ByteSpan{into}.first(*count));
  }
}

}  // namespace predastore::net::testing
