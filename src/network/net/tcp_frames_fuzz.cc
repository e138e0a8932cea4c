#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "net/tcp_frames.h"

namespace {

namespace net = predastore::net;
using State = net::FrameParser::State;

// Parses `input` in reads of at most `step` bytes, and encodes the accepted frames again.
std::string reencode(predastore::ByteSpan input, std::size_t step) {
  net::FrameParser parser;
  std::string output;
  const auto append = [&output](predastore::ByteSpan bytes) {
    output += predastore::as_text(bytes);
  };
  while (!input.empty()) {
    if (parser.state() == State::ready) parser.begin_stream();
    const bool is_payload = parser.payload_bytes() > 0;
    const std::size_t wanted = is_payload ? parser.payload_bytes() : parser.header_space().size();
    const auto piece = input.first(std::min({step, wanted, input.size()}));
    input = input.subspan(piece.size());
    if (is_payload) {
      PREDA_ASSERT(parser.state() == State::streaming);
      parser.consume_payload(piece.size());
      append(piece);
      continue;
    }
    std::ranges::copy(piece, parser.header_space().begin());
    if (!parser.consume_header(piece.size())) break;
    if (piece.size() < wanted) continue;
    net::FrameType type = net::FrameType::data;
    if (parser.state() == State::ended) type = net::FrameType::end;
    if (parser.state() == State::ready) type = net::FrameType::ready;
    append(net::encode_frame_header(type, parser.payload_bytes()));
  }
  return output;
}

}  // namespace

// The accepted frames are a prefix of the input, however the network splits it.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto input = std::as_bytes(std::span{data, size});
  const std::string accepted = reencode(input, size);
  PREDA_ASSERT(predastore::as_text(input).starts_with(accepted));
  for (const std::size_t step : {1U, 3U, 7U}) PREDA_ASSERT(reencode(input, step) == accepted);
  return 0;
}
